// The runbook of a cluster that runs already. Every value is read on its member, because evha chose none of them.

import { posix } from 'node:path'
import { reads, script } from '../../base/command.ts'
import { advisedFailureOf, blocked, EvhaError, usage } from '../../base/errors.ts'
import { splitHostPort } from '../../base/host-port.ts'
import { defaultP2pPort, defaultRaftDir } from '../../evnode/config/config.ts'
import { hostPort } from '../../runbook/address.ts'
import { memberAddress } from '../../runbook/words.ts'
import type { DraftNode, RunbookDraft } from '../../runbook/write.ts'
import type { LoadedUnit } from '../../steps/init/inspect.ts'
import { draftAround, type InitOptions } from './init-draft.ts'
import { addressBehind, heard, type NamedHost } from './init-hosts.ts'
import { type ChooseUnit, type FoundSource, InContainer, inspectSource } from './init-source.ts'

export interface FoundMember {
  /** Its name is the node's id, and its address the one of Raft. */
  readonly at: NamedHost
  readonly found: FoundSource
  readonly address: string
  readonly raftPort: number
  /** Absolute. */
  readonly raftDir: string
}

/** The source first. */
export type FoundMembers = readonly [FoundMember, ...FoundMember[]]

/** Reads only. Throws EvhaError unless the hosts are exactly the members of the source's cluster. */
export async function inspectMembers(
  source: NamedHost,
  first: FoundSource,
  peers: readonly NamedHost[],
  choose: ChooseUnit,
): Promise<FoundMembers> {
  // Any id may be `node-2`, so messages name a host by its login until its id is known.
  const byLogin = (at: NamedHost) => ({ ...at, name: at.written.host })
  const likeSource = async (units: readonly LoadedUnit[]) =>
    units.find(({ name, active }) => name === first.unit.name && active === 'active')?.name ?? choose(units)
  return Promise.all([
    memberOf(byLogin(source), first, first),
    ...peers.map(byLogin).map(async (at) => {
      const found = await inspectSource(at, undefined, likeSource).catch((thrown: unknown) => {
        // `init` attaches the container of the source only.
        throw thrown instanceof InContainer ? new EvhaError(advisedFailureOf(thrown)) : thrown
      })
      return memberOf(at, found, first)
    }),
  ])
}

async function memberOf(at: NamedHost, found: FoundSource, first: FoundSource): Promise<FoundMember> {
  const { raft } = found.config
  const listed = first.config.raft
  const notOfIt = (why: string) =>
    usage(
      `${at.name} is not a member of the cluster of ${listed.nodeId}: ${why}`,
      `give --peer for the hosts of ${listed.peers.join(', ')}`,
    )
  if (found.chain !== first.chain) throw notOfIt(`its chain is ${found.chain}, not ${first.chain}`)
  if (!raft.enable) throw notOfIt(`${found.unit.name} starts its node without Raft`)
  if (raft.nodeId !== listed.nodeId && !listed.peers.map(idOf).includes(raft.nodeId))
    throw notOfIt(`raft.peers of ${listed.nodeId} does not name its id, ${raft.nodeId}`)
  const { host, port } = splitHostPort(raft.address) ?? {}
  if (!host)
    throw blocked(
      `${at.name}: its Raft address is ${JSON.stringify(raft.address)}, which is not host:port`,
      'write the address that the other members have for it in raft.peers',
    )
  const address = memberAddress.safeParse(host).success ? host : await addressBehind(at, host)
  return {
    at: { ...at, name: raft.nodeId, address: { ip: address, from: 'its Raft address' } },
    found,
    address,
    raftPort: Number(port),
    raftDir: await raftDirOf(at, found),
  }
}

const idOf = (entry: string) => entry.split('@')[0] ?? ''

