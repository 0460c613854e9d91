import { withKeyAt, withKms } from '../../host/transfer/key-place.ts'
import type { RunContext } from '../../machine/context.ts'
import type { LoadedRunbook } from '../../runbook/load.ts'
import type { SeenSingle } from '../../step-kit/facts.ts'
import type { Handovers } from '../../step-kit/handover.ts'
import type { Host, StepContext, WatchResult } from '../../step-kit/step.ts'
import type { SeenWindows } from '../../step-kit/window-figures.ts'
import { realWorld, type World } from '../world.ts'
import { watched as heard } from './heights.ts'
import { realOps } from './remote-ops.ts'

/** For one question to a node's RPC, tunnel included. */
const rpcTimeoutMs = 3_000

interface ContextParts {
  readonly run: string
  readonly runbook: LoadedRunbook
  /** The nodes, with or without the other hosts of the runbook. */
  readonly hosts: readonly Host[]
  readonly world?: World
  readonly machine: Pick<RunContext, 'attempt' | 'facts'>
  readonly asked?: unknown
  /** Read only when a step needs it, because it opens other runs' journals. */
  readonly seen?: () => readonly SeenWindows[]
  readonly windowDeadlineMs: number | null
  /** The epoch of this process's lease. */
  readonly epoch: number
  /** Returns when a majority of the hosts has the whole journal. */
  readonly journalKept: () => Promise<void>
  readonly watched: () => Promise<WatchResult>
  readonly handovers?: Handovers
  readonly chosen?: StepContext['chosen']
  readonly signal: AbortSignal
  readonly tell: StepContext['tell']
  readonly passing: (text: string) => void
  /** Called with each height that a step reads. */
  readonly sawHeight: (node: string, height: number) => void
  readonly waitsFor?: StepContext['waitsFor']
}

/** Outside of a run there is no lease, no journal and no watch. */
export const ofNoRun = {
  epoch: 1,
  journalKept: () => Promise.resolve(),
  watched: () => Promise.resolve({ daRead: false }),
} as const

/** The context for one call of a step. */
export function stepContext<F = object>({
  run,
  runbook,
  hosts,
  world = realWorld,
  machine,
  asked = null,
  seen = () => [],
  windowDeadlineMs,
  epoch,
  journalKept,
  watched,
  handovers = new Map(),
  chosen = null,
  signal,
  tell,
  passing,
  sawHeight,
  waitsFor = () => () => undefined,
}: ContextParts): StepContext<F> {
  const source = hosts.find((host) => host.spec.name === runbook.source.name)
  if (source === undefined) throw new Error('the source is not among the hosts')
  // The journal keeps outputs as JSON; each was written by the step of that name.
  const facts = machine.facts as Partial<F>
  const { signerFile, kms } = (machine.facts as { check?: Partial<SeenSingle> }).check ?? {}
  const others = hosts.filter(({ spec }) => runbook.traffic.hosts.some(({ name }) => name === spec.name))
  const nodes = hosts.filter((host) => !others.includes(host))
  const peers = nodes.filter((host) => host !== source)
  const keyed = withKms(withKeyAt({ nodes, source, peers }, signerFile), kms)
  const slowness = () => Math.max(1, ...hosts.map(({ remote }) => remote.login?.slowness() ?? 1))
  return {
    run,
    attempt: machine.attempt,
    runbook,
    ...keyed,
    others,
    quorum: runbook.quorum,
    facts,
    asked,
    get seen() {
      return seen()
    },
    windowDeadlineMs,
    epoch,
    journalKept,
    watched,
    handovers,
    chosen,
    dryRun: false,
    signal,
    ops: realOps(signal),
    rpc: (host) =>
      heard(world.rpc(host, { timeoutMs: rpcTimeoutMs * slowness(), signal }), (height) => {
        sawHeight(host.spec.name, height)
        waitsFor(`for new blocks; ${host.spec.name} has block ${height}`)()
      }),
    slowness,
    waitsFor,
    da: (host, options) => world.da(host, options),
    tell,
    passing,
    now: world.clock.now,
    sleep: (ms) => world.clock.sleep(ms, signal),
  }
}
