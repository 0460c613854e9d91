import type { NotStarted } from '../../remote/relay.ts'
import type { Outcome } from '../../remote/remote.ts'
import { onEach, runCommand, runOk, stuck, whyIn } from '../../step-kit/run-command.ts'
import { type Between, fact, type Host, type StepContext } from '../../step-kit/step.ts'
import { storeTree, type Tree } from '../files/tree.ts'
import { listFiles } from '../listing/list-files.ts'
import { type DigestCache, type Listed, readListed } from '../listing/manifest.ts'
import type { MemberFacts } from '../service-user.ts'

/** The facts that a copy needs, in every procedure. */
export interface CopyFacts {
  check: MemberFacts['check'] & { readonly dataBytes: number }
}
export type CopyContext = StepContext<CopyFacts>
export type Copy = Between<CopyFacts>

/** Another directory than the store that is copied. */
export interface OtherTree {
  /** Where it lies on a host, the source or a peer. */
  on(host: Host): Tree
  /** Who owns the files on a host; empty for root. The copy has the rights of this user there. */
  owner(host: Host): string
  /** What there is to copy, bytes. */
  readonly bytes: number
}

/** Which stores, and how they are looked at. */
export interface StoreOptions {
  /**
   * `hot`: the chain runs, and files may change under the copy. `still`: the chain has stopped. `resting`: the chain runs, but
   * nothing writes to these files.
   */
  readonly source: 'hot' | 'still' | 'resting'
  /** Absent: the store. */
  readonly tree?: OtherTree
  /**
   * Invocation id of the source's unit, or another name for a time in which nothing writes. Within it the digests of files hold that
   * a database writes into. Absent: only digests of finished files hold.
   */
  readonly invocation?: string
}

export const treeOn = ({ tree }: Pick<StoreOptions, 'tree'>, host: Host): Tree =>
  tree?.on(host) ?? storeTree(host.spec)

/** A slower copy counts as hanging, unless the runbook limits it. */
const kibPerSecondMin = 1024
/** Every command may take this much longer. */
const slackMs = 600_000

/** How long a command may take to read or move this many bytes. */
export function timeoutFor(context: Copy, bytes: number, source: StoreOptions['source']): number {
  const { bandwidthKiBps } = context.runbook.copy
  const isSlow = source !== 'still' && bandwidthKiBps !== undefined
  const kibPerSecond = isSlow ? Math.min(kibPerSecondMin, bandwidthKiBps) : kibPerSecondMin
  // A limit counts what leaves the source, which a copy from host to host does once for each peer.
  return slackMs + Math.ceil((bytes / 1024 / kibPerSecond) * 1_000 * (isSlow ? context.to.length : 1))
}

/** How long a whole pass may take. */
export const passTimeoutMs = (context: Copy, options: Pick<StoreOptions, 'source' | 'tree'>): number =>
  timeoutFor(context, options.tree?.bytes ?? fact(context, 'check').dataBytes, options.source)

export function digestCacheOf(context: Pick<Copy, 'run'>, host: Host, options: StoreOptions): DigestCache {
  const { invocation = '' } = options
  return {
    file: `${host.spec.paths.evha}/runs/${context.run}/${treeOn(options, host).marks}`,
    // An empty scope would match a line that was cut off.
    scope: invocation === '' ? 'none' : invocation,
  }
}

/** The node writes into the files that are read. */
const isRunning = (context: Copy, host: Host, { source }: StoreOptions): boolean =>
  source === 'hot' && host === context.from

/** The chain runs on this host, so the limits of the runbook count there, and the node comes first. */
export const isBesideChain = (context: Copy, host: Host, { source }: StoreOptions): boolean =>
  source !== 'still' && host === context.from

/** What the hosts have, by node name, with the digests that are known; no content is read. */
export function listStores(
  context: Copy,
  hosts: readonly Host[],
  options: StoreOptions,
): Promise<Record<string, Listed>> {
  return onEach(hosts, (host) => listStore(context, host, options))
}

async function listStore(context: Copy, host: Host, options: StoreOptions): Promise<Listed> {
  const tree = treeOn(options, host)
  const listing = { marks: digestCacheOf(context, host, options), running: isRunning(context, host, options) }
  // Keeping the list changes the host, so a plan prints that command and asks for the list without it.
  if (context.dryRun) await runOk(context, host, listFiles(tree, listing, slackMs))
  const inspections = listFiles(tree, { ...listing, looksOnly: context.dryRun }, slackMs)
  const listed = await runCommand(context, host, inspections)
  if (listed.exitCode === 0 && !listed.truncated) return readListed(listed.stdout)
  throw stuck(
    `${host.spec.name}: listing ${tree.what} ended with ${listed.truncated ? 'more files than evha can list' : ended(listed)}`,
  )
}

/** In a few words how a command of a copy ended. */
export function ended(outcome: Outcome | NotStarted): string {
  if (outcome.kind === 'notStarted') return outcome.failure.message
  if (outcome.kind === 'unknown') return outcome.message
  const said = whyIn(outcome.stderr)
  return `exit ${outcome.exitCode ?? outcome.signal}${said === '' ? '' : `: ${said}`}`
}
