import { reads } from '../../base/command.ts'
import type { MeasuredLink } from '../../evnode/config/timing.ts'
import { answers, linkTimeoutMs } from '../../host/links.ts'
import type { Remote } from '../../remote/remote.ts'
import type { CommonContext, NodesContext } from '../../step-kit/step.ts'

/** A host as the others dial it. */
export interface Dialled {
  readonly name: string
  readonly remote: Remote
  readonly address: string
  /** Nothing has to listen there. */
  readonly raftPort: number
}

type Time = Pick<CommonContext, 'now' | 'sleep'> & Partial<Pick<CommonContext, 'signal'>>

/** The largest average round trip between two nodes, ms; null when one is unknown. */
export const largestRoundTrip = async (context: NodesContext): Promise<number | null> =>
  largestOf(await roundTrips(context, context.nodes.map(dialled)))

/** null also without a link, as when only one host answers. */
export const largestOf = (links: readonly MeasuredLink[] | null): number | null =>
  links === null || links.length === 0 ? null : Math.max(...links.map(({ rttMs }) => rttMs))

export const dialled = ({ spec, remote }: NodesContext['nodes'][number]): Dialled => ({
  name: spec.name,
  remote,
  address: spec.address,
  raftPort: spec.raftPort,
})

/** Round trips between all hosts, each way; null when one is unknown. A figure below `enoughMs` is not improved. */
export async function roundTrips(
  time: Time,
  hosts: readonly Dialled[],
  enoughMs = nearMs,
): Promise<readonly MeasuredLink[] | null> {
  const links = hosts.flatMap((from) => hosts.filter((to) => to !== from).map((to) => ({ from, to })))
  const measured = await Promise.all(
    links.map(async ({ from, to }) => {
      const rttMs = (await byPing(time, from, to)) ?? (await byConnecting(time, from, to, enoughMs))
      return rttMs === null ? [] : [{ from: from.name, to: to.name, rttMs }]
    }),
  )
  const known = measured.flat()
  return known.length === links.length ? known : null
}

async function byPing({ signal }: Time, from: Dialled, to: Dialled): Promise<number | null> {
  const ping = reads(`measure the round trip to ${to.name}`, [
    ...(['ping', '-q', '-n', '-c', '3', '-i', '0.2', '-W', '1'] as const),
    to.address,
  ])
  const answer = await from.remote.run(ping, signal)
  const average = answer.kind === 'unknown' ? undefined : /= [\d.]+\/([\d.]+)\//.exec(answer.stdout)?.[1]
  return average === undefined ? null : Number(average)
}

/** On a busy machine many connections wait, and the quickest of these hardly. */
const connectionsMax = 10
/** Raft's usual timeouts hold for far more, so no better figure is needed. */
const nearMs = 20

/**
 * For hosts without ping, or a network that drops it: how much longer a connection to the other host takes than one of the host to
 * itself. Its sshd opens both, so the way from here to that host is in each of them.
 */
async function byConnecting(
  time: Time,
  { remote }: Dialled,
  to: Dialled,
  enoughMs: number,
): Promise<number | null> {
  const port = to.raftPort
  let [there, here] = [Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY]
  for (let k = 0; k < connectionsMax; k++) {
    const toOther = await connectingMs(time, remote, { host: to.address, port })
    const toItself = await connectingMs(time, remote, { host: '127.0.0.1', port })
    if (toOther === null || toItself === null) return null
    there = Math.min(there, toOther)
    here = Math.min(here, toItself)
    if (there - here <= enoughMs) break
  }
  return Math.max(0, Math.round(there - here))
}

async function connectingMs(
  time: Time,
  from: Remote,
  to: { readonly host: string; readonly port: number },
): Promise<number | null> {
  const startedMs = time.now()
  return (await answers(from, to, time.sleep(linkTimeoutMs))) ? time.now() - startedMs : null
}
