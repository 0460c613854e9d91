import { advice, andThen, evha } from '../../base/advice.ts'
import { sh } from '../../base/command.ts'
import { damageInWords } from '../../cluster/member/own-config.ts'
import { isSameKmsKey, kmsKeyOf } from '../../evnode/config/kms.ts'
import { installMemberFence, memberFenceFiles } from '../../host/fence/member-fence.ts'
import { unsavedFindings } from '../../host/firewall/firewall.ts'
import { unmeasuredFindings } from '../../host/measured.ts'
import { enableUnit } from '../../host/systemd/systemd.ts'
import { unitPath } from '../../host/systemd/unit-files.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { blocks, type Finding, type Fix, notes, warns } from '../../step-kit/finding.ts'
import { ifKnown, known } from '../measured.ts'
import { isProposer } from '../preflight/live-chain.ts'
import { keyFindings, roomFindings, unkeptClock } from '../preflight/resource-findings.ts'
import type { MemberSettings } from '../snapshot.ts'
import { ofEachNode, type Rule } from './rule.ts'

/** More restarts by systemd than this are no accident. */
const restartsMax = 3

/** What may harm one member later, regardless of the others. */
export const upkeepRules: readonly Rule[] = [
  ofEachNode('its key', 'canBlock', ({ settings }, _seat, { nodes, proposer }, { leader, voting }) => {
    const own = known(settings)
    const leads = nodes.find(({ spec }) => spec.name === leader)
    return [
      ...proposerFindings(own, voting.length === 0 ? '' : known(proposer)),
      ...kmsFindings(own, leads === undefined ? undefined : ifKnown(leads.settings)),
      ...keyFindings(own.spec, own.resources, own.user, true),
    ]
  }),
  ofEachNode('its unit and fence', 'canBlock', ({ settings }) => {
    const own = known(settings)
    return [
      ...fenceFindings(own),
      ...own.exposed,
      ...restartFindings(own),
      ...openRpc(own),
      ...unsavedFindings(own.spec.name, own.upkeep.unsavedRules),
    ]
  }),
  ofEachNode('its disks and its clock', 'canBlock', ({ settings }) => {
    const { spec, resources, upkeep } = known(settings)
    return [
      ...unmeasuredFindings(spec.name, upkeep.unmeasured),
      ...roomFindings(spec, resources),
      ...unkeptClock(spec, resources),
    ]
  }),
]

/** The node compares its key with the proposer only when it is elected (node.md: Proposer). `proposer` is '' when unknown. */
function proposerFindings({ spec, config, publicKey }: MemberSettings, proposer: string): Finding[] {
  if (config.signerType !== 'file' || publicKey === '' || proposer === '' || isProposer(publicKey, proposer))
    return []
  const { name } = spec
  return [
    blocks('key-not-proposer', name, {
      what: 'its key is not the one that signs the chain now',
      why: 'this member follows and votes, but exits each time it is elected',
      cure: advice`copy signer.json and its passphrase from the leader to ${name}, with owner and mode; ${andThen(evha('restart'))}`,
      evidence: `the address of its public key is not the proposer ${proposer}`,
    }),
  ]
}

/** Only the node can ask its KMS, so a member's key is compared by name with the leader's, which signs the chain now. */
function kmsFindings({ spec, config }: MemberSettings, leader: MemberSettings | undefined): Finding[] {
  if (config.kms === null || leader === undefined) return []
  const [key, own] = kmsKeyOf(config.kms)
  const [, signing = ''] = leader.config.kms === null ? [] : kmsKeyOf(leader.config.kms)
  if (isSameKmsKey(own, signing)) return []
  const [name, leads] = [spec.name, leader.spec.name]
  return [
    warns('kms-key-differs', name, {
      what: `it uses a different KMS key than ${leads}, which signs the chain now`,
      why: 'unless both names mean the same key, this member exits each time it is elected',
      cure: advice`give ${name} the signer settings of ${leads}; ${andThen(evha('restart'))}`,
      evidence: `${key} is ${own}; ${leads} has ${signing || 'a key file'}`,
    }),
  ]
}

