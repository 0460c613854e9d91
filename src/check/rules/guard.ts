import { type Advice, advice, evha, ifSo, onHost } from '../../base/advice.ts'
import type { Command } from '../../base/command.ts'
import { duration } from '../../base/time-words.ts'
import { keeperFile, writeDaStart } from '../../chain/da/start-height.ts'
import { installMemberFence } from '../../host/fence/member-fence.ts'
import { guardSilenceMaxMs, remediesMax } from '../../host/guard/guard-status.ts'
import { guardFiles, installGuard } from '../../host/guard/member-guard.ts'
import { writeErrors } from '../../host/places/places.ts'
import { restartUnit, startUnit } from '../../host/systemd/systemd.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import {
  blocks,
  chooseCure,
  everyNode,
  type Finding,
  type Fix,
  warns,
  whereIdle,
} from '../../step-kit/finding.ts'
import { ifKnown, known } from '../measured.ts'
import type { MemberSettings, Snapshot } from '../snapshot.ts'
import { ofCluster, ofEachNode, type Rule } from './rule.ts'

const withoutGuard =
  'this member cannot become a leader that signs. If it leads already, nothing restarts it when it hangs'

/** The evidence that a guard lacks, by its words in guard-compare.sh. */
const lacks: Readonly<Record<string, string>> = {
  'no-answer': 'curl gets no answer from its DA node',
  'not-synced': 'its DA node does not report that it is synced',
  'header-not-found': 'the answers of its DA node lack a header that the member has seen there',
  'no-openssl': "its host lacks OpenSSL 3, so the guard cannot verify the signatures of DA's blobs",
}
const cureOfLack: Readonly<Record<string, string>> = {
  'no-answer': "let curl reach da.address as root, with the node's certificates and proxy",
  'no-openssl': 'install OpenSSL 3 or later as `openssl`',
  'not-synced': 'let its DA node catch up with its network',
  'header-not-found':
    "give it a DA node of the chain's own network, and run a build of the node that evha has tested",
}
const lackInWords = (lack: string) => lacks[lack] ?? lack

export const guardRules: readonly Rule[] = [
  ofEachNode('its guard', 'canBlock', ({ settings }, { is }, _snapshot, { produces }) => {
    const own = known(settings)
    return [
      ...guardFindings(own),
      ...(unfitHost(own) ?? (is === 'in' ? [...stoppedGuard(own), ...frozenGuard(own)] : [])),
      ...leak(own, is === 'in'),
      ...spentBudget(own),
      ...(produces === true ? [] : doubts(own)),
    ]
  }),
  ofEachNode("its guard's access to DA", 'onlyWarns', ({ spec, guardOnDa, da, places }) => {
    const lack = known(guardOnDa)
    // A guard that cannot write has a finding of its own, whatever it then says of DA.
    if (ifKnown(places)?.some(({ writer, result }) => writer === 'guard' && result in writeErrors)) return []
    // A DA node that fails evha too has a finding of its own.
    if (['', 'ok', 'node-silent'].includes(lack) || ifKnown(da)?.head.kind !== 'ok') return []
    return [
      warns('guard-cannot-read-da', spec.name, {
        what: `its guard could not compare the chain with DA: ${lackInWords(lack)}`,
        why:
          lack === 'no-openssl'
            ? 'the guard cannot publish a block again, and one forged header would keep this member from leading after a reboot of all hosts'
            : 'after a reboot of all hosts, or a minute without a leader, this member could not lead',
        cure: `${cureOfLack[lack] ?? 'read the log of its guard'}. To try again, on ${spec.name}: bash ${guardFiles(spec).program} try_da`,
        evidence: `the guard says ${lack}`,
      }),
    ]
  }),
  // The first rule names a member whose guard cannot be read.
  ofCluster(
    'whether the cluster was restored from backups',
    'canBlock',
    ({ nodes }, { produces, quorum }) => {
      const guards = nodes.flatMap(({ settings }) => ifKnown(settings)?.guard ?? [])
      const top = (key: 'logged' | 'highest' | 'onDa') => Math.max(...guards.map((guard) => guard[key]))
      const [logged, highest, onDa] = [top('logged'), top('highest'), top('onDa')]
      // One log of every quorum has each committed block.
      const isQuorum = guards.filter((guard) => guard.logged > 0).length >= quorum
      if (
        produces === true ||
        !isQuorum ||
        highest <= logged ||
        !guards.some(({ absent }) => absent === 'gone-back')
      )
        return []
      const ahead =
        onDa > logged
          ? `DA is ${onDa - logged} blocks ahead`
          : `its hosts have seen ${highest - logged} more blocks`
      return [
        blocks('chain-gone-back', everyNode, {
          what: `the cluster has gone back in time, as after a restore from backups: ${ahead}`,
          why: 'a leader would sign those heights a second time, so the guards let no member lead',
          cure: advice`${evha('recover')}; it fetches the missing blocks from DA and your full nodes, and continues above them`,
          evidence: `the Raft logs end at block ${logged}; the guards know of block ${highest}`,
        }),
      ]
    },
  ),
]

