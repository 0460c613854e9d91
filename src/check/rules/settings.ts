import { type Advice, advice, cited, evha, ifSo } from '../../base/advice.ts'
import { duration } from '../../base/time-words.ts'
import type { DaAnswers } from '../../chain/da/answers.ts'
import {
  buildCannotPoll,
  keyInAddress,
  limitFindings,
  loginRefused,
  subscribes,
} from '../../chain/da/polling.ts'
import type { RaftConfig } from '../../evnode/config/config.ts'
import { isPolled, pollingLogsKey, pollUser } from '../../evnode/config/da-polling.ts'
import { losingThreshold, safeThreshold } from '../../evnode/config/database.ts'
import { durationText } from '../../evnode/config/go-duration.ts'
import {
  distantNodes,
  isTooShort,
  leastTiming,
  type MeasuredLink,
  skewMaxMs,
  timingFor,
} from '../../evnode/config/timing.ts'
import { canPoll, knownFaults, knownVersion, needsPolling, upgradeCure } from '../../evnode/version.ts'
import { provedDir } from '../../host/guard/proved-builds.ts'
import { blocks, everyNode, type Finding, notes, warns } from '../../step-kit/finding.ts'
import { ifKnown, known } from '../measured.ts'
import { newerFindings } from '../preflight/source-findings.ts'
import type { MemberSettings, Snapshot } from '../snapshot.ts'
import { ofCluster, type Rule } from './rule.ts'

/** Each block has two barriers and itself in the Raft log (node.md: Raft log). */
const entriesPerBlock = 3
/** A host that reboots and checks its disks may be away for this long. */
const logMinMs = 600_000

/** The settings of the members whose files have Raft on. A member with unknown settings is named by the rules of its own. */
const membersWithRaft = ({ nodes }: Snapshot): MemberSettings[] =>
  nodes.flatMap(({ settings }) => ifKnown(settings) ?? []).filter(({ damage }) => damage !== 'raft')

/** Settings that should be the same on all members, or fit the network between them. */
export const settingsRules: readonly Rule[] = [
  ofCluster('the clocks', 'canBlock', (snapshot) =>
    otherClocks(membersWithRaft(snapshot), snapshot.clocksMs),
  ),
  ofCluster("the members' settings", 'onlyWarns', (snapshot) => {
    const members = membersWithRaft(snapshot)
    return [
      ...otherPeers(members),
      ...otherBinaries(members),
      ...onceForAll(members, shortLog),
      ...onceForAll(members, oldRelease),
      ...onceForAll(members, ({ spec, binary }) => newerFindings(spec, binary)),
      ...onceForAll(members, (one) => unprovedBuild(one, members)),
    ]
  }),
  ofCluster("the members' database settings", 'canBlock', (snapshot) =>
    onceForAll(membersWithRaft(snapshot), losesBlocks),
  ),
  ofCluster('whether the members poll DA', 'onlyWarns', (snapshot) =>
    onceForAll(membersWithRaft(snapshot), (one) => {
      const node = snapshot.nodes.find(({ spec }) => spec.name === one.spec.name)
      // A DA node that cannot be asked has its own finding.
      return [...loggedKey(one), ...notPolling(one, node && ifKnown(node.da))]
    }),
  ),
  ofCluster("Raft's timeouts", 'onlyWarns', (snapshot) =>
    onceForAll(membersWithRaft(snapshot), (one) =>
      shortTimeouts(one, known(snapshot.roundTrips), snapshot.isAutoTiming),
    ),
  ),
]

function losesBlocks({ spec, config }: MemberSettings): Finding[] {
  const losing = losingThreshold(config)
  if (losing === null) return []
  return [
    blocks('node-setting', spec.name, {
      what: losing.problem,
      why: losing.why,
      cure: advice`${evha('restart', { config: safeThreshold })}; if a variable of the unit sets it, give that variable this value instead`,
      evidence: `evnode.yaml, and the flags and variables of ${spec.unit} above it`,
    }),
  ]
}

/** One finding when all members have the same. */
function onceForAll(
  members: readonly MemberSettings[],
  findingsOf: (member: MemberSettings) => readonly Finding[],
): Finding[] {
  const all = members.map(findingsOf)
  const same = new Set(all.map((findings) => JSON.stringify(findings.map((one) => ({ ...one, host: '' })))))
  const [first = []] = all
  if (members.length < 2 || same.size > 1) return all.flat()
  return first.map((one) => ({ ...one, host: everyNode }))
}

