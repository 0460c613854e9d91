import { duration } from '../../../base/time-words.ts'
import type { DaRoute } from '../../../evnode/config/da-route.ts'
import { isLoopback } from '../../../evnode/config/listeners.ts'
import { daTarget, daTripsToLead, isDenied, isReadOnly, isSyncing, wordsOf } from '../../../evnode/da.ts'
import type { Answer } from '../../../evnode/rpc/rpc.ts'
import { hostPort } from '../../../runbook/address.ts'
import type { NodeSpec } from '../../../runbook/node-spec.ts'
import { blocks, everyNode, type Finding, notes, tried, warns } from '../finding.ts'
import type { Host } from '../step.ts'
import { type DaContext, daBy, ownRoute } from './route.ts'

/** What the DA node of one host answered to the host's own token. */
export interface DaAccess {
  readonly host: Host
  readonly route: DaRoute
  /** null when it did not tell. */
  readonly head: number | null
  /** The time of one answer, with the way through SSH; 0 without an answer. */
  readonly answerMs: number
  readonly findings: readonly Finding[]
}

/** Where the operator changes a node's route now, as the end of a cure. */
export type Change = (spec: NodeSpec) => string

export const inRunbook: Change = ({ name }) =>
  `name it in the runbook under \`da\` of ${name} (address, tokenFile, signingAddresses)`

export const byRestart: Change = (spec) => `${inRunbook(spec)}, then: evha restart RUNBOOK`

/** A faster answer is not measured twice. */
const quickMs = 300
/** From this time on DA is named as slow. */
const slowMs = 2_000

const cannotSubmit = 'as leader it would make blocks that never reach DA'

/** Without user, password and path, because hosted DA nodes have a key there. */
export function placeOf({ daAddress }: Pick<DaRoute, 'daAddress'>): string {
  const { host, port } = daTarget(daAddress)
  return hostPort(host, port)
}

/** Asks a host's DA node from that host whether it is synced, lets this token submit, and has funds. */
export async function inspectAccess(
  context: DaContext,
  host: Host,
  route: DaRoute,
  change: Change,
): Promise<DaAccess> {
  const da = daBy(context, host, route)
  const timed = async () => {
    const beganMs = context.now()
    return { head: await da.head(), ms: context.now() - beganMs }
  }
  const accounts = route.daSigningAddresses.length === 0 ? [''] : route.daSigningAddresses
  const [{ head, ms }, submit, ...funds] = await Promise.all([
    timed(),
    da.maySubmit(),
    ...accounts.map((one) => da.balance(one)),
  ])
  if (head.kind !== 'ok')
    return { host, route, head: null, answerMs: 0, findings: [unread(host.spec, route, head, change)] }
  // One slow answer may be a busy host.
  const answerMs = ms <= quickMs ? ms : Math.min(ms, (await timed()).ms)
  const empty = accounts.filter((_, i) => funds[i]?.kind === 'ok' && funds[i].value === 0)
  const findings = [
    ...(submit.kind === 'ok' ? [] : [unwritten(host.spec, route, submit, change)]),
    ...empty.map((account) => unfunded(host.spec, route, account)),
  ]
  return { host, route, head: head.value, answerMs, findings }
}

type Refusal = Exclude<Answer<unknown>, { readonly kind: 'ok' }>

function unread(spec: NodeSpec, route: DaRoute, head: Refusal, change: Change): Finding {
  const place = placeOf(route)
  const { host, port } = daTarget(route.daAddress)
  const found = (what: string, cure: string) =>
    blocks(spec.name, what, cannotSubmit, cure, `header.LocalHead, asked from there: ${wordsOf(head)}`)
  if (isDenied(head))
    return found(
      route.daAuthToken === undefined ? `DA on ${place} demands a token` : `DA on ${place} refuses its token`,
      `each DA node makes its own tokens: write one of this DA node into a file on ${spec.name}, and ${change(spec)}`,
    )
  if (isSyncing(head))
    return found(`DA on ${place} still syncs`, 'wait until that DA node has reached the head of its network')
  if (head.kind === 'timeout' && head.afterMs === route.daTimeoutMs)
    return found(
      `DA on ${place} does not answer within ${duration(head.afterMs)}, the node's own limit`,
      `read the log of that DA node, and restart it; or take another one, and ${change(spec)}`,
    )
  if (head.kind === 'refused' || head.kind === 'garbled')
    return found(
      `DA on ${place} does not tell its height`,
      `read the log of that DA node; if the address is wrong, ${change(spec)}`,
    )
  return found(
    `it gets no answer from DA on ${place}`,
    isLoopback(host)
      ? `every host needs its own DA node there; or take another one, and ${change(spec)}`
      : `open TCP ${port} to ${host} for this host, and check that DA runs`,
  )
}

