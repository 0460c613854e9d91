import { blocked, usage } from '../../base/errors.ts'
import { readChain } from '../../check/preflight/live-chain.ts'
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
      daAddress: config.daAddress,
    }
  })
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
