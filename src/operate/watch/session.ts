// What `watch` and `check --watch` share: connections that stay open, and a runbook that may be edited meanwhile.
import { rethrowUnless, usage } from '../../base/errors.ts'
import type { PassphraseOf } from '../../remote/ssh/target.ts'
import { closeHosts, withOtherHosts } from '../../run/hosts.ts'
import { contextWithoutRun } from '../../run/state/without-run.ts'
import { realWorld } from '../../run/world.ts'
import { type LoadedRunbook, loadRunbook } from '../../runbook/load.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import type { Host, StepContext } from '../../step-kit/step.ts'
import { KeptHost } from './kept-host.ts'

export interface SessionOptions {
  readonly runbookPath: string
  readonly ask: PassphraseOf
  readonly signal: AbortSignal
  /** A login without sudo counts as a failed one. */
  readonly needsSudo: boolean
  tell(text: string): void
}

/** The hosts of one version of the runbook. The context's signal aborts when that version or the command ends. */
export interface Session {
  readonly context: StepContext
  readonly kept: readonly KeptHost[]
}

const [tendEveryMs, rereadEveryMs] = [1_000, 5_000]

/** Repeats `work` with this pause until the context's signal aborts. */
export async function repeat(
  { signal, sleep }: Pick<StepContext, 'signal' | 'sleep'>,
  pauseMs: number,
  work: () => Promise<void> | void,
): Promise<void> {
  try {
    while (!signal.aborted) {
      await work()
      await sleep(pauseMs)
    }
  } catch (thrown) {
    if (!signal.aborted) throw thrown
  }
}

/** Runs `work` until the signal aborts, and begins it again after each valid edit of the runbook. */
export async function withKeptHosts(
  options: SessionOptions,
  work: (session: Session) => Promise<unknown>,
): Promise<void> {
  let runbook = loadRunbook(options.runbookPath)
  while (!options.signal.aborted) runbook = await untilEdited(runbook, options, work)
}

async function untilEdited(
  runbook: LoadedRunbook,
  options: SessionOptions,
  work: (session: Session) => Promise<unknown>,
): Promise<LoadedRunbook> {
  const ended = new AbortController()
  const signal = AbortSignal.any([options.signal, ended.signal])
  const kept = await keptHosts(runbook, options)
  const hosts = kept.map(({ host }) => host)
  const context = contextWithoutRun(runbook, hosts, { signal })
  let [next, mistake] = [runbook, '']
  const reread = () => {
    try {
      next = sameChain(loadRunbook(options.runbookPath), runbook)
      mistake = ''
    } catch (thrown) {
      rethrowUnless(thrown)
      if (thrown.message !== mistake)
        options.tell(
          `evha cannot use the edited runbook, and keeps the previous one: ${thrown.message}; ${thrown.hint}`,
        )
      mistake = thrown.message
    }
    if (next.digest === runbook.digest) return
    options.tell('the runbook has changed, and evha has read it again')
    ended.abort()
  }
  try {
    await Promise.all(kept.map((one) => one.tend(signal)))
    await Promise.all([
      work({ context, kept }),
      repeat(context, rereadEveryMs, reread),
      ...kept.map((one) => repeat(context, tendEveryMs, () => one.tend(signal))),
    ])
    return next
  } finally {
    ended.abort()
    await closeHosts(hosts)
  }
}

function sameChain(edited: LoadedRunbook, { chain }: LoadedRunbook): LoadedRunbook {
  if (edited.chain === chain) return edited
  throw usage(
    `it names the chain ${edited.chain} now, not ${chain}`,
    'start the command again for that chain',
  )
}

async function keptHosts(
  runbook: LoadedRunbook,
  { ask, needsSudo, tell }: SessionOptions,
): Promise<KeptHost[]> {
  const openAll = (nodes: readonly NodeSpec[]) =>
    realWorld.openHosts({ ...runbook, nodes }, () => undefined, ask)
  const open = async (spec: NodeSpec) => ((await openAll([spec]))[0] as Host).remote
  const hosts = await openAll(withOtherHosts(runbook).nodes)
  return hosts.map((host) => new KeptHost(host, { open, needsSudo, tell, now: realWorld.clock.now }))
}
