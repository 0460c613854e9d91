import { advice, thenResume } from '../../base/advice.ts'
import type { Command } from '../../base/command.ts'
import type { NotStarted } from '../../remote/relay.ts'
import type { Outcome } from '../../remote/remote.ts'
import { mend, onEach, runOk, stuck } from '../../step-kit/run-command.ts'
import type { Host } from '../../step-kit/step.ts'
import type { Difference } from '../listing/manifest.ts'
import { serviceUser } from '../service-user.ts'
import { fromInlet, sendOn, sentReader } from '../transfer/direct-stream.ts'
import type { PeerTarget } from '../transfer/run-key.ts'
import { dropFromStore, packStore, storeIsLocked, type Unpacking, unpackStore } from '../transfer/store.ts'
import { type Copy, ended, type StoreOptions, timeoutFor, treeOn } from './store-list.ts'

/** A peer, and how its store differs from the source's. */
export interface Changed {
  readonly peer: Host
  readonly change: Difference
}

/** Peers that want the same files. */
export interface Group {
  readonly paths: readonly string[]
  readonly to: readonly Changed[]
  /** Bytes that are moved when these files are read once, without holes. */
  readonly bytes: number
}

/** Files that are read once for several peers, which get them straight from the source or through the workstation. */
export interface Stream extends Group {
  readonly ways: readonly PeerTarget[] | null
}

/** The source reads a group twice if it can reach only some of the peers. */
export function streamsOf(group: Group, ways: ReadonlyMap<Host, PeerTarget>): Stream[] {
  const straight = group.to.filter(({ peer }) => ways.has(peer))
  const relayed = group.to.filter(({ peer }) => !ways.has(peer))
  const found = straight.flatMap(({ peer }) => ways.get(peer) ?? [])
  return [
    ...(straight.length === 0 ? [] : [{ ...group, to: straight, ways: found }]),
    ...(relayed.length === 0 ? [] : [{ ...group, to: relayed, ways: null }]),
  ]
}

/** How many times the bytes of a stream leave the source's host. */
export const timesLeaving = ({ ways, to }: Stream) => (ways === null ? 1 : to.length)

export interface CopyOptions extends StoreOptions {
  /** How many times bytes leave the source's host at once, over all streams: they share the limit. */
  readonly leaving: number
  readonly onBytes: (bytes: number) => void
  /** The digests and the sync of a copied piece begin. The returned function notes their end. */
  readonly onReading?: () => () => void
}

/** What a stream moved, and the peers whose way broke: they need another copy. */
export interface Moved {
  readonly bytes: number
  /** Output of the commands that wrote it, by node name. */
  readonly said: Readonly<Record<string, string>>
  readonly lost: readonly Lost[]
}

export interface Lost {
  readonly peer: Host
  readonly why: string
}

/** Removes the files that a peer has and the source does not. */
export async function dropTooMany(
  context: Copy,
  options: Pick<StoreOptions, 'tree'>,
  of: readonly Changed[],
): Promise<void> {
  const change = new Map(of.map((one) => [one.peer, one.change]))
  await onEach([...change.keys()], (peer) =>
    runOk(
      context,
      peer,
      dropFromStore(treeOn(options, peer), ownerOn(context, options, peer), change.get(peer)?.toRemove ?? []),
    ),
  )
}

export const ownerOn = (context: Copy, { tree }: Pick<StoreOptions, 'tree'>, host: Host): string =>
  tree?.owner(host) ?? serviceUser(context, host.spec)

/** Copies whole files as one archive; `told` is what each peer does besides in the window. */
export function copyFiles(
  context: Copy,
  options: CopyOptions,
  stream: Stream,
  told?: (to: Changed) => Unpacking['told'],
): Promise<Moved> {
  const timeoutMs = timeoutFor(context, stream.bytes, options.source)
  const reading = { user: ownerOn(context, options, context.from), still: options.source === 'still' }
  // Beside a running chain a file may change meanwhile. The next pass sees that.
  const pack = packStore(treeOn(options, context.from), stream.paths, reading, timeoutMs)
  return move(context, options, stream, pack, ({ peer, change }) => {
    const asked = told?.({ peer, change })
    return unpackStore(treeOn(options, peer), {
      owner: ownerOn(context, options, peer),
      timeoutMs,
      ...(asked === undefined ? {} : { told: asked }),
    })
  })
}

/** Sends what a command on the source prints to a command on each peer, straight or through the workstation. */
export function move(
  context: Copy,
  options: CopyOptions,
  stream: Stream,
  pack: Command,
  unpack: (to: Changed) => Command,
): Promise<Moved> {
  const unpacks = stream.to.map(unpack)
  return stream.ways === null
    ? relayed(context, options, stream, pack, unpacks)
    : straight(context, options, { ...stream, ways: stream.ways }, pack, unpacks)
}

