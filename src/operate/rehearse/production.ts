import { blocked, usage } from '../../base/errors.ts'
import { wouldLogKey } from '../../chain/da/polling.ts'
import { ownRoute } from '../../chain/da/route.ts'
import { readChain } from '../../check/preflight/live-chain.ts'
import { readConfig } from '../../evnode/config/config.ts'
import { plainAddress, pollingLogsKey } from '../../evnode/config/da-polling.ts'
import { effectiveConfig, signerFile } from '../../evnode/config/effective.ts'
import { type Settings, settingsOf } from '../../evnode/config/throwaway.ts'
import { type ExecutionClient, executionClientOf } from '../../evnode/execution.ts'
import { nodeCommand } from '../../evnode/unit/node-command.ts'
import type { Rehearsable } from '../../evnode/unit/rehearsed.ts'
import { rehearsable } from '../../evnode/unit/rehearsed.ts'
import { readSourceFiles } from '../../host/source-files.ts'
import { withKeyAt } from '../../host/transfer/key-place.ts'
import type { PassphraseOf } from '../../remote/ssh/target.ts'
import { withoutRun } from '../../run/state/without-run.ts'
import type { LoadedRunbook } from '../../runbook/load.ts'
import { runOk } from '../../step-kit/run-command.ts'
import type { StepContext } from '../../step-kit/step.ts'
import {
  type Identity,
  inspectIdentity,
  readIdentity,
  sharedWithProduction,
} from '../../steps/migrate/rehearse/identity.ts'

/** The production chain, as its live sequencer shows it. */
export interface Production {
  readonly identity: Identity
  readonly settings: Settings
  readonly like: Rehearsable
  readonly daAddress: string
  /** null when its node drives no client. */
  readonly client: ExecutionClient | null
}

/**
 * The identity of the production chain, which a rehearsal must not use. Nothing secret leaves the production sequencer.
 */
export async function productionOf(
  runbook: LoadedRunbook,
  ask: PassphraseOf | undefined,
): Promise<Production> {
  refuseStaging(runbook)
  return withoutRun(runbook, { ask }, async (given) => {
    const files = await readSourceFiles(given, given.source)
    const config = effectiveConfig(files)
    const context = withKeyAt(given, signerFile(files))
    const { source } = context
    const [chain, text] = await Promise.all([
      readChain(context, files),
      runOk(context, source, inspectIdentity(source.spec)),
    ])
    return {
      identity: { ...readIdentity(text), chainId: chain.facts.chainId, daNamespace: chain.facts.daNamespace },
      settings: settingsOf(config),
      client: executionClientOf(nodeCommand(files.unit)),
      like: rehearsable(files.unit),
      daAddress: pollingLogsKey(config.daAddress) ? plainAddress(config.daAddress) : config.daAddress,
    }
  })
}

/** Production's DA address may have a key, which must not get into the log of a staging host. */
export async function refuseLoggedKey(context: StepContext, daAddress: string): Promise<void> {
  const { source } = context
  const route = { ...readConfig(''), daAddress, ...(await ownRoute(context, source)) }
  if (route.daAddress === daAddress && (await wouldLogKey(context, source, route)))
    throw blocked(
      `${source.spec.name} gets no WebSocket to production's DA, so the rehearsal's node would log the key in that address`,
      'let that host open WebSockets to DA, or write da.address into the staging runbook',
    )
}

export function refuseProductions(staging: Identity, production: Identity): void {
  const [first, ...rest] = sharedWithProduction(staging, production)
  if (first === undefined) return
  throw blocked(
    `evha refuses this rehearsal: ${[first, ...rest].join('; ')}`,
    'write another chain id and another da.namespace into the staging runbook, and let evha make the key',
  )
}

export function refuseStaging(runbook: LoadedRunbook): void {
  if (runbook.staging)
    throw usage(
      `${runbook.path} says staging: true, so it is not a production runbook`,
      'give the runbook of the production chain',
    )
}
