import { advice, evha, ifSo } from '../../base/advice.ts'
import { type Departure, departures } from '../../evnode/config/agreement.ts'
import { changedTogether } from '../../evnode/config/may-differ.ts'
import { shownValue } from '../../evnode/config/text.ts'
import { chainRecord, refusedBy } from '../../evnode/on-host/namespace-record.ts'
import { installMemberFence, recordPath, writeRecord } from '../../host/fence/member-fence.ts'
import { configPath } from '../../host/systemd/unit-files.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { blocks, chooseCure, type Finding, warns, whereIdle } from '../../step-kit/finding.ts'
import { ifKnown } from '../measured.ts'
import type { Roster } from '../roster.ts'
import type { Snapshot } from '../snapshot.ts'
import { ofCluster } from './rule.ts'

/** A member whose settings are unknown, or are not a member's, has its own finding. */
const membersIn = ({ nodes }: Snapshot) =>
  nodes
    .flatMap(({ settings }) => ifKnown(settings) ?? [])
    .filter(({ damage }) => damage !== 'raft')
    .map(({ spec, config, namespaces, recorded, fence }) => ({
      spec,
      name: spec.name,
      agreed: config.agreed,
      running: namespaces,
      // A migration installs the fence some time after the start.
      recorded: fence === 'notYet' ? undefined : recorded,
    }))

/** The namespaces for which fences refuse a start. A record that the running majority contradicts has its own finding. */
function refusalsIn(snapshot: Snapshot, { quorum }: Roster): Departure[] {
  const members = membersIn(snapshot)
  const chain = chainRecord(members, quorum)
  return members.flatMap(({ recorded = '', ...one }) =>
    refusedBy({ ...one, recorded: recorded && (chain ?? recorded) }),
  )
}

/** The members that do not run, and that cannot start because they have other namespaces than their record. */
export const fencedOut = (snapshot: Snapshot): string[] =>
  membersIn(snapshot)
    .filter(
      ({ recorded = '', ...one }) => one.running === undefined && refusedBy({ ...one, recorded }).length > 0,
    )
    .map(({ name }) => name)

export function departuresIn(snapshot: Snapshot, roster: Roster): Departure[] {
  const members = membersIn(snapshot)
  const refusals = refusalsIn(snapshot, roster)
  // Most files may be wrong while no member runs, so a record counts more than they do.
  const hasRecord = (name: string) => members.some((one) => one.name === name && one.recorded)
  const isJudged = ({ name, key, by }: Departure) =>
    refusals.some((one) => one.key === key && (one.name === name || (by === 'files' && hasRecord(name))))
  return [...refusals, ...departures(members, roster.leader).filter((one) => !isJudged(one))]
}

export const namespacesRecorded = ofCluster(
  "the record of the chain's namespaces",
  'onlyWarns',
  (snapshot, { quorum }) => {
    const members = membersIn(snapshot)
    const chain = chainRecord(members, quorum)
    return members.flatMap(({ spec, recorded }) =>
      chain === null || recorded === undefined || recorded === chain ? [] : unrecorded(spec, recorded, chain),
    )
  },
)

const unrecorded = (spec: NodeSpec, recorded: string, chain: string): Finding => ({
  ...(recorded === '' ? warns : blocks)('fence-missing', spec.name, {
    what:
      recorded === ''
        ? "its fence has no record of the chain's DA namespaces"
        : 'its fence has a record of other DA namespaces than most members run with',
    why:
      recorded === ''
        ? 'after a wrong edit it would start with another namespace, and as the leader it would stop finality'
        : "it cannot start with the chain's namespaces",
    cure: evha('check', { fix: true }),
    evidence: `${recordPath(spec)} is missing or differs`,
  }),
  // The fence of an earlier release reads no record.
  fix: {
    commands: [installMemberFence(spec).argv, writeRecord(spec, chain).argv],
    undo: `rm ${recordPath(spec)}`,
  },
})

export const membersAgree = ofCluster(
  "whether the members' settings agree",
  'canBlock',
  (snapshot, roster) => {
    const all = departuresIn(snapshot, roster)
    return snapshot.nodes.flatMap(({ spec }) => {
      const own = all.filter(({ name }) => name === spec.name)
      return own.length === 0 ? [] : differs(spec, own, fencedOut(snapshot).includes(spec.name))
    })
  },
)

function differs(spec: NodeSpec, own: readonly Departure[], isOut: boolean): Finding {
  const keys = own.map(({ key }) => key).join(', ')
  const inFiles = own.filter(({ by }) => by === 'files')
  const restart = evha('restart', { node: spec.name })
  const wanted = inFiles.map(({ key, usual }) =>
    usual === null
      ? `${key} to the value with which the members were started`
      : `${key} to ${shownValue(key, usual)}`,
  )
  const edit = `on ${spec.name} set ${wanted.join(' and ')}, in ${configPath(spec)} or in the flag that overrides it`
  const finding = blocks('settings-differ', spec.name, {
    what: `${inFiles.length === 0 ? 'its process still runs' : 'it is configured'} with another ${keys} than the chain uses${isOut ? ', so its fence refuses its start' : ''}`,
    why: own.every(({ key }) => changedTogether.includes(key))
      ? "the chain's pace would change whenever this member leads"
      : 'as the leader it would not use DA as the other nodes do, and finality would stop',
    cure:
      inFiles.length === 0 ? restart : advice`${edit}. If it has started since that edit: ${ifSo(restart)}`,
    evidence:
      inFiles.length === 0
        ? 'GetNamespace of each member'
        : inFiles.map(({ key, value }) => `its ${key} is ${shownValue(key, value)}`).join(', '),
  })
  const ofIdle = whereIdle(`${edit}; then: systemctl daemon-reload; systemctl restart ${spec.unit}`, finding)
  return chooseCure(ofIdle, new Set(isOut && inFiles.length > 0 ? [spec.name] : []))
}
