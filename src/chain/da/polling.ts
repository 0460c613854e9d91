// Whether a member is to poll DA: it must gain by that, its build must be able to, and its DA node must accept the requests.
import { type Advice, advice, evha } from '../../base/advice.ts'
import { sizeInWords } from '../../base/byte-words.ts'
import { type Command, reads, script } from '../../base/command.ts'
import {
  addressFor,
  fallsBack,
  hasOwnLogin,
  isPolled,
  plainAddress,
  polledAddress,
  pollingLogsKey,
  pollUser,
  subscribed,
} from '../../evnode/config/da-polling.ts'
import type { DaRoute } from '../../evnode/config/da-route.ts'
import { effectiveConfig, type StartedNode } from '../../evnode/config/effective.ts'
import { requestBytesMax } from '../../evnode/da.ts'
import { unitForDaAddress } from '../../evnode/unit/da-address.ts'
import { type Build, canPoll, needsPolling, pollsSince, upgradeCure } from '../../evnode/version.ts'
import { type NodeFiles, withVariables } from '../../host/systemd/started-node.ts'
import { unitPath } from '../../host/systemd/unit-files.ts'
import { type Finding, warns } from '../../step-kit/finding.ts'
import { runOk } from '../../step-kit/run-command.ts'
import type { CommonContext, Host } from '../../step-kit/step.ts'
import { webSocketTo } from './distance.ts'
import { daHostPort } from './outlook.ts'
import { type Limit, limitOf, pollsBehind } from './request-limit.ts'
import { type DaContext, daBy, ownRoute } from './route.ts'

/** A DA node that is down must not hold up a restart for the node's whole minute. */
const answerMaxMs = 15_000

/**
 * Whether DA answers a node that has a user name in its address; null when DA does not answer at all. A node without a
 * token sends that name as Basic auth, which an endpoint may refuse.
 */
export async function takesLogin(context: DaContext, host: Host, route: DaRoute): Promise<boolean | null> {
  const [polled, plain] = [polledAddress(route.daAddress), plainAddress(route.daAddress)]
  if (!isPolled(polled)) return null
  // The requests are then the same as the node's requests without evha's name.
  if (isPolled(plain) || route.daAuthToken !== undefined) return true
  const daTimeoutMs = Math.min(route.daTimeoutMs, answerMaxMs)
  const ask = async (daAddress: string) =>
    (await daBy(context, host, { ...route, daAddress, daTimeoutMs }).tip()).kind
  const withLogin = await ask(polled)
  if (withLogin === 'ok') return true
  return withLogin !== 'timeout' && (await ask(plain)) === 'ok' ? false : null
}

export interface Polling {
  readonly polls: boolean
  /** Why a member that should poll does not, and what the way to DA refuses. */
  readonly findings: readonly Finding[]
}

/** How a member with this build and route is to follow DA. While its DA node is silent, it goes on as `present` says. */
export async function choosePolling(
  context: DaContext,
  host: Host,
  route: DaRoute,
  build: Build,
  present = isPolled(route.daAddress),
): Promise<Polling> {
  const chosen = await tryPolling(context, host, route, build, present)
  const findings = chosen.findings.filter(({ id }) => id !== 'da-subscribed' || needsPolling(build))
  return { ...chosen, findings }
}

async function tryPolling(
  context: DaContext,
  host: Host,
  route: DaRoute,
  build: Build,
  present: boolean,
): Promise<Polling> {
  const { name } = host.spec
  if (!canPoll(build)) return { polls: false, findings: [] }
  const logsKey = pollingLogsKey(route.daAddress)
  if (logsKey || !(needsPolling(build) || hasOwnLogin(route.daAddress))) {
    const brief = { ...route, daTimeoutMs: Math.min(route.daTimeoutMs, answerMaxMs) }
    const webSocket = await webSocketTo(context, host, brief, present)
    // Without a WebSocket the node posts its submissions anyway, so their size must be tried.
    if (logsKey && webSocket !== 'refused') return { polls: false, findings: [keyInAddress(name)] }
    if (webSocket === 'near' || webSocket === 'unknown')
      return { polls: present && webSocket === 'unknown', findings: [] }
  }
  const takes = logsKey || (await takesLogin(context, host, route))
  if (takes === null) return { polls: present, findings: [] }
  if (!takes) return { polls: false, findings: [loginRefused(name, route)] }
  // No submission takes this way, so its limit does not matter.
  if ('txSigner' in route) return { polls: !logsKey, findings: [] }
  const limit = await limitOf(context, host, { ...route, daAddress: addressFor(route.daAddress, !logsKey) })
  const polls = !logsKey && pollsBehind(limit, present)
  return { polls, findings: limitFindings(name, addressFor(route.daAddress, polls), limit) }
}

