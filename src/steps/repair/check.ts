import { advice, cited, ifSo, joined } from '../../base/advice.ts'
import { blocked } from '../../base/errors.ts'
import { refuseOversized } from '../../chain/da/oversized.ts'
import { disagreements } from '../../check/rules/membership.ts'
import { membersIn, votersIn } from '../../check/rules/settings.ts'
import { findCluster, pointless } from '../../cluster/found.ts'
import { isIn, probeMember, probeMembers } from '../../cluster/members.ts'
import { findClientPlace } from '../../evm/client-service.ts'
import { executionFact } from '../../evm/execution.ts'
import type { ExecutionClient } from '../../evnode/execution.ts'
import { nodeCommand, passphraseFileIn } from '../../evnode/unit/unit.ts'
import { dataBytesOf } from '../../host/data-bytes.ts'
import { refuseClaimedCluster } from '../../host/fence/claim.ts'
import { fileExists } from '../../host/files/swap.ts'
import { lossesInWords, lostStartFiles } from '../../host/guard/lost-start-files.ts'
import { raftMembers } from '../../host/members.ts'
import { passphraseFileOf } from '../../host/service-user.ts'
import { configOn, readNodeFiles, readUnitOf } from '../../host/systemd/started-node.ts'
import { configPath } from '../../host/systemd/unit-files.ts'
import { unitStateOn } from '../../host/systemd/unit-state.ts'
import { refuseBlocked } from '../../step-kit/finding.ts'
import { runOk, until } from '../../step-kit/run-command.ts'
import { done, type Host, readsOnly, type Step } from '../../step-kit/step.ts'
import { examine } from './examine.ts'
import type { RepairFacts } from './facts.ts'
import { askedOf, memberOf, othersOf, type RepairContext, withoutMember } from './sides.ts'

/** Long enough for the election of a leader. */
const othersInMs = 20_000

export const check: Step<'check', RepairFacts> = {
  name: 'check',
  plan: (context) => [
    `check that the other members make blocks; find out why ${askedOf(context).node} is out of the cluster; nothing is changed`,
  ],
  ...readsOnly,
  verify: async (context) => {
    const member = memberOf(context)
    const { name } = member.spec
    await othersMustBeIn(context)
    const { client, ...own } = await ownUnit(context)
    const good = withoutMember(context)
    const cluster = await findCluster(good)
    await refuseOtherMembers(context, othersOf(context)[0])
    const installed =
      cluster.execution === undefined
        ? null
        : await findClientPlace(context, member, good.source, client ?? cluster.execution)
    const found = {
      ...cluster,
      ...(installed === null ? {} : { installedClient: installed }),
      ...own,
      ...(client === undefined ? {} : { clients: { ...cluster.clients, [name]: client } }),
      binarySha256: cluster.binaries[good.source.spec.name] ?? '',
      dataBytes: await dataBytesOf(context, good.source),
    }
    if ((await examine(context, found)) === null)
      throw pointless(
        `${name} needs no repair: it is healthy, has every block, and a reboot starts it`,
        advice`${cited('check')} shows the state of the whole cluster`,
      )
    return done(found)
  },
}

interface OwnUnit {
  readonly user: string
  readonly passphraseFile: string
  /** From its own flags; absent on a machine without a node. */
  readonly client?: ExecutionClient
}

/** What the copy and the trial start need from the member's own unit. */
async function ownUnit(context: RepairContext): Promise<OwnUnit> {
  const member = memberOf(context)
  const { name, unit } = member.spec
  const { silence } = await probeMember(context, member)
  if (silence?.cure !== undefined) throw blocked(silence.why, silence.cure)
  if (silence !== undefined)
    throw blocked(
      `${name}: its host does not answer`,
      'bring the host up, or a new one at its address that accepts the same login; then type the command again',
    )
  if (member === context.source) await refuseClaimedCluster(context, member)
  const state = await unitStateOn(context, member, unit)
  if (state.load === 'masked')
    throw blocked(`${name}: ${unit} is masked`, `systemctl unmask ${unit}; then type the command again`)
  if (state.load !== 'loaded') return asOthersHave(context)
  await refuseRestorable(context, member)
  const read = await readUnitOf((command) => runOk(context, member, command), { ...state, name: unit })
  const command = nodeCommand(read.unit)
  const { execution } = executionFact(command)
  return {
    user: state.user,
    passphraseFile: passphraseFileIn(command),
    ...(execution === undefined ? {} : { client: execution }),
  }
}