/** The voters by a node's own configuration, with itself. */
export const membersIn = ({ peers, nodeId, address }: RaftConfig): readonly string[] =>
  [...new Set([...peers, `${nodeId}@${address}`])].sort()

export const votersIn = (raft: RaftConfig) => membersIn(raft).join(', ')

function otherPeers(members: readonly MemberSettings[]): Finding[] {
  const [first, ...others] = members
  if (first === undefined) return []
  const voters = votersIn(first.config.raft)
  return others
    .filter(({ config }) => votersIn(config.raft) !== voters)
    .map(({ spec, config }) =>
      warns('peers-differ', spec.name, {
        what: `its evnode.yaml lists different members than the one on ${first.spec.name}`,
        why: 'a new Raft directory takes its members from this list; two different lists make two clusters',
        cure: 'write the same members into raft.peers of every node; this needs no restart',
        evidence: `${votersIn(config.raft)} here, ${voters} there`,
      }),
    )
}

function otherBinaries(members: readonly MemberSettings[]): Finding[] {
  const [first, ...others] = members
  if (first === undefined) return []
  const { sha256 } = first.binary
  return others
    .filter(({ binary }) => binary.sha256 !== sha256)
    .map(({ spec, binary }) =>
      warns('binary-differs', spec.name, {
        what: `it has a different binary than ${first.spec.name}`,
        why: 'members with different binaries may compute different blocks',
        cure: advice`${cited('restart', { binary: 'FILE' })} gives every node the same binary, one after the other`,
        evidence: `sha256 ${binary.sha256.slice(0, 12)}… here, ${sha256.slice(0, 12)}… there`,
      }),
    )
}

function oldRelease({ spec, binary }: MemberSettings): Finding[] {
  const found = knownFaults(binary)
  if (found === null) return []
  const cure = advice`${upgradeCure}; ${cited('restart', { binary: 'FILE' })} updates the members one after the other`
  const finding = warns('binary-old', spec.name, {
    what: found.problem,
    why: found.why,
    cure,
    evidence: `its \`version\`: ${binary.version.slice(0, 80)}`,
  })
  return [{ ...finding, about: ['release'] }]
}

/** Earlier releases of evha made such a member poll. */
function loggedKey({ spec, config: { daAddress } }: MemberSettings): Finding[] {
  if (!isPolled(daAddress) || !pollingLogsKey(daAddress)) return []
  return [
    warns('da-key-logged', spec.name, {
      what: `it logs the key in its DA address at each start, because that address has ${pollUser}`,
      why: 'anyone who reads its journal or your log collector can use that key',
      cure: advice`${evha('restart')} takes ${pollUser} out; then get a new key, because the logs keep this one`,
      evidence: 'da.address has a path or a query',
    }),
  ]
}

function notPolling(member: MemberSettings, da: DaAnswers | undefined): Finding[] {
  const { takesLogin = null, limit } = da ?? {}
  const { spec, config, binary, following, isDaAddressFixed } = member
  const found = (because: string, cure: Advice, seen: string) => [subscribes(spec.name, because, cure, seen)]
  const upgrade = advice`${cited('restart', { binary: 'FILE' })} with ev-node ${knownVersion}`
  if (!needsPolling(binary)) return []
  if (!canPoll(binary)) return [buildCannotPoll(spec.name, upgrade)]
  if (isPolled(config.daAddress))
    return following === 'subscribes'
      ? found(
          'its process has subscribed in spite of the user name in its DA address',
          advice`if you have changed the address since its start: ${ifSo(evha('restart'))}; if not, this build ignores the name: ${ifSo(upgrade)}`,
          'the log of its process has `starting follow loop`',
        )
      : []
  const barred = pollingLogsKey(config.daAddress)
    ? keyInAddress(spec.name, upgrade)
    : takesLogin === false && loginRefused(spec.name, config)
  // An endpoint that refuses WebSockets makes a node poll too.
  if (barred !== false) return following === 'polls' ? [] : [barred]
  if (takesLogin === null || limit === null) return []
  // No restart would make it poll.
  if (limit !== undefined && limit !== 'none')
    return limitFindings(spec.name, config.daAddress, limit).filter(({ id }) => id === 'da-subscribed')
  return found(
    'its DA address has no user name',
    isDaAddressFixed
      ? `in the flag that \`systemctl cat ${spec.unit}\` shows, write the address as http://${pollUser}HOST:PORT, then: systemctl daemon-reload; the member polls from its next start`
      : evha('restart'),
    'da.address in its evnode.yaml and its unit',
  )
}

