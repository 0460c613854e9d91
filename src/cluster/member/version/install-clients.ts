// The `--client-*` options of `evha restart`, for members and for a single sequencer.

import { duration } from '../../../base/time-words.ts'
import { installNewClient, type NewClient } from '../../../evm/upgrade/new-client.ts'
import { clientStartMaxMs } from '../../../evm/upgrade/restart-client.ts'
import { type ChainNow, forecast, type SpecForecast } from '../../../evm/upgrade/spec-rows.ts'
import { flattened, type Settings } from '../../../evnode/client-rules.ts'
import type { ExecutionClient } from '../../../evnode/execution.ts'
import { objectOr } from '../../../evnode/json.ts'
import type { ImageOnHost } from '../../../host/container/image.ts'
import { onEach } from '../../../step/run-command.ts'
import type { Host, StepContext } from '../../../step/step.ts'
import { type AskedVersion, readAskedBinary } from './install-binary.ts'

export interface AskedClient extends AskedVersion {
  readonly spec?: AskedVersion['binary']
  readonly flags: readonly string[]
}

export interface NewClients {
  readonly clients?: Readonly<Record<string, NewClient>>
  /** The `config` of a new chain spec. */
  readonly rules?: Settings
}

/** Installs the new files beside the present ones; no client is restarted. */
export async function installClients(
  context: StepContext,
  hosts: readonly Host[],
  clientOf: (host: Host) => ExecutionClient,
  asked: AskedClient | undefined,
  found: ImageOnHost | undefined,
): Promise<NewClients> {
  if (asked === undefined) return {}
  const [binary, spec] = await Promise.all(
    [asked.binary, asked.spec].map((file) => file && readAskedBinary(context, file)),
  )
  const clients = await onEach(hosts, (host) =>
    installNewClient(context, host, clientOf(host), { ...asked, binary, spec }, found),
  )
  return spec === undefined
    ? { clients }
    : { clients, rules: flattened(objectOr(spec.toString('utf8'))?.['config']) ?? {} }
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
