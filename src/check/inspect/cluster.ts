import { askDa } from '../../chain/da/answers.ts'
import { forcedDowntimes } from '../../chain/da/forced.ts'
import { findOversized } from '../../chain/da/oversized.ts'
import { takesLogin } from '../../chain/da/polling.ts'
import { spendingAfter, withSpending } from '../../chain/da/spending.ts'
import { isIn } from '../../cluster/members.ts'
import { defaultP2pPort, type NodeConfig } from '../../evnode/config/config.ts'
import { tryGuardOnDa } from '../../host/guard/guard-status.ts'
import { compareStartFiles } from '../../host/guard/lost-start-files.ts'
import { configOn } from '../../host/systemd/started-node.ts'
import { orNull, runOk } from '../../step-kit/run-command.ts'
import type { Host, NodesContext, StepContext } from '../../step-kit/step.ts'
import { portFindings } from '../../traffic/member-ports.ts'
import { trafficFindings } from '../../traffic/route-findings.ts'
import { routeFindings } from '../../traffic/talkers/route.ts'
import { paceWindowMs } from '../block-pace.ts'
import { ifKnown, known, type Measured, measure, NotChecked } from '../measured.ts'
import { closedRaftLinks, p2pLinkFindings } from '../preflight/links.ts'
import { findUnmounted, readUnmounted } from '../preflight/mounts.ts'
import { dialled, roundTrips } from '../preflight/round-trips.ts'
import { rosterOf } from '../roster.ts'
import type { ChainPace, ChainSnapshot, LastCheck, OnDa, Outcomes, Snapshot, Standing } from '../snapshot.ts'
import { compareChains, contradictedBy, readDaHeaders, type Store } from './chains.ts'
import { clientFindings } from './clients.ts'
import { inspectDaHeights, inspectDaStart } from './da.ts'
import { withLimit } from './da-limits.ts'
import { formerPeerFindings } from './former-peers.ts'
import { raftMembersOf } from './membership.ts'
import { inspectOutcomes, isBad } from './outcomes.ts'
import { inspectPlaces } from './places.ts'
import { inspectSettings } from './settings.ts'
import { inspectStanding, notAsked, paceOf, usualPace } from './standing.ts'
import { updateFindings } from './updates.ts'

export const firstCheck: LastCheck = { height: 0, differences: [], daHeight: 0, contradicted: [] }

/** In place of the last check: the caller needs no comparison of blocks. */
export const uncompared = { unknown: 'no blocks were compared', isWaived: true } as const

