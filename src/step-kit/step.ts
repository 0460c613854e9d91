import type { DaClient, DaOptions } from '../evnode/da.ts'
import type { NodeRpc } from '../evnode/rpc/rpc.ts'
import type { Remote } from '../remote/remote.ts'
import type { LoadedRunbook } from '../runbook/load.ts'
import type { NodeSpec } from '../runbook/node-spec.ts'
import type { SeenChain, SeenSingle } from './facts.ts'
import type { Handovers } from './handover.ts'
import type { RemoteOps } from './remote-ops.ts'
import type { SeenWindows } from './window-figures.ts'

/** A node of the runbook and the connection to its host. */
export interface Host {
  readonly spec: NodeSpec
  readonly remote: Remote
}

/** The result of a whole round of the watch. A height signed twice is not a result: it ends the step. */
export interface WatchResult {
  /** DA was read up to its head. */
  readonly daRead: boolean
}

/** What work on hosts needs in every procedure. */
export interface CommonContext {
  /** '' outside of a run. */
  readonly run: string
  /**
   * True in a dry run: commands that only read run; commands that change something are printed and count as done.
   * Never true in `precheck` and `verify` (src/operate/plan/dry-run.ts).
   */
  readonly dryRun: boolean
  readonly signal: AbortSignal
  rpc(host: Host): NodeRpc
  /** One line for the operator. */
  tell(text: string, weight?: Detail): void
  /** How many times slower than idle hosts the hosts answer now; `until` waits so much longer. */
  slowness?(): number
  /** Notes what the step waits for, so that the operator learns it in a long wait. Returns the call that ends it. */
  waitsFor?(what: string, isReason?: true): () => void
  now(): number
  sleep(ms: number): Promise<void>
}

/** The same with the nodes of the runbook. */
export interface NodesContext extends CommonContext {
  readonly runbook: LoadedRunbook
  readonly nodes: readonly Host[]
  readonly source: Host
  /** The hosts of `runbook.traffic`: proxies and full nodes that are no members. */
  readonly others: readonly Host[]
  /** floor(n / 2) + 1. */
  readonly quorum: number
}

/**
 * Everything that a step may look at or use. A step's facts come from the journal, and only a `Handover` passes
 * beside it. `F` has the facts of the procedure by step name; without it the context has none.
 */
export interface StepContext<F = object> extends NodesContext {
  readonly attempt: number
  readonly peers: readonly Host[]
  readonly facts: Partial<F>
  /** What the command line asked of the procedure when the run began; null when it asked nothing. */
  readonly asked: unknown
  /** Earlier windows, the best evidence first; only for the prediction. */
  readonly seen: readonly SeenWindows[]
  /** Epoch ms at which the budget of the open window ends; null outside the window. */
  readonly windowDeadlineMs: number | null
  /** The epoch of this process's lease; it rises with each process that continues the run. */
  readonly epoch: number
  readonly ops: RemoteOps
  /** DA through this host. */
  da(host: Host, options: DaOptions): DaClient
  /** Does the work on the host of a member, `NAME@HOST:PORT`, that the runbook no longer has; null when no login is known. */
  onFormerHost?<T>(member: string, work: (host: Host) => Promise<T>): Promise<T | null>
  /** Returns when a majority of the hosts has the whole journal; throws when none accepts it. */
  journalKept(): Promise<void>
  /** Returns when the run's watch has looked at all nodes and at DA once more. */
  watched(): Promise<WatchResult>
  readonly handovers: Handovers
  /**
   * The operator's choice in advance for a rollback that cannot see everything: to continue without it, or to return to
   * the cluster.
   */
  readonly chosen: 'unseen' | 'forward' | null
  /** Progress of something; the next line replaces it. */
  passing(text: string): void
}

/** For work that begins with a single sequencer. */
export type SingleContext = StepContext<{ check: SeenSingle }>

/** What the work on execution clients reads. A sequencer and a cluster both have it. */
export type ClientContext = StepContext<{
  check: SeenChain & Pick<SeenSingle, 'user' | 'passphraseFile' | 'binarySha256' | 'dataBytes'>
}>

/** The result of `verify`, which alone decides whether the step is done. */
export type Verdict<T> =
  { readonly done: true; readonly output: T } | { readonly done: false; readonly why: string }