function unwritten(spec: NodeSpec, route: DaRoute, submit: Refusal, change: Change): Finding {
  const place = placeOf(route)
  const seen = `blob.Submit without blobs, asked from there: ${wordsOf(submit)}`
  if (isDenied(submit))
    return blocks(
      spec.name,
      `its token may not write to DA on ${place}`,
      cannotSubmit,
      `write a token with the permission \`write\` into a file on ${spec.name}, and ${change(spec)}`,
      seen,
    )
  if (isReadOnly(submit))
    return blocks(
      spec.name,
      `DA on ${place} can only read`,
      cannotSubmit,
      'start that DA node with --core.ip of a consensus node',
      seen,
    )
  return warns(
    spec.name,
    `DA on ${place} does not show that it would take blobs`,
    'only a submission will tell',
    'read the log of that DA node',
    seen,
  )
}

const unfunded = ({ name }: NodeSpec, route: DaRoute, account: string): Finding =>
  warns(
    name,
    `${account === '' ? 'the account' : account} of DA on ${placeOf(route)} has no funds`,
    'a submission costs a fee, unless another account grants it',
    'send funds to that account',
    'state.Balance, asked from there: 0',
  )

/** The answer time of the slowest DA node. */
export const slowestMs = (all: readonly Pick<DaAccess, 'answerMs'>[]): number =>
  Math.max(0, ...all.map(({ answerMs }) => answerMs))

/** What the routes of all members mean together. */
export function accessFindings(all: readonly DaAccess[]): Finding[] {
  return [
    ...all.flatMap(({ findings }) => findings),
    ...singlePoints(all),
    ...copiedAccounts(all),
    ...slowness(all),
  ]
}

/** A DA node on loopback belongs to its own host. */
const nodeOf = ({ host: { spec }, route }: DaAccess) =>
  isLoopback(daTarget(route.daAddress).host) ? `${spec.name} ${placeOf(route)}` : placeOf(route)

function singlePoints(all: readonly DaAccess[]): Finding[] {
  const cure = "give each member a DA node of its own, and name it in the runbook under the member's `da`"
  const why = 'while it is down no block reaches DA, and no other leader can change that'
  const hosted = all.flatMap(({ host: { spec } }) => {
    const users = all.filter(({ host, route }) => {
      const at = daTarget(route.daAddress).host
      return host.spec !== spec && !isLoopback(at) && [spec.address, spec.ssh.host].includes(at)
    })
    const [user] = users
    if (user === undefined) return []
    return warns(
      spec.name,
      `its host also has the DA node of ${users.map(({ host }) => host.spec.name).join(', ')}: a single point of failure`,
      'when this host fails, the cluster survives but those members cannot submit',
      cure,
      `their da.address is ${placeOf(user.route)}`,
    )
  })
  const [first] = all
  if (hosted.length > 0 || first === undefined || all.length < 2 || new Set(all.map(nodeOf)).size > 1)
    return hosted
  return [
    notes(
      everyNode,
      `all members share the DA node on ${placeOf(first.route)}: a single point of failure`,
      why,
      cure,
      'da.address of each member',
    ),
  ]
}

/** An account signs only in the DA node whose keyring has it, and no question shows that without a fee. */
function copiedAccounts(all: readonly DaAccess[]): Finding[] {
  return all.flatMap((one, at) => {
    const { spec } = one.host
    const own = one.route.daSigningAddresses
    const other = all
      .slice(0, at)
      .find(
        (before) =>
          nodeOf(before) !== nodeOf(one) &&
          before.route.daSigningAddresses.some((account) => own.includes(account)),
      )
    if (other === undefined || spec.da?.signingAddresses !== undefined) return []
    return warns(
      spec.name,
      `it has the signing addresses of ${other.host.spec.name}, but another DA node`,
      'a DA node submits only with the accounts in its own keyring',
      `write the accounts of its own DA node into the runbook: da.signingAddresses of ${spec.name}`,
      `da.signing_addresses is ${own.join(', ')}`,
    )
  })
}

function slowness(all: readonly DaAccess[]): Finding[] {
  const slow = all.filter(({ answerMs }) => answerMs >= slowMs)
  if (slow.length === 0) return []
  const ms = slowestMs(slow)
  return [
    warns(
      slow.length === all.length ? everyNode : slow.map(({ host }) => host.spec.name).join(', '),
      `DA is slow: it answers after ${duration(ms)}`,
      `a node needs ${duration(daTripsToLead * ms)} longer from its start to its first block`,
      'a DA node near each host shortens every downtime',
      'the faster of two header.LocalHead, asked from there',
    ),
  ]
}

/** Inspects the route of each host: its own by the runbook, on top of `given`. A host that fails adds a finding. */
export async function inspectRoutes(
  context: DaContext,
  hosts: readonly Host[],
  given: (host: Host) => DaRoute | Promise<DaRoute>,
): Promise<{ readonly all: readonly DaAccess[]; readonly findings: readonly Finding[] }> {
  const failed: Finding[] = []
  const seen = await Promise.all(
    hosts.map((host) =>
      tried(failed, host, async () => {
        const route = { ...(await given(host)), ...(await ownRoute(context, host)) }
        return route.daAddress === '' ? null : inspectAccess(context, host, route, inRunbook)
      }),
    ),
  )
  const all = seen.filter((one) => one !== null)
  return { all, findings: [...failed, ...accessFindings(all)] }
}