/** Takes the snapshot of a cluster. Reads only. `reached`: the nodes that evha is logged in to. */
export async function inspectCluster(
  context: StepContext,
  reached: readonly Host[],
  last: LastCheck | typeof uncompared = firstCheck,
): Promise<Snapshot> {
  const startedMs = context.now()
  const onReached = <T>(inspect: (host: Host) => Promise<Measured<T>>) =>
    Promise.all(context.nodes.map(async (host) => (reached.includes(host) ? inspect(host) : notAsked)))
  const reading = onReached((host) => inspectSettings(context, host))
  const [standing, [settings, clocksMs], trips, route] = await Promise.all([
    inspectStanding(
      context,
      paceAmong(context, reached).then((pace) => pace ?? usualPace),
    ),
    reading.then((all) => [all, context.now() - startedMs] as const),
    measure('the round trips cannot be measured', async () => {
      const links = await roundTrips(context, reached.map(dialled))
      if (links === null)
        throw new NotChecked({ unknown: 'a round trip between two members cannot be measured' })
      return links
    }),
    measure('the proxies cannot be inspected', () => trafficFindings({ ...context, nodes: reached }, true)),
  ])
  const of = <T>(all: readonly T[], host: Host) => all[context.nodes.indexOf(host)] as T
  const roster = rosterOf(standing)
  const voting = context.nodes.filter((host) => of(roster.seats, host).is === 'in')
  const readable = reached.flatMap((host) => {
    const own = ifKnown(of(settings, host))
    return own === undefined ? [] : [{ ...own, host: { ...host, spec: own.spec } }]
  })
  const configOf = (host: Host) => known(of(settings, host)).config
  const asking = onReached((host) =>
    measure('its DA node cannot be queried', async () => {
      const route = configOf(host)
      const [answers, takes] = await Promise.all([
        askDa(context, host, route),
        takesLogin(context, host, route),
      ])
      return { ...answers, takesLogin: takes }
    }),
  )
  const daMembers = asking.then((answers) =>
    voting.flatMap((host) => {
      const config = ifKnown(of(settings, host))?.config
      return config === undefined
        ? []
        : [{ host, config, reachesDa: ifKnown(of(answers, host))?.head.kind === 'ok' }]
    }),
  )
  const heightsOnDa = measure('the heights on DA cannot be read', async () =>
    inspectDaHeights(context, await daMembers),
  )
  const here = { ...context, nodes: reached }
  const [
    da,
    compared,
    daHeights,
    daStart,
    guardOnDa,
    raftMembers,
    unmounted,
    startFiles,
    places,
    closedLinks,
    proposer,
    forced,
    clients,
    ports,
    users,
    updates,
    outcomes,
    oversized,
  ] = await Promise.all([
    Promise.all([asking, heightsOnDa]).then(([answers, heights]) =>
      onReached((host) =>
        withLimit(
          context,
          host,
          of(settings, host),
          of(answers, host),
          heights,
          'unknown' in last ? firstCheck : last,
        ),
      ),
    ),
    daMembers.then((all) =>
      'unknown' in last
        ? { chains: last, onDa: last }
        : compareWithDa(
            context,
            storesIn(context, standing),
            all.find(({ reachesDa }) => reachesDa),
            last,
          ),
    ),
    heightsOnDa,
    onReached((host) => measure('its DA start height cannot be read', () => inspectDaStart(context, host))),
    onReached((host) =>
      measure("its guard's access to DA cannot be tested", async () =>
        voting.includes(host) ? tryGuardOnDa(context, host) : '',
      ),
    ),
    onReached((host) =>
      measure('its Raft state cannot be read', () =>
        raftMembersOf(context, host, known(of(standing.nodes, host).status).unit),
      ),
    ),
    onReached((host) =>
      measure('its mounts cannot be read', async () =>
        readUnmounted(await runOk(context, host, findUnmounted(host.spec))),
      ),
    ),
    onReached((host) => measure('its start files cannot be read', () => compareStartFiles(context, host))),
    onReached((host) =>
      measure('a trial write in its directories has no result', () =>
        inspectPlaces(context, host, voting[0] ?? host, known(of(settings, host)).execution),
      ),
    ),
    measure('the Raft ports cannot be tested', () => closedRaftLinks(context, reached)),
    measure('the proposer cannot be read', () => proposerOf(context, voting)),
    measure('forced inclusion cannot be inspected', async () =>
      voting[0] === undefined ? [] : forcedDowntimes(context, voting, configOf(voting[0])),
    ),
    measure('the execution clients cannot be inspected', () => clientFindings(here, readable, roster)),
    // A member that is out has a finding that comes first.
    measure("the members' ports cannot be inspected", async () =>
      voting.length < context.nodes.length
        ? []
        : Promise.all([
            portFindings(context),
            p2pLinkFindings(context, voting, (host) => configOf(host).p2pPort ?? defaultP2pPort),
            formerPeerFindings(context, (host) => configOf(host).p2pPeers),
          ]).then((all) => all.flat()),
    ),
    measure("users' connections cannot be read", () =>
      routeFindings(
        here,
        readable.map(({ host, config, execution }) => ({ host, config, hasClient: execution !== undefined })),
      ),
    ),
    measure("the hosts' updates cannot be inspected", () =>
      updateFindings({ ...context, nodes: readable.map(({ host }) => host) }),
    ),
    inspectOutcomes(here, roster, standing.pace),
    roster.seats.some(({ log }) => log?.hasOversized) ? findOversized(context, reached) : null,
  ])
  const newest = await renewedIfOld(context, { standing, outcomes }, startedMs)
  const spending = spendingAfter(
    da.flatMap((one) => ifKnown(one) ?? []),
    'unknown' in last ? undefined : last.spending,
  )
  const measuredDa = da.map((one) => ('value' in one ? { value: withSpending(one.value, spending) } : one))
  return {
    ...(spending === undefined ? {} : { spending }),
    ...('unknown' in last || last.diskUse === undefined ? {} : { diskUse: last.diskUse }),
    ...newest.standing,
    ...compared,
    nodes: context.nodes.map((host) => ({
      ...of(newest.standing.nodes, host),
      settings: of(settings, host),
      raftMembers: of(raftMembers, host),
      unmounted: of(unmounted, host),
      ...filesIn(of(startFiles, host)),
      places: of(places, host),
      da: of(measuredDa, host),
      daStart: of(daStart, host),
      guardOnDa: of(guardOnDa, host),
    })),
    outcomes: newest.outcomes,
    ...(oversized === null ? {} : { oversized }),
    isAutoTiming: context.runbook.raft.timing === 'auto',
    clocksMs,
    closedLinks,
    roundTrips: trips,
    proposer,
    daHeights,
    forced,
    clients,
    route,
    ports,
    users,
    updates,
  }
}