interface StepParts<K extends string, Fact, F> {
  readonly name: K
  /** What the step will do, in words. */
  plan(context: StepContext<F>): readonly string[]
  /**
   * The step can do without hosts that are lost for good; `nodes` and `peers` then lack them. `peers`: it needs the
   * source. `any`: it changes only the hosts in `nodes`, so it can be repeated later for a host that is back.
   */
  readonly withoutLost?: 'peers' | 'any'
  /** The hosts of which such a step needs a quorum; by default all nodes. */
  quorumAmong?(facts: Partial<F>): readonly string[]
  /** Throws when the step must not be tried; reads only. */
  precheck?(context: StepContext<F>): Promise<void>
  /** Changes the hosts. Safe to repeat, because a resumed run may call it a second time. Returns what it measured. */
  apply(context: StepContext<F>): Promise<Partial<Fact> | undefined>
  /** The changes of `apply` without its measurements. A dry run calls it instead. */
  changesOnly?(context: StepContext<F>): Promise<undefined>
  /** Reads only. Settles an unknown outcome after a crash; `measured` exists only right after an `apply`. */
  verify(context: StepContext<F>, measured?: Partial<Fact>): Promise<Verdict<Fact>>
}

interface Reversible {
  readonly keepsJournal?: KeepsJournal
}

/**
 * A majority of the hosts must have the journal before the step changes anything, so that another workstation that
 * takes the run over knows that the step may have begun. `first`: the run waits for that before the step. `beside`: the
 * step itself calls `journalKept`, beside other work and before its own point of no return, because the chain stands
 * still meanwhile.
 */
export type KeepsJournal = 'first' | 'beside'

interface Irreversible {
  /** Why no way back leads from here. */
  readonly irreversible: string
  readonly keepsJournal: KeepsJournal
}

/** A step answers four questions; an irreversible one also says why it is. A way back is made of steps of its own. */
export type Step<K extends keyof F & string, F> = StepParts<K, F[K], F> & (Reversible | Irreversible)

/** A step for each fact of a procedure; a missing one does not compile. */
export type StepsOf<F> = { readonly [K in keyof F & string]: Step<K, F> }

/** The steps of any procedure by name, for the engine. */
export type Steps = Readonly<Record<string, AnyStep>>
export type AnyStep = Step<string, Record<string, unknown>>

/** The source, unless the step does without it. */
export const sourceIfThere = ({ nodes, source }: Pick<NodesContext, 'nodes' | 'source'>): Host[] =>
  nodes.filter((host) => host === source)

/** The ends of a copy. */
export interface Ends {
  readonly from: Host
  readonly to: readonly Host[]
}

export const hostsAt = ({ from, to }: Ends): Host[] => [from, ...to]

/** A migration copies from the single sequencer to all others. */
export const toPeers = <T extends Pick<StepContext, 'source' | 'peers'>>(context: T): T & Ends => ({
  ...context,
  from: context.source,
  to: context.peers,
})

/** A step's context for a copy. It has no other hosts than the ends, so that no copy can take the run's source for its own. */
export type Between<F> = Omit<StepContext<F>, 'source' | 'peers' | 'nodes'> & Ends

/** The same context with only some of its nodes. */
export function onlyNodes<T extends Pick<StepContext, 'nodes' | 'peers'>>(
  context: T,
  keeps: (name: string) => boolean,
): T {
  const kept = (hosts: readonly Host[]) => hosts.filter(({ spec }) => keeps(spec.name))
  return { ...context, nodes: kept(context.nodes), peers: kept(context.peers) }
}

/** For steps that change nothing. */
export const readsOnly = {
  apply: () => Promise.resolve(undefined),
}

/** The fact of an earlier step. A missing one is a defect, because the machine's order guarantees it. */
export function fact<F, K extends keyof F & string>(
  context: Pick<StepContext<F>, 'facts'>,
  name: K,
): NonNullable<F[K]> {
  const found = context.facts[name]
  if (found === undefined || found === null) throw new Error(`the step ${name} left no fact`)
  return found
}

/**
 * How long a verify waits for what its apply has begun. After a crash nobody knows whether apply ran, so the wait is
 * short then, and apply runs again.
 */
export const waitFor = (measured: unknown, timeoutMs: number): number =>
  measured === undefined ? Math.min(soonMs, timeoutMs) : timeoutMs
export const soonMs = 2_000

export const done = <T>(output: T): Verdict<T> => ({ done: true, output })
export const notYet = (why: string): { readonly done: false; readonly why: string } => ({ done: false, why })

/** A terminal shows such a line only while its step runs. The log keeps it. */
export type Detail = 'detail'