/** A member with the files of a single sequencer gets its guard from `repair`. */
function guardFindings({ spec, guardDrift, damage, fence, hasKeeper }: MemberSettings): Finding[] {
  if (guardDrift === null || damage === 'raft') return []
  const { guard, dropIn, spare } = guardFiles(spec)
  const { argv, stdin } = installGuard(spec)
  // The unit's other two scripts that run as root are of the same release as its guard.
  const keeper = keeperFile(spec)
  const renewals = [
    ...(fence === 'installed' ? [installMemberFence(spec).argv] : []),
    ...(hasKeeper ? [writeDaStart('', keeper.path, keeper.text).argv] : []),
  ]
  return [
    {
      ...(guardDrift === dropIn ? blocks : warns)('guard-missing', spec.name, {
        what:
          guardDrift === dropIn
            ? 'it has no guard'
            : 'its guard differs from the one that this version of evha installs for this runbook',
        why: 'a member may sign heights twice after a power cut or a restore, and the chain may stay down while one member is missing',
        cure: evha('check', { fix: true }),
        evidence: `${guardDrift} is missing or differs`,
      }),
      fix: {
        commands: [argv, ...renewals],
        stdin: String(stdin),
        undo: `rm ${dropIn} ${spare}; systemctl daemon-reload; systemctl stop ${guard}`,
      },
    },
  ]
}

/** A guard also fails when its host has lost iptables or curl, and the installation brings those back. */
function revival(spec: NodeSpec, start: Command['argv']): Fix {
  const { argv, stdin } = installGuard(spec)
  return {
    commands: [argv, start],
    stdin: String(stdin),
    undo: `systemctl stop ${guardFiles(spec).guard}`,
  }
}

/** Why no guard can work on this host; null when one can. */
function unfitHost(own: MemberSettings): Finding[] | null {
  const { spec, upkeep, guardDrift } = own
  if (upkeep.isLoopbackDown) return [withoutLoopback(own)]
  return upkeep.lacksIptables && guardDrift !== guardFiles(spec).dropIn ? [withoutIptables(own)] : null
}

const withoutLoopback = ({ spec }: MemberSettings): Finding =>
  blocks('guard-stopped', spec.name, {
    what: "its host's loopback is down, so its guard cannot work",
    why: 'neither the guard nor evha reaches the node, and the guard keeps ending it',
    cure: onHost(spec.name, 'ip link set lo up'),
    evidence: '/sys/class/net/lo/operstate says down',
  })

/** The members whose guard keeps them out, whatever a repair does. */
export const onUnfitHosts = ({ nodes }: Snapshot): string[] =>
  nodes.flatMap(({ spec, settings }) =>
    'value' in settings && unfitHost(settings.value) !== null ? spec.name : [],
  )

function withoutIptables({ spec }: MemberSettings): Finding {
  const finding = blocks('guard-stopped', spec.name, {
    what: 'its host has no iptables, so its guard cannot work',
    why: 'this member cannot become a leader that signs, and its guard refuses each start of its node',
    cure: advice`${evha('check', { fix: true })}; it installs the package. If only the package's programs are gone, first ${onHost(spec.name, 'apt-get install --reinstall iptables')}, or dnf reinstall iptables-nft`,
    evidence: "neither iptables nor iptables-legacy is in root's PATH, /usr/sbin or /sbin",
  })
  return { ...finding, fix: revival(spec, restartUnit(guardFiles(spec).guard).argv) }
}

