import { EvhaError } from '../../base/errors.ts'
import { WhyNot } from '../../base/why-not.ts'
import { onEach, runCommand, runOk, whyIn } from '../../step-kit/run-command.ts'
import type { Host } from '../../step-kit/step.ts'
import {
  authorizeKey,
  installHostKeys,
  keyDir,
  knockAnswer,
  makeKey,
  noWay,
  type PeerTarget,
  probeLogin,
  removeKey,
  revokeKey,
} from '../transfer/run-key.ts'
import type { Copy } from './store-list.ts'

/** Less than this, to all peers together, goes through the workstation: a key of its own is not worth it. */
export const worthBytes = 64 * 1024 * 1024

/** The key expires this long after the time that the passes may take. */
const keySlackSeconds = 3_600

/** The ways from the source straight to peers, as long as one seeding lasts. */
export interface DirectWays {
  /** The peers that the source can reach; opened on first use, and only for a pass that is worth it. */
  open(bytes: number): Promise<ReadonlyMap<Host, PeerTarget>>
  /** A way broke: from now on the workstation copies to that peer. */
  lose(peer: Host, why: string): void
}

/** `secondsMax` is how long the passes may take in all. */
export function directWays(context: Copy, secondsMax: number): DirectWays {
  const { via } = context.runbook.copy
  let opened: Promise<Map<Host, PeerTarget>> | null = null
  let passes = 0
  return {
    async open(bytes) {
      passes++
      const worth = via !== 'relay' && (bytes >= worthBytes || (via === 'direct' && passes === 1))
      if (!worth) return new Map()
      opened ??= openWays(context, secondsMax + keySlackSeconds)
      return opened
    },
    lose(peer, why) {
      context.tell(
        `${peer.spec.name}: the copy from host to host failed (${why}); the data now passes through this workstation`,
      )
      void opened?.then((ways) => ways.delete(peer))
    },
  }
}

/** Does `work` with such ways. Afterwards their key is gone from all hosts, or this throws. */
export async function withDirectCopy<T>(
  context: Copy,
  msMax: number,
  work: (ways: DirectWays) => Promise<T>,
): Promise<T> {
  const result = await work(directWays(context, Math.ceil(msMax / 1_000))).catch(async (thrown: unknown) => {
    // The operator needs the error of the copy, not one of tidying up.
    await closeDirectCopy(context).catch(() => undefined)
    throw thrown
  })
  await closeDirectCopy(context)
  return result
}

/** Removes the run's key and its lines from all hosts, also those that a crash left. */
export async function closeDirectCopy(context: Copy): Promise<void> {
  if (context.runbook.copy.via === 'relay') return
  await onEach(context.to, (peer) => runOk(context, peer, revokeKey(peer.spec, context.run)))
  await runOk(context, context.from, removeKey(context.from.spec))
}

async function openWays(context: Copy, secondsMax: number): Promise<Map<Host, PeerTarget>> {
  const { from: source, to: peers, run, dryRun } = context
  const made = await runCommand(context, source, makeKey(source.spec, run))
  if (made.exitCode !== 0) {
    const why = made.exitCode === noWay.noClient ? 'it has no ssh client' : whyIn(made.stderr)
    context.tell(
      `${source.spec.name}: cannot copy from host to host (${why}); the data passes through this workstation`,
    )
    return new Map()
  }
  const [publicKey = '', seenAs = ''] = dryRun
    ? [`<the public key made in ${keyDir(source.spec)}>`]
    : made.stdout.split('\n')
  const from = [...new Set([source.spec.address, ...seenAs.split(' ').filter(Boolean)])]
  const found = await onEach(peers, async (peer): Promise<{ way: PeerTarget; hostKey: string } | null> => {
    const { port, hostKey } = await peer.remote.sshd()
    const { shellText } = context.ops
    const installed = await runCommand(
      context,
      peer,
      authorizeKey(peer.spec, { run, publicKey, from, secondsMax, shellText }),
    )
    if (installed.exitCode !== 0) {
      relayed(context, peer, whyIn(installed.stderr))
      return null
    }
    const [user = 'root', ownPort = ''] = dryRun ? [] : installed.stdout.trim().split(' ')
    const { name, address } = peer.spec
    return { way: { name, address, user, port: Number(ownPort) || port }, hostKey }
  })
  const ways = peers.flatMap((peer) => {
    const one = found[peer.spec.name]
    return one === null || one === undefined ? [] : [{ peer, ...one }]
  })
  await runOk(
    context,
    source,
    installHostKeys(
      source.spec,
      ways.map(({ way, hostKey }) => `${way.name} ${hostKey}`),
    ),
  )
  const tried = await Promise.all(
    ways.map(async ({ peer, way }) => {
      const refused = dryRun ? null : await tryLogin(context, way)
      if (refused !== null) relayed(context, peer, refused.why)
      return refused === null ? [[peer, way] as const] : []
    }),
  )
  const open = new Map(tried.flat())
  if (open.size > 0 && !dryRun)
    context.tell(
      `${source.spec.name} sends straight to ${[...open.keys()].map(({ spec }) => spec.name).join(', ')}`,
      'detail',
    )
  return open
}

/** null if the source gets in at the peer with the key, else why not. */
async function tryLogin(context: Copy, way: PeerTarget): Promise<WhyNot | null> {
  try {
    const answer = await runCommand(context, context.from, probeLogin(context.from.spec, way))
    if (answer.stdout.includes(knockAnswer)) return null
    return new WhyNot(whyIn(answer.stderr) || 'its sshd runs another command for the key')
  } catch (thrown) {
    if (thrown instanceof EvhaError && thrown.kind === 'timeout')
      return new WhyNot('its sshd does not answer in time')
    throw thrown
  }
}

const relayed = ({ tell, from: source }: Copy, { spec }: Host, why: string) =>
  tell(
    `${spec.name}: ${source.spec.name} cannot reach it directly (${why}); its copy passes through this workstation`,
  )
