import { advice, cited } from '../../base/advice.ts'
import { usage } from '../../base/errors.ts'
import { largestOf, roundTrips } from '../../check/preflight/round-trips.ts'
import type { PassphraseOf } from '../../remote/ssh/target.ts'
import { realClock } from '../../run/clock.ts'
import { defaults, runbookLimits } from '../../runbook/defaults.ts'
import { runbookFromText } from '../../runbook/load.ts'
import type { DraftRoute } from '../../runbook/write.ts'
import { type RunbookDraft, runbookText } from '../../runbook/write.ts'
import {
  findUnits,
  type InitHostInspection,
  inspectHostForInit,
  inspectNode,
  nodeUnits,
  pathOn,
  readHost,
  readNode,
} from '../../steps/init/inspect.ts'
import { walletPort } from '../../traffic/installed-route.ts'
import { assumptions, blockersIn, type FoundRow, foundRows } from './init-account.ts'
import {
  clusterDraft,
  clusterWarnings,
  type FoundMembers,
  inspectMembers,
  refuseMissing,
} from './init-cluster.ts'
import { type AskDa, withOwnDa } from './init-da.ts'
import { addressOf, draftOf, type FoundPeer, type InitFindings, type InitOptions } from './init-draft.ts'
import {
  heard,
  type Keys,
  logInToAll,
  type NamedHost,
  openNamed,
  parseTarget,
  pathsOn,
  withOwnAddress,
} from './init-hosts.ts'
import { type AskProxy, clusterRoute, newRoute, type RouteOptions } from './init-route.ts'
import { type ChooseUnit, type FoundSource, inspectSource } from './init-source.ts'

export interface InitResult {
  readonly chain: string
  /** The hosts are a cluster already, so there is nothing to migrate. */
  readonly isCluster: boolean
  /** The runbook's text, which the schema has accepted. */
  readonly text: string
  readonly found: readonly FoundRow[]
  /** Assumptions without evidence, as sentences. */
  readonly assumed: readonly string[]
  /** What `check` will refuse before a migration, as sentences. */
  readonly blockers: readonly string[]
  /** What is worth mending and blocks nothing, as sentences. */
  readonly warnings: readonly string[]
}

/** Inspects the live sequencer and its future peers, or the members of a cluster; changes nothing anywhere. Throws EvhaError with one sentence. */
export async function initRunbook(
  options: InitOptions,
  choose: ChooseUnit,
  ask?: PassphraseOf,
  askProxy: AskProxy = () => Promise.resolve(undefined),
  askDa: AskDa = () => Promise.resolve({}),
): Promise<InitResult> {
  refuseCount(options.peers.length)
  const keys: Keys = {
    ...(options.identityFile === undefined ? {} : { identityFile: options.identityFile }),
    ...(options.knownHostsFile === undefined ? {} : { knownHostsFile: options.knownHostsFile }),
  }
  // Parses all of them before evha connects to any.
  for (const typed of [options.source, ...options.peers]) parseTarget(typed, keys)
  const named = await Promise.all(
    [options.source, ...options.peers].map((typed, i) => openNamed(`node-${i + 1}`, typed, keys, ask)),
  )
  const [source, ...peers] = named
  if (source === undefined) throw new Error('there is a source')
  let declinesProxy = options.proxy === 'none'
  const routing: RouteOptions = {
    keys,
    ask: async (port, missing) => {
      const answer = options.proxy ?? (await askProxy(port, missing))
      declinesProxy = answer === 'none'
      return answer ?? 'none'
    },
    open: (name, typed) => openNamed(name, typed, keys, ask),
  }
  try {
    await logInToAll(named)
    const found = await inspectSource(source, options.unit, choose)
    if (found.config.raft.enable)
      return await ofCluster(options, await inspectMembers(source, found, peers, choose), routing)
    const placed = await Promise.all(named.map(withOwnAddress))
    const seen = await Promise.all(placed.slice(1).map((peer) => inspectPeer(peer, found)))
    refuseSameHost([{ at: source, host: found.host }, ...seen])
    const hosts = placed.map((host) => ({
      name: host.name,
      remote: host.remote,
      address: addressOf(host).ip,
      raftPort: options.raftPort ?? defaults.raft.port,
    }))
    const rttMaxMs = largestOf(await roundTrips(realClock, hosts))
    const findings = { options, source: placed[0] ?? source, found, peers: seen, rttMaxMs }
    const { draft, warnings } = await withOwnDa(findings, draftOf(findings), askDa)
    const routed = withRoute(draft, await newRoute(portIn(draft), named, routing))
    return written(findings, declinesProxy ? { ...routed, declinesProxy } : routed, warnings)
  } finally {
    await Promise.all(named.map(({ remote }) => remote.close()))
  }
}