/** Half of the minute in which a slow pace becomes a bad outcome. */
const outcomesOldMs = paceWindowMs / 2

/** Slow hosts can stretch an inspection over minutes. Good news from its beginning must not become the verdict at its end. */
async function renewedIfOld(
  context: StepContext,
  first: { readonly standing: Standing; readonly outcomes: Outcomes },
  startedMs: number,
): Promise<typeof first> {
  const { produces, voting, seats } = rosterOf(first.standing)
  const wasGood = produces === true && voting.length === seats.length && !isBad(first.outcomes)
  if (!wasGood || context.now() - startedMs < outcomesOldMs) return first
  const standing = await inspectStanding(context, first.standing.pace)
  return { standing, outcomes: await inspectOutcomes(context, rosterOf(standing), standing.pace) }
}

/** The part of the snapshot that a gate judges. The run has compared the blocks below `from` itself. */
export async function inspectChain(
  context: NodesContext,
  pace: ChainPace,
  from: number,
): Promise<ChainSnapshot> {
  const standing = await inspectStanding(context, pace)
  const chains = await measure(notCompared, async () => {
    const { hashes: _, ...compared } = await compareChains(context, storesIn(context, standing), { from })
    return compared
  })
  return { ...standing, chains }
}

const notCompared = "the members' blocks cannot be compared"

/** Compares the nodes with one another, and with DA as `through` reaches it. */
export async function compareWithDa(
  context: StepContext,
  stores: readonly Store[],
  through: { readonly host: Host; readonly config: NodeConfig } | undefined,
  given = firstCheck,
): Promise<Pick<Snapshot, 'chains' | 'onDa'>> {
  // A chain that is lower than at the last check is another one, or was rolled back.
  const last = stores.some(({ height }) => height >= given.height) ? given : firstCheck
  const read = await measure('DA cannot be read', async () => {
    if (through === undefined)
      throw new NotChecked({
        unknown:
          stores.length === 0 ? 'no member answers with its blocks' : 'no member that votes reaches DA',
      })
    return readDaHeaders(context, through.host, through.config, last.daHeight)
  })
  const headers = ifKnown(read)?.headers ?? []
  const from = headers.reduce((low, { header }) => Math.min(low, header.height), last.height + 1)
  const compared = await measure(notCompared, () =>
    compareChains(context, stores, { from, also: last.differences }),
  )
  if (!('value' in compared)) return { chains: compared, onDa: compared }
  const { hashes, ...chains } = compared.value
  if (!('value' in read)) return { chains: { value: chains }, onDa: read }
  const contradicted = contradictedBy(headers, hashes).filter((height) => !last.contradicted.includes(height))
  const { headers: _, ...seen } = read.value
  const onDa: OnDa = { ...seen, contradicted, earlier: last.contradicted }
  return { chains: { value: chains }, onDa: { value: onDa } }
}

/** A member that is out has a finding already, and may not answer again. */
const storesIn = ({ nodes }: NodesContext, standing: Standing): Store[] =>
  rosterOf(standing).seats.flatMap(({ is, status, height }, k) => {
    const host = nodes[k]
    const hasAnsweredTwice = 'value' in (standing.nodes[k]?.later ?? notAsked)
    const answers =
      status !== undefined && isIn(status) && hasAnsweredTwice && !['restarts', 'refuses'].includes(is)
    return host !== undefined && height !== null && answers ? [{ host, height }] : []
  })

/** null when no host's settings can be read. */
export async function paceAmong(context: NodesContext, hosts: readonly Host[]): Promise<ChainPace | null> {
  for (const host of hosts) {
    const config = await orNull(context, () => configOn(context, host))
    if (config !== null) return paceOf({ blockTimeMs: config.blockTimeMs, isLazy: config.lazyMode })
  }
  return null
}

async function proposerOf(context: NodesContext, voting: readonly Host[]): Promise<string> {
  const states = await Promise.all(voting.map((host) => context.rpc(host).state()))
  const [newest] = states
    .flatMap((state) => (state.kind === 'ok' ? [state.value] : []))
    .sort((a, b) => b.lastBlockHeight - a.lastBlockHeight)
  if (newest === undefined) throw new NotChecked({ unknown: 'no member reports the proposer' })
  return newest.nextProposerAddress
}

const filesIn = (files: Measured<Awaited<ReturnType<typeof compareStartFiles>>>) =>
  'value' in files
    ? { lostFiles: { value: files.value.lost }, changedFiles: files.value.changed }
    : { lostFiles: files }
