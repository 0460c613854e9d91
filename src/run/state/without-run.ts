import { setMaxListeners } from 'node:events'
import { begun } from '../../machine/common-rules.ts'
import type { PassphraseOf } from '../../remote/ssh/target.ts'
import type { LoadedRunbook } from '../../runbook/load.ts'
import type { Host, StepContext } from '../../step-kit/step.ts'
import { closeHosts, withOtherHosts } from '../hosts.ts'
import { realWorld, type World } from '../world.ts'
import { inputOf } from './rebuild.ts'
import { ofNoRun, stepContext } from './step-context.ts'

/** Connects to the hosts of a runbook for work that belongs to no run, and closes the connections after it. */
export async function withoutRun<T>(
  runbook: LoadedRunbook,
  { ask, signal }: { readonly ask: PassphraseOf | undefined; readonly signal?: AbortSignal },
  work: (context: StepContext) => Promise<T>,
): Promise<T> {
  const hosts = await realWorld.openHosts(withOtherHosts(runbook), () => undefined, ask)
  try {
    return await work(contextWithoutRun(runbook, hosts, signal === undefined ? {} : { signal }))
  } finally {
    await closeHosts(hosts)
  }
}

/** A step's context outside of a run: it has no facts, and tells nobody. */
export function contextWithoutRun(
  runbook: LoadedRunbook,
  hosts: readonly Host[],
  { world = realWorld, signal = new AbortController().signal }: { world?: World; signal?: AbortSignal } = {},
): StepContext {
  setMaxListeners(0, signal)
  return stepContext({
    run: '',
    runbook,
    hosts,
    world,
    machine: begun(inputOf(runbook)),
    windowDeadlineMs: null,
    ...ofNoRun,
    signal,
    tell: () => undefined,
    passing: () => undefined,
    sawHeight: () => undefined,
  })
}