const portIn = ({ traffic }: RunbookDraft) => ('port' in traffic ? traffic.port : walletPort)

const withRoute = (draft: RunbookDraft, route: DraftRoute | undefined) =>
  route === undefined ? draft : { ...draft, route }

function refuseCount(peers: number): void {
  const nodes = 1 + peers
  if (runbookLimits.nodeCounts.some((count) => count === nodes)) return
  throw usage(
    peers === 0
      ? 'no peer is given: a cluster of 3 needs two peers, a cluster of 5 needs four'
      : `the sequencer and ${peers} ${peers === 1 ? 'peer' : 'peers'} make ${nodes} nodes; a cluster has 3, 5 or 7, and an even number survives no more failures than one node fewer`,
    'repeat --peer SSH for 2, 4 or 6 hosts',
  )
}

async function inspectPeer(at: NamedHost, source: FoundSource): Promise<FoundPeer> {
  const host = readHost(await heard(at, inspectHostForInit()))
  const on = (path: string) => pathOn(path, source.host, host)
  const binary = on(source.command.binary)
  const node = readNode(
    await heard(
      at,
      inspectNode({ home: on(source.home), binary, passphraseFile: on(source.passphraseFile) }),
    ),
  )
  return {
    at,
    host,
    paths: await pathsOn(
      at,
      source.unit.name,
      source.isShared || nodeUnits(await heard(at, findUnits())).length > 0,
      host.root,
    ),
    binary,
    binarySha256: node.binarySha256,
    passphraseThere: node.passphraseThere,
    dataThere: node.databases.length > 0,
  }
}

function refuseSameHost(all: readonly { readonly at: NamedHost; readonly host: InitHostInspection }[]): void {
  const seen = new Map<string, string>()
  for (const { at, host } of all) {
    const key = `${host.bootId} ${host.root}`
    const other = seen.get(key)
    if (other !== undefined)
      throw usage(
        `${at.name} is the same host as ${other}: ${host.hostname}, boot id ${host.bootId}`,
        advice`name another host; if nodes must share a host, fill in the runbook that ${cited('init', { example: true })} writes`,
      )
    seen.set(key, at.name)
  }
}

async function ofCluster(
  options: InitOptions,
  members: FoundMembers,
  routing: RouteOptions,
): Promise<InitResult> {
  refuseSameHost(members.map(({ at, found }) => ({ at: { ...at, name: at.typed }, host: found.host })))
  refuseMissing(members)
  const hosts = members.map(({ at: { name, remote }, address, raftPort }) => ({
    name,
    remote,
    address,
    raftPort,
  }))
  const rttMaxMs = largestOf(await roundTrips(realClock, hosts))
  const bare = clusterDraft(options, members, rttMaxMs)
  const { route, warnings } = await clusterRoute(members, portIn(bare), options.proxy, routing)
  const draft = withRoute(bare, route)
  const [{ at: source, found }] = members
  return {
    chain: draft.chain,
    isCluster: true,
    text: checkedText(draft),
    found: [
      ...foundRows({ options, source, found, rttMaxMs }, draft),
      ...members.map(
        ({ at, found: { config, unit }, raftDir }): FoundRow => [
          'member',
          `${at.name}@${config.raft.address}, Raft directory ${raftDir}`,
          `evnode.yaml and the flags of ${unit.name} on ${at.written.host}`,
        ],
      ),
    ],
    assumed: [],
    blockers: [],
    warnings: [...clusterWarnings(members), ...warnings],
  }
}

function checkedText(draft: RunbookDraft): string {
  const text = runbookText(draft)
  // The runbook must pass the same schema as one written by hand.
  runbookFromText(text, 'the new runbook')
  return text
}

function written(seen: InitFindings, draft: RunbookDraft, ofDa: readonly string[]): InitResult {
  return {
    chain: draft.chain,
    isCluster: false,
    text: checkedText(draft),
    found: foundRows(seen, draft),
    assumed: assumptions(seen, draft),
    blockers: blockersIn(seen),
    warnings: ofDa,
  }
}