/** A node that is refused a WebSocket polls by itself, and then logs its whole address (node.md: Polling DA). */
export const wouldLogKey = async (context: DaContext, host: Host, route: DaRoute): Promise<boolean> =>
  pollingLogsKey(route.daAddress) &&
  (await daBy(context, host, { ...route, daTimeoutMs: answerMaxMs }).takesOverWebSocket(0)) !== true

/** The same choice, with its findings told to the operator. */
export async function shouldPoll(...given: Parameters<typeof choosePolling>): Promise<boolean> {
  const [context] = given
  const { polls, findings } = await choosePolling(...given)
  for (const { host, what } of findings) context.tell(`${host}: ${what}`)
  return polls
}

/** The route that a future member gets from the sequencer, from the runbook, and from its own environment files. */
export async function inheritedRoute(
  context: CommonContext,
  host: Host,
  source: Host,
  live: StartedNode,
): Promise<ReturnType<typeof effectiveConfig>> {
  const on = (one: Host) => (command: Command) => runOk(context, one, command)
  const unit = host === source ? live.unit : await withVariables(on(host), live.unit, '', on(source))
  return { ...effectiveConfig({ ...live, unit }), ...(await ownRoute(context, host)) }
}

/** The member's unit for this address; null when a flag overrides the address in a file that evha does not edit. */
export function unitTaking(
  { spec }: Host,
  { unit, unitText, unitState }: NodeFiles,
  address: string,
): string | null {
  const text = unitForDaAddress(unit, unitText, address)
  return text === unitText || unitState.fragmentPath === unitPath(spec) ? text : null
}

/** How a process follows DA, by its own log; null when the log no longer has its start, or is too quiet. */
export type DaFollowing = 'polls' | 'subscribes' | null

/** A member follows only at the beginning of a process, because it exits when it loses the lead. */
const startLines = 2_000

export async function followingOf(
  context: CommonContext,
  host: Host,
  invocation: string,
): Promise<DaFollowing> {
  if (invocation === '') return null
  const read = script(
    '. journal.sh\njournal --no-pager --quiet -o cat "_SYSTEMD_INVOCATION_ID=$1" | head -n "$2" | grep -e "$3" -e "$4" || :',
    invocation,
    String(startLines),
    fallsBack,
    subscribed,
  )
  // The node's line has the address, and that may have a key.
  const said = await runOk(context, host, reads('read how the node follows DA', read, { sensitive: true }))
  if (said.includes(subscribed)) return 'subscribes'
  return said.includes(fallsBack) ? 'polls' : null
}

export const subscribes = (name: string, because: string, cure: Advice, seen: string): Finding =>
  warns('da-subscribed', name, {
    what: `it does not poll DA, because ${because}`,
    why: 'a follower that subscribes to DA loses blocks that arrive in two parts; finality then stalls on it until its guard restarts it',
    cure,
    evidence: seen,
  })

export const buildCannotPoll = (name: string, cure: Advice = upgradeCure): Finding =>
  subscribes(
    name,
    `its build is not known to be ev-node ${pollsSince} or later`,
    cure,
    'its `version` and `start --help`',
  )

export const keyInAddress = (name: string, cure: Advice = upgradeCure): Finding =>
  subscribes(
    name,
    'it would then log the key in its DA address at each start',
    advice`${cure}, which needs no polling; or put the key into a token, if the provider takes one`,
    'da.address has a path or a query',
  )

export const loginRefused = (name: string, route: Pick<DaRoute, 'daAddress'>): Finding =>
  subscribes(
    name,
    `DA on ${daHostPort(route)} refuses the user name that would make it poll`,
    'give the member a token of that DA node, with `da.tokenFile` in the runbook; or let that endpoint ignore Basic auth, or refuse WebSockets',
    `header.LocalHead, called from that host with and without ${pollUser} in the address`,
  )

/** What a limit of POSTs means for a member with this address. `restart` is the command that changes the address now. */
export function limitFindings(
  name: string,
  daAddress: string,
  limit: Limit | undefined,
  restart = evha('restart'),
): Finding[] {
  if (!limit || limit === 'none') return []
  const takes = `DA on ${daHostPort({ daAddress })} ${limit.says}`
  const raise = 'let the way to that DA node take requests of 16 MiB; in nginx: client_max_body_size 16m'
  const seen = 'header.LocalHead, padded with spaces and called from that host'
  if (limit.webSocket && !isPolled(daAddress))
    return [subscribes(name, `${takes}; it submits over a WebSocket`, `${raise}. Then check again`, seen)]
  return [
    warns('da-request-limit', name, {
      what: limit.webSocket
        ? `it submits by POST instead of a WebSocket, and ${takes}`
        : `${takes}, and no WebSocket gets around that`,
      why: `the node submits up to ${sizeInWords(requestBytesMax)} at once; one submission that does not pass stops finality`,
      cure: limit.webSocket ? restart : raise,
      evidence: seen,
    }),
  ]
}