async function raftDirOf(at: NamedHost, { config, unit, workingDirectory }: FoundSource): Promise<string> {
  const { dir } = config.raft
  if (dir !== '' && (dir.startsWith('/') || workingDirectory !== '~'))
    return posix.resolve(workingDirectory, dir)
  const user = unit.user || 'root'
  const entry = await heard(at, reads(`find the home of ${user}`, script('getent passwd "$1"', user)))
  return posix.resolve('/', entry.split(':')[5] ?? '', dir || defaultRaftDir)
}

/** Throws EvhaError 'usage': with a member left out, evha would count a wrong quorum. */
export function refuseMissing(members: FoundMembers): void {
  const ids = members.map(({ at }) => at.name)
  const listed = new Set(members.flatMap(({ found }) => found.config.raft.peers))
  const missing = [...listed].filter((entry) => !ids.includes(idOf(entry)))
  if (missing.length > 0)
    throw usage(
      `the cluster has members whose hosts are not given: ${missing.join(', ')}`,
      'add --peer SSH for each of them',
    )
}

/** Throws EvhaError when one runbook cannot describe these members. */
export function clusterDraft(
  options: InitOptions,
  members: FoundMembers,
  rttMaxMs: number | null,
): RunbookDraft {
  const [first] = members
  const nodes = members.map((one) => memberNode(one, first))
  // The members are P2P peers too, and no full nodes.
  const isMember = (peer: string) =>
    members.some(({ address, found }) => peer.includes(`/${address}/tcp/${layoutOf(found).p2pPort}/`))
  const found = { ...first.found, p2pPeers: first.found.p2pPeers.filter((peer) => !isMember(peer)) }
  return {
    ...draftAround({ options, source: first.at, found, rttMaxMs }, nodes, true),
    raftPort: first.raftPort,
    cluster: { raftDir: commonRaftDir(members) },
  }
}

function memberNode(member: FoundMember, first: FoundMember): DraftNode {
  const { at, found, address, raftPort } = member
  const [own, usual] = [layoutOf(found), layoutOf(first.found)]
  const differing = Object.entries(own).filter(
    ([key, value]) => value !== '' && value !== usual[key as keyof typeof usual],
  )
  return {
    name: at.name,
    ssh: at.written,
    address,
    note: `${found.host.hostname}; name and address: as in its Raft settings`,
    ...Object.fromEntries(differing),
    ...(raftPort === first.raftPort ? {} : { raftPort }),
    paths: found.paths,
  }
}

const layoutOf = ({ command, home, unit, db, passphraseFile, config }: FoundSource) => ({
  binary: command.binary,
  home,
  unit: unit.name,
  user: unit.user || 'root',
  db: db ?? '',
  passphraseFile,
  rpc: hostPort(config.rpc.host, config.rpc.port),
  p2pPort: config.p2pPort ?? defaultP2pPort,
})

/** A runbook has one `raft.dir`: the same place in each home, or the same path. */
function commonRaftDir(members: FoundMembers): string {
  const [first] = members
  const inHome = ({ found, raftDir }: FoundMember) => posix.relative(found.home, raftDir)
  if (!inHome(first).startsWith('..') && members.every((one) => inHome(one) === inHome(first)))
    return inHome(first)
  if (members.every(({ raftDir }) => raftDir === first.raftDir)) return first.raftDir
  throw blocked(
    `a runbook has one raft.dir, but the members have these: ${members.map(({ at, raftDir }) => `${raftDir} on ${at.name}`).join(', ')}`,
    'on one member after the other: stop its node, move its Raft directory to the common place, write that path into its Raft settings, start the node',
  )
}

/** What the operator should know before `evha check`, as sentences. */
export const clusterWarnings = (members: FoundMembers): string[] =>
  members.flatMap(({ at, found, address, raftPort }) => [
    ...(found.head === null ? [`${at.name}: its RPC does not answer`] : []),
    ...(found.config.raft.address === hostPort(address, raftPort)
      ? []
      : [
          `${at.name}: Raft knows it as ${found.config.raft.address}, and the runbook by the address ${address}`,
        ]),
  ])
