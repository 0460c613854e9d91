// The `--client-*` options of `evha restart`, for members and for a single sequencer.

import { advice, cited } from '../../../base/advice.ts'
import { duration } from '../../../base/time-words.ts'
import { installNewClient, type NewClient } from '../../../evm/upgrade/new-client.ts'
import { clientStartMaxMs } from '../../../evm/upgrade/restart-client.ts'
import { type ChainNow, forecast, type SpecForecast } from '../../../evm/upgrade/spec-rows.ts'
import { flattened, type Settings } from '../../../evnode/client-rules.ts'
import type { ExecutionClient } from '../../../evnode/execution.ts'
import { objectOr } from '../../../evnode/json.ts'
import { endsOnRefusal, refusesEarlyFinality, whyNodeEnds } from '../../../evnode/reth/fits-node.ts'
import type { Build } from '../../../evnode/version.ts'
import { binaryOn } from '../../../host/binary.ts'
import type { ImageOnHost } from '../../../host/container/image.ts'
import { onEach } from '../../../step-kit/run-command.ts'
import type { Host, StepContext } from '../../../step-kit/step.ts'
import { pointless } from '../../found.ts'
import { type AskedVersion, readAskedBinary } from './install-binary.ts'

export interface AskedClient extends AskedVersion {
  readonly spec?: AskedVersion['binary']
  readonly flags: readonly string[]
}

export type NewBuilds = Readonly<Record<string, Build | null>>

export interface NewClients {
  readonly clients?: Readonly<Record<string, NewClient>>
  /** The `config` of a new chain spec. */
  readonly rules?: Settings
}

/** Installs the new files beside the present ones; no client is restarted. `builds` are the new ones of the nodes. */
export async function installClients(
  context: StepContext,
  hosts: readonly Host[],
  clientOf: (host: Host) => ExecutionClient,
  asked: AskedClient | undefined,
  found: ImageOnHost | undefined,
  builds: NewBuilds = {},
): Promise<NewClients> {
  if (asked === undefined) return {}
  const [binary, spec] = await Promise.all(
    [asked.binary, asked.spec].map((file) => file && readAskedBinary(context, file)),
  )
  const clients = await onEach(hosts, async (host) => {
    const installed = await installNewClient(context, host, clientOf(host), { ...asked, binary, spec }, found)
    await refuseOldNode(context, host, installed.version ?? '', builds[host.spec.name])
    return installed
  })
  return spec === undefined
    ? { clients }
    : { clients, rules: flattened(objectOr(spec.toString('utf8'))?.['config']) ?? {} }
}

/** Throws when the node would be too old for a client of that version. Without a new build the node keeps its present one. */
export async function refuseOldNode(
  context: StepContext,
  host: Host,
  clientVersion: string,
  build?: Build | null,
): Promise<void> {
  if (!refusesEarlyFinality(clientVersion)) return
  if (!endsOnRefusal(build ?? (await binaryOn(context, host, host.spec.binary)))) return
  throw pointless(
    `${host.spec.name}: its node would be too old for its execution client: ${whyNodeEnds}`,
    advice`nothing was restarted; ${cited('abort')} ends this restart. Upgrade the node before the client, with ${cited('restart', { binary: 'FILE' })} or \`--image NAME\`; on a way back the client comes first`,
  )
}

export const specForecast = ({ clients = {}, rules = {} }: NewClients, chain: ChainNow): SpecForecast =>
  forecast(
    Object.values(clients).flatMap((one) => (one.rules === undefined ? [] : [one.rules])),
    rules,
    chain,
  )

export const clientChangeInWords = ({ binary, flags }: AskedClient): string =>
  [
    ...(binary === undefined ? [] : [`${binary.path} (sha256 ${binary.sha256.slice(0, 12)}…)`]),
    ...flags.map((flag) => (flag.endsWith('=') ? `without --${flag.slice(0, -1)}` : `--${flag}`)),
    `each restarts after its node has stopped, and gets its old files if it ends, or does not answer within ${duration(clientStartMaxMs)}`,
  ].join('; ')