/** No limit in the window: there the chain waits for the copy. */
function bytesPerSecondMax(context: Copy, { source, leaving }: CopyOptions): number | undefined {
  const { bandwidthKiBps } = context.runbook.copy
  return source === 'still' || bandwidthKiBps === undefined ? undefined : (bandwidthKiBps * 1024) / leaving
}

async function relayed(
  context: Copy,
  options: CopyOptions,
  stream: Stream,
  pack: Command,
  unpacks: readonly Command[],
): Promise<Moved> {
  const { to } = stream
  const limit = bytesPerSecondMax(context, options)
  const done = await context.ops.relay(
    { remote: context.from.remote, command: pack },
    unpacks.map((command, k) => ({ remote: peerAt(stream, k).remote, command })),
    context.signal,
    { onBytes: options.onBytes, ...(limit === undefined ? {} : { bytesPerSecondMax: limit }) },
  )
  // The relay stops the source when every peer has failed; the cause is then on the peers.
  if (done.to.some((outcome) => outcome.kind === 'unknown') || done.from.kind === 'finished')
    refuseUnread(context, options, stream, done.from)
  done.to.forEach((outcome, k) => {
    refuseUnwritten(peerAt(stream, k), options, outcome)
  })
  refuseUnread(context, options, stream, done.from)
  return { bytes: done.bytes * to.length, said: saidIn(stream, done.to), lost: [] }
}

/**
 * The same without the workstation. If it breaks off, the peer counts as lost, whatever the cause: a copy through the workstation
 * then shows whether something is wrong with the peer itself.
 */
async function straight(
  context: Copy,
  options: CopyOptions,
  stream: Stream & { readonly ways: readonly PeerTarget[] },
  pack: Command,
  unpacks: readonly Command[],
): Promise<Moved> {
  const { spec, remote } = context.from
  const { ways, to } = stream
  const sent = sentReader(options.onBytes)
  const nameAt = (k: number) => peerAt(stream, k).spec.name
  const done = await context.ops.hostToHost(
    {
      remote,
      command: sendOn(spec, pack, { ways, bytesPerSecondMax: bytesPerSecondMax(context, options) ?? 0 }),
    },
    unpacks.map((command, k) => {
      const peer = peerAt(stream, k)
      return { remote: peer.remote, command: fromInlet(peer.spec, command) }
    }),
    context.signal,
    { onSaid: sent.add, arrived: (k) => sent.arrivals.get(nameAt(k))?.exitCode === 0 },
  )
  if (context.dryRun) return { bytes: 0, said: {}, lost: [] }
  const lost = to.flatMap(({ peer }, k) => {
    const arrival = sent.arrivals.get(nameAt(k))
    const outcome = done.to[k]
    const written = outcome?.kind === 'finished' && outcome.exitCode === 0
    if (arrival?.exitCode === 0 && written) return []
    const said = outcome === undefined ? '' : ended(outcome)
    return [{ peer, why: arrival === undefined || arrival.exitCode === 0 ? said : arrival.why || said }]
  })
  // The source also stops reading when no peer is left; that is not its fault.
  if (lost.length < to.length || done.from.kind === 'unknown')
    refuseUnread(context, options, stream, done.from)
  const bytes = stream.bytes * (to.length - lost.length)
  return { bytes, said: saidIn(stream, done.to), lost }
}

function saidIn(stream: Stream, outcomes: readonly (Outcome | NotStarted)[]): Record<string, string> {
  const said = outcomes.flatMap((outcome, k) =>
    outcome.kind === 'finished' && outcome.exitCode === 0 && !outcome.truncated
      ? [[peerAt(stream, k).spec.name, outcome.stdout] as const]
      : [],
  )
  return Object.fromEntries(said)
}

function peerAt({ to }: Stream, k: number): Host {
  const one = to[k]
  if (one === undefined) throw new Error(`a stream has no peer ${k}`)
  return one.peer
}

function refuseUnread(context: Copy, options: CopyOptions, { to }: Stream, from: Outcome): void {
  if (from.kind === 'finished' && from.exitCode === 0) return
  const names = to.map(({ peer }) => peer.spec.name).join(', ')
  const { what } = treeOn(options, context.from)
  throw stuck(`${context.from.spec.name}: reading ${what} for ${names} ended with ${ended(from)}`)
}

function refuseUnwritten(peer: Host, options: CopyOptions, outcome: Outcome | NotStarted): void {
  if (outcome.kind === 'finished' && outcome.exitCode === 0) return
  const { what, lock } = treeOn(options, peer)
  const locked = outcome.kind === 'finished' && outcome.exitCode === storeIsLocked
  throw stuck(
    `${peer.spec.name}: ${locked ? `another process holds the lock of ${lock}` : `writing ${what} ended with ${ended(outcome)}`}`,
    advice`${mend(ended(outcome), peer)}, ${thenResume}`,
  )
}
