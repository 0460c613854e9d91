import { type Command, changes, sh } from '../../base/command.ts'
import type { CopiedClient } from '../../evm/client-copy/place.ts'
import { warmUpUnit } from '../../evm/warm-up/place.ts'
import { ownOfClient } from '../../evnode/execution-data.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import type { RepairFacts } from './facts.ts'

/** The client's unit and directory, by the runbook or as evha has found it. */
export const knownOfClient = (
  { execution }: NodeSpec,
  found: RepairFacts['check'] | undefined,
): Partial<CopiedClient> => ({ ...found?.installedClient, ...execution })

/** With both evha can stop the client and replace its data; null when one is unknown. */
export function clientPlace(spec: NodeSpec, found: RepairFacts['check'] | undefined): CopiedClient | null {
  const { unit, dataDir } = knownOfClient(spec, found)
  return unit === undefined || dataDir === undefined ? null : { unit, dataDir }
}

/**
 * Where a client's old data lies, by run. It is below the client's own directory, because a rename cannot leave a file
 * system.
 */
export const clientKeptAt = ({ dataDir }: CopiedClient, run: string) => `${dataDir}/evha-old/${run}`

/** The drop-in that makes systemd refuse the client while its data is being moved. */
export const clientHoldPath = ({ paths }: NodeSpec, { unit }: Pick<CopiedClient, 'unit'>) =>
  `${paths.units}/${unit}.d/50-evha-repair.conf`

/**
 * Moves a client's data aside, once in a run, and starts the client on an empty database with its own identity. While
 * the data is being moved the client cannot start, after a reboot either. Refuses while a node drives the client.
 * Deletes no data.
 */
export const setClientAside = (spec: NodeSpec, client: CopiedClient, run: string): Command =>
  changes(
    `stop ${client.unit}, set its data aside, start it on an empty database`,
    sh('set-client-aside.sh', {
      dir: client.dataDir,
      unit: client.unit,
      old: clientKeptAt(client, run),
      hold: clientHoldPath(spec, client),
      own: ownOfClient.join(' '),
      node: spec.unit,
      follower: warmUpUnit(spec),
    }),
    { timeoutMs: 600_000 },
  )