/** A repair makes evnode.yaml and the passphrase anew when nothing is left of them, but no other of these files. */
async function refuseRestorable(context: RepairContext, member: Host): Promise<void> {
  const remade = [configPath(member.spec), member.spec.passphraseFile]
  const lost = (await lostStartFiles(context, member)).filter(
    ({ loss, path }) =>
      loss === 'cut' || (loss !== 'permit' && !remade.includes(path) && !/passphrase/.test(path)),
  )
  if (lost.length > 0)
    throw blocked(
      `${member.spec.name} has lost a file of which its guard has a copy: ${lossesInWords(lost)}`,
      advice`${cited('check', { fix: true })} restores it, and then says whether a repair is still needed`,
    )
}

/** A machine without a node gets the same as the others; their passphrase only when the runbook allows it. */
async function asOthersHave(context: RepairContext): Promise<OwnUnit> {
  const member = memberOf(context)
  const { unit, unitState } = await readNodeFiles(context, withoutMember(context).source)
  const passphraseFile = passphraseFileIn(nodeCommand(unit))
  const path = passphraseFileOf(member.spec, passphraseFile)
  if (path === '' || context.runbook.copy.passphrase === true || (await fileExists(context, member, path)))
    return { user: unitState.user, passphraseFile }
  throw blocked(
    `${member.spec.name} is a new machine, and ${path} is missing there`,
    `copy the passphrase file of another node there, mode 0600, or set copy.passphrase: true in the runbook; then type the command again`,
  )
}

/**
 * A node makes its Raft directory from its own list of members, so another list would make another cluster
 * (node.md: Raft directory).
 */
async function refuseOtherMembers(context: RepairContext, good: Host | undefined): Promise<void> {
  if (good === undefined) return
  const wanted = raftMembers(context.runbook).sort().join(', ')
  const { raft } = await configOn(context, good)
  const voters = votersIn(raft)
  if (voters === wanted) return
  refuseBlocked(disagreements(context.runbook, [{ by: good.spec.name, members: membersIn(raft) }]), true)
  throw blocked(
    `${good.spec.name} runs with the members ${voters}, but the runbook has ${wanted}`,
    'write names, addresses and Raft ports into the runbook as raft.peers has them',
  )
}

/** While a second member is away, evha repairs none, unless the operator names that one. */
async function othersMustBeIn(context: RepairContext): Promise<void> {
  const others = othersOf(context)
  let seen = await probeMembers(context, others)
  // A node that seems to be out may be no member at all, and then no waiting brings it in.
  await refuseOtherMembers(context, seen.find(isIn)?.host)
  const areIn = await until(context, { timeoutMs: othersInMs, everyMs: 500 }, async () => {
    seen = await probeMembers(context, others)
    return seen.every(isIn) ? true : null
  })
  if (areIn !== null && others.length >= context.quorum) return
  await refuseOversized(context, [memberOf(context), ...others])
  const out = seen.filter((one) => !isIn(one)).map(({ host }) => host.spec)
  const names = out.map(({ name }) => name).join(', ')
  const up = seen.filter(({ unit }) => unit?.active === 'active').length
  if (Math.min(up, others.length) < context.quorum)
    throw blocked(
      `${up} of ${context.nodes.length} nodes run, but a majority is ${context.quorum}: the chain is down, and a repair needs a running chain`,
      joined(
        [
          // A node whose old files have come back would sign alone, so no start is advised unseen.
          advice`first start what is only stopped, with the commands that ${cited('check')} prints`,
          'then bring back the hosts that do not answer, with their disks',
          advice`only if the disks of a majority are lost permanently, or no majority can start: ${cited('recover')}`,
        ],
        '; ',
      ),
    )
  const { node } = askedOf(context)
  throw blocked(
    `${names} is out of the cluster as well as ${node}`,
    advice`bring ${names} back first; if that takes long: ${ifSo(cited('repair', { node, without: out[0]?.name ?? '' }))}`,
  )
}