function unprovedBuild(
  { spec, binary: { sha256 } }: MemberSettings,
  members: readonly MemberSettings[],
): Finding[] {
  // A trial needs a guard, and a missing one has its own finding.
  if (sha256 === '' || members.every(({ guard }) => guard.silentMs === null)) return []
  if (members.some(({ provedBuilds }) => provedBuilds.includes(sha256))) return []
  return [
    warns('build-unproved', spec.name, {
      what: 'evha has not yet tested that the guard can stop this build from signing',
      why: "the guard's packet filter depends on how the node uses Raft; if the filter fails, a leader with an outdated store can sign heights twice",
      cure: advice`${evha('restart')}; it tests the build on a throwaway cluster`,
      evidence: `no member has sha256 ${sha256.slice(0, 12)}… in ${provedDir(spec)}`,
    }),
  ]
}

/** The error is the duration of the looks. */
function otherClocks(members: readonly MemberSettings[], tookMs: number): Finding[] {
  const [first, ...others] = members.filter(({ upkeep }) => !Number.isNaN(upkeep.clockMs))
  if (first === undefined) return []
  return others.flatMap(({ spec, upkeep }) => {
    const offMs = upkeep.clockMs - first.upkeep.clockMs
    if (Math.abs(offMs) <= skewMaxMs + tookMs) return []
    return [
      blocks('clock-off', spec.name, {
        what: `its clock is ${duration(Math.abs(offMs))} ${offMs > 0 ? 'ahead of' : 'behind'} that of ${first.spec.name}`,
        why: 'a leader whose clock is behind makes no block, and followers refuse blocks from the future',
        cure: 'let NTP set the clock in small steps: timedatectl set-ntp true',
        evidence: '`date`, run on both hosts at once',
      }),
    ]
  })
}

function shortTimeouts(
  { spec, config }: MemberSettings,
  links: readonly MeasuredLink[],
  isAuto: boolean,
): Finding[] {
  if (links.length === 0) return []
  const rttMs = Math.max(...links.map((link) => link.rttMs))
  const { heartbeatMs, electionMs, leaseMs } = config.raft
  const { because, ...wanted } = timingFor(rttMs)
  const [heartbeat, election, lease, send] = [
    wanted.heartbeatMs,
    wanted.electionMs,
    wanted.leaseMs,
    wanted.sendMs,
  ].map(durationText)
  const cure = cited('restart', {
    config: [
      `raft.heartbeat_timeout=${heartbeat}`,
      `raft.election_timeout=${election}`,
      `raft.leader_lease_timeout=${lease}`,
      `raft.send_timeout=${send}`,
    ],
  })
  if (isTooShort(config.raft, rttMs)) {
    const far = distantNodes(links)
    return [
      warns('timeouts-too-short', spec.name, {
        what: `its Raft timeouts are too short for the network: heartbeat ${heartbeatMs} ms, election ${electionMs} ms, lease ${leaseMs} ms`,
        why: `leaders step down although nothing has failed, and an election may take minutes${far.length === 0 ? '' : `; ${far.join(' and ')} is far from the others`}`,
        cure,
        evidence: because,
      }),
    ]
  }
  if (!isAuto || leaseMs >= leastTiming.leaseMs) return []
  return [
    notes('lease-short', spec.name, {
      what: `Raft's leader lease is only ${leaseMs} ms`,
      why: 'a leader exits after a second without network, and loses the transactions that it has just accepted',
      cure,
      evidence: because,
    }),
  ]
}

/** How many blocks a member's Raft log holds. */
export const blocksInLog = ({ trailingLogs }: Pick<RaftConfig, 'trailingLogs'>) =>
  trailingLogs / entriesPerBlock

/** How long a member may be away and still get every block from the others' Raft logs. */
export const logReachMs = ({ config }: MemberSettings) => blocksInLog(config.raft) * config.blockTimeMs

function shortLog(member: MemberSettings): Finding[] {
  const { spec, config } = member
  const { trailingLogs } = config.raft
  const reachMs = logReachMs(member)
  if (reachMs >= logMinMs) return []
  const wanted = Math.ceil((logMinMs / config.blockTimeMs) * entriesPerBlock)
  return [
    warns('trailing-logs-few', spec.name, {
      what: `its Raft log holds only the last ${duration(reachMs)} of blocks`,
      why: 'a member that is down for longer cannot catch up from the log, and needs another source for the missing blocks',
      cure: advice`${cited('restart', { config: `raft.trailing_logs=${wanted}` })} keeps ${duration(logMinMs)}`,
      evidence: `raft.trailing_logs is ${trailingLogs}, with ${entriesPerBlock} entries a block of ${config.blockTimeMs} ms`,
    }),
  ]
}