const withEnding = (seen: string, ending: string | undefined) =>
  ending === undefined ? seen : `${seen}; ${ending}`

/** A member without the guard's drop-in signs without a guard, and has its own finding. */
function stoppedGuard({ spec, guardDrift, isGuardStopped, guardEnding }: MemberSettings): Finding[] {
  const { guard, dropIn } = guardFiles(spec)
  if (!isGuardStopped || guardDrift === dropIn) return []
  return [
    {
      ...blocks('guard-stopped', spec.name, {
        what: 'its guard does not run',
        why: withoutGuard,
        cure: onHost(spec.name, `systemctl start ${guard}`),
        evidence: withEnding(`${spec.unit} is active, and ${guard} is not`, guardEnding),
      }),
      fix: revival(spec, startUnit(guard).argv),
    },
  ]
}

function frozenGuard({
  spec,
  guard: { silentMs },
  guardDrift,
  isGuardStopped,
  guardEnding,
}: MemberSettings): Finding[] {
  if (isGuardStopped || guardDrift !== null || silentMs === null || silentMs <= guardSilenceMaxMs) return []
  const { guard } = guardFiles(spec)
  const finding = blocks('guard-frozen', spec.name, {
    what: guardEnding === undefined ? 'its guard hangs' : 'its guard keeps failing',
    why: withoutGuard,
    cure: evha('check', { fix: true }),
    evidence: withEnding(`the guard was last active ${duration(silentMs)} ago`, guardEnding),
  })
  return [{ ...finding, fix: revival(spec, restartUnit(guard).argv) }]
}

function spentBudget({ spec, guard }: MemberSettings): Finding[] {
  if (!guard.isBudgetSpent) return []
  return [
    warns('guard-budget-spent', spec.name, {
      what: `its guard has used ${remediesMax} remedies within an hour that no lost leader explains, and waits with further ones`,
      why: 'a fault keeps coming back, and finality may stall on this member. The guard still prevents a second signature, and still restarts a stopped chain',
      cure: advice`fix the other findings of this member. The guard's reasons are ${onHost(spec.name, `journalctl -u ${spec.unit} | grep evha:`)}`,
      evidence: `its last action: ${guard.said}`,
    }),
  ]
}

function leak({ spec, guard }: MemberSettings, votes: boolean): Finding[] {
  if (!guard.hasLeaked) return []
  const { kept, volatile } = guardFiles(spec)
  const finding = whereIdle(
    `put the previous build back, or stop what flushes iptables. Then on ${spec.name}: rm -f ${kept}/leaked ${volatile}/leaked`,
    blocks('guard-leaked', spec.name, {
      what: 'this member signed a block although its guard had forbidden that, so the guard keeps it stopped',
      why: "the guard's packet filter does not work with this build, or something removed its rules; a leader with an outdated store can fork the chain",
      cure: advice`read ${onHost(spec.name, `journalctl -u ${spec.unit} | grep evha:`)}`,
      evidence: `${kept}/leaked has the block's height`,
    }),
  )
  return [chooseCure(finding, new Set(votes ? [] : [spec.name]))]
}

/** While blocks come, a member's doubt ends by itself. */
function doubts({ spec, guard }: MemberSettings): Finding[] {
  const held = (what: string, why: string, cure: Advice) => [
    blocks('guard-in-doubt', spec.name, {
      what: `its guard does not let it lead: ${what}`,
      why,
      cure,
      evidence: `the guard's status is ${guard.absent}`,
    }),
  ]
  if (guard.absent === 'da-unread')
    return held(
      `the guard has not read DA since the host booted, or for a minute without a leader${guard.daLack === '' ? '' : `; ${lackInWords(guard.daLack)}`}`,
      'only DA can show that the hosts were not restored from backups, and that no recovery has continued the chain without them',
      advice`wait, or bring its DA node back. If you know that neither has happened, ${onHost(spec.name, `touch ${guardFiles(spec).volatile}/compared`)}`,
    )
  if (guard.absent !== 'state-in-doubt') return []
  return held(
    "its application's state could not be checked",
    'after a power cut that state may not match the blocks in the store',
    advice`bring back a member that can lead; if there is none: ${ifSo(evha('recover'))}`,
  )
}