/** Configuration management may write the files of the single sequencer back at any time. */
function fenceFindings({ spec, damage, fence }: MemberSettings): Finding[] {
  const { name, unit } = spec
  const cure = evha('repair', { node: name })
  const { dropIn, spare } = memberFenceFiles(spec)
  const found: Finding[] = []
  if (damage === 'raft')
    found.push(
      blocks('raft-off', name, {
        what: damageInWords.raft,
        why:
          fence !== 'installed'
            ? 'at its next start the node would sign blocks alone, beside the cluster'
            : "the node will not start again, because evha's fence refuses a start without Raft",
        cure,
        evidence: `raft.enable is false by the flags of ${unit} and its evnode.yaml`,
      }),
    )
  if (damage === 'permit')
    found.push(
      warns('permit-missing', name, {
        what: damageInWords.permit,
        why: "the unit may be the single sequencer's, with flags that override the member's settings",
        cure,
        evidence: `${unit} has no line AssertPathExists=|…/raft`,
      }),
    )
  if (fence === 'missing')
    found.push({
      ...warns('fence-missing', name, {
        what: 'its unit lacks the drop-in that refuses a start without Raft',
        why: 'if an old evnode.yaml comes back, the node signs blocks alone, beside the cluster',
        cure: evha('check', { fix: true }),
        evidence: `there is no ${dropIn}`,
      }),
      fix: {
        commands: [installMemberFence(spec).argv],
        undo: `rm ${dropIn} ${spare}; systemctl daemon-reload`,
      },
    })
  return found
}

function setsKey(spec: NodeSpec, section: string, key: string, value: string): Fix {
  const unitFile = unitPath(spec)
  return {
    commands: [sh('set-unit-key.sh', { unitFile, section, key, value })],
    undo: `sed -zi --follow-symlinks 's/\\n#evha-check-fix\\n.${section}.\\n${key}=${value}\\n//' ${unitFile} ${unitFile}.d/*.conf; systemctl daemon-reload`,
  }
}

function restartFindings({ spec, upkeep }: MemberSettings): Finding[] {
  const { name, unit } = spec
  const { restart, unitFileState, restarts, limitInterval, limitBurst } = upkeep
  const seen = (properties: string) => `systemctl show ${unit}: ${properties}`
  const found: Finding[] = []
  if (restart !== 'always')
    found.push({
      ...warns('restart-policy', name, {
        what: `systemd does not always restart ${unit}`,
        why: 'a leader exits when it loses the leadership, and expects systemd to restart it',
        cure: evha('check', { fix: true }),
        evidence: seen(`Restart=${restart || 'no'}`),
      }),
      fix: setsKey(spec, 'Service', 'Restart', 'always'),
    })
  if (unitFileState === 'disabled')
    found.push({
      ...warns('unit-disabled', name, {
        what: `a reboot does not start ${unit}`,
        why: 'after the next reboot of its host the member stays down',
        cure: `systemctl enable ${unit}`,
        evidence: seen('UnitFileState=disabled'),
      }),
      fix: { commands: [enableUnit(unit).argv], undo: `systemctl disable ${unit}` },
    })
  if (limitInterval !== '' && limitInterval !== '0')
    found.push({
      ...warns('start-limit', name, {
        what: `after ${limitBurst} starts within ${limitInterval} systemd leaves ${unit} down`,
        why: 'members may restart several times while the cluster elects a leader',
        cure: evha('check', { fix: true }),
        evidence: seen(`StartLimitIntervalUSec=${limitInterval}, StartLimitBurst=${limitBurst}`),
      }),
      fix: setsKey(spec, 'Unit', 'StartLimitIntervalSec', '0'),
    })
  if (restarts >= restartsMax)
    found.push(
      warns('restarted-often', name, {
        what: `systemd has restarted ${unit} ${restarts} times`,
        why: 'the member was down each time, and if it led, the chain paused',
        cure: advice`read its last lines: journalctl -u ${unit} > FILE; ${evha('explain-log', { file: 'FILE' })}; when the cause is fixed: systemctl reset-failed ${unit}`,
        evidence: seen(`NRestarts=${restarts}`),
      }),
    )
  return found
}

function openRpc({ spec, config, resources }: MemberSettings): Finding[] {
  const { port } = config.rpc
  if (!resources.listening.includes(`*:${port}`)) return []
  return [
    notes('rpc-open', spec.name, {
      what: `its RPC answers on every address of the host, port ${port}`,
      why: "anybody who can reach the port can read the chain and the node's state",
      cure: `limit the port with a firewall; evha itself uses SSH`,
      evidence: `a socket listens on *:${port}`,
    }),
  ]
}
