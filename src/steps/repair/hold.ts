import { advice, cited, thenResume } from '../../base/advice.ts'
import { changes, script } from '../../base/command.ts'
import { EvhaError } from '../../base/errors.ts'
import { clusterOf } from '../../cluster/found.ts'
import { waitUntilHealthy } from '../../cluster/healthy.ts'
import { copyPassphrase } from '../../cluster/member/copy-environment.ts'
import { installMember } from '../../cluster/member/install-member.ts'
import { restoreConfig } from '../../cluster/member/own-config.ts'
import { refuseUnmetSettings } from '../../cluster/member/start-needs.ts'
import { isIn, probeMember } from '../../cluster/members.ts'
import { commitAlone } from '../../cluster/raft-state.ts'
import { effectiveConfig } from '../../evnode/config/effective.ts'
import { heldBy, holdPath, holdUnit } from '../../host/fence/hold.ts'
import { givePermit, mergeDropIn } from '../../host/fence/permits.ts'
import { stampFile } from '../../host/files/stamp.ts'
import { readNodeFiles } from '../../host/systemd/started-node.ts'
import { isUp } from '../../host/systemd/systemd.ts'
import { unitStateOn } from '../../host/systemd/unit-state.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { orNull, runOk, stuck } from '../../step-kit/run-command.ts'
import { type CommonContext, done, fact, type Host, notYet, type Step } from '../../step-kit/step.ts'
import { withoutIntake } from '../../traffic/intake.ts'
import type { RepairFacts } from './facts.ts'
import { damagedConfig, filesIn, findLacks, lacksIn, withSigner } from './inspect.ts'
import { endFullNodeOf } from './led-client.ts'
import { giveFiles, renameDamaged } from './own-store.ts'
import { memberOf, othersOf, type RepairContext, withoutMember } from './sides.ts'

/**
 * A member with half of its files replaced must not start, after a reboot either. The hold names its run, and no other
 * run changes or releases the member. evha inspects its missing files again under the hold, when no other process
 * changes them.
 */
export const holdMember: Step<'holdMember', RepairFacts> = {
  name: 'holdMember',
  plan: (context) => [
    `${memberOf(context).spec.name}: if files must be replaced, stop the node and block its starts until they are complete`,
    'then wait for a block that the other members have committed alone',
  ],
  apply: async (context) => {
    const member = memberOf(context)
    if (await isHeldOrHasTo(context)) {
      await installWhereBare(context)
      await holdInGoodTime(context, member)
      await endFullNodeOf(context)
      // The hold blocks the member's unit, but the trial start runs under another name and needs the permit.
      await runOk(context, member, givePermit(member.spec, 'raft', 'durable'))
    }
    await restoreWhereDamaged(context)
    const { givesFiles, getsPassphrase } = fact(context, 'weighRepair')
    if (getsPassphrase) await restorePassphrase(context)
    if (givesFiles) {
      const { unreadable } = filesIn(await findLacks(context))
      await runOk(context, member, giveFiles(member.spec, fact(context, 'check').user, unreadable))
    }
    return undefined
  },
  verify: async (context) => {
    const member = memberOf(context)
    const { name, unit } = member.spec
    const lacks = lacksIn(await findLacks(context))
    if ((await toRestore(context)) !== null) return notYet(`${name}: its configuration is not a member's yet`)
    if (!(await isHeldOrHasTo(context))) return done({ isHeld: false, lacks })
    await mustHold(context)
    const state = await unitStateOn(context, member, unit)
    if (!state.dropIns.includes(holdPath(member.spec, 'repair')) || state.needsReload)
      return notYet(`${name}: systemd has not read what keeps ${unit} from being started`)
    if (isUp(state)) return notYet(`${name}: ${unit} is ${state.active}`)
    if (fact(context, 'weighRepair').cure !== 'start') await awaitBlockOfOthers(context)
    return done({ isHeld: true, lacks })
  },
  keepsJournal: 'first',
}

/**
 * A new Raft directory forgets the member's votes and the entries that it has confirmed. Neither counts any more once
 * the others alone have committed a newer block.
 */
async function awaitBlockOfOthers(context: RepairContext): Promise<void> {
  const { blockTimeMs, lazyIntervalMs = 0 } = fact(context, 'check')
  if (await commitAlone(context, othersOf(context), Math.max(blockTimeMs, lazyIntervalMs))) return
  throw stuck(
    `${memberOf(context).spec.name} is stopped, and the other members have made no block without it; so its Raft directory stays as it is`,
    advice`bring the others back with the commands that ${cited('check')} prints; ${thenResume}`,
  )
}

/** Installs a node like the others' on a machine without one; it cannot start before the hold. */
async function installWhereBare(context: RepairContext): Promise<void> {
  const member = memberOf(context)
  const { load } = await unitStateOn(context, member)
  if (load === 'loaded') return
  await installMember(context, withoutMember(context).source, member)
  await runOk(context, member, mergeDropIn(member))
}

const toRestore = (context: RepairContext) =>
  fact(context, 'weighRepair').restores === true ? damagedConfig(context, memberOf(context)) : null

async function restoreWhereDamaged(context: RepairContext): Promise<void> {
  const damaged = await toRestore(context)
  if (damaged === null) return
  const member = memberOf(context)
  const good = withoutMember(context).source
  await restoreConfig(context, { good, member }, damaged.files, configKeptAt(member.spec, context.run))
}

async function restorePassphrase(context: RepairContext): Promise<void> {
  const member = memberOf(context)
  const { passphraseFile } = withSigner(member.spec, fact(context, 'check'))
  if (filesIn(await findLacks(context)).lacksPassphrase)
    await runOk(context, member, renameDamaged(passphraseFile, context.run))
  await copyPassphrase({ ...context, from: withoutMember(context).source, to: [member] })
}

export const configKeptAt = ({ paths }: NodeSpec, run: string) => `${paths.evha}/old/config-${run}`

/** A member that only needs a start needs no hold, unless an earlier repair left one. */
const isHeldOrHasTo = async (context: RepairContext): Promise<boolean> =>
  fact(context, 'weighRepair').cure !== 'start' || (await holderOf(context, memberOf(context))) !== ''

/** The repair that holds the member; '' when none does. */
export const holderOf = (context: CommonContext, member: Host) => heldBy(context, member, 'repair')

/** Throws EvhaError 'locked' unless this run holds the member. */
export async function mustHold(context: RepairContext): Promise<void> {
  const member = memberOf(context)
  const holder = await holderOf(context, member)
  if (holder !== context.run) throw heldByOther(member, holder)
}

const heldByOther = ({ spec: { name } }: Host, holder: string) =>
  new EvhaError({
    kind: 'locked',
    message: `${name} is ${holder === '' ? 'not held by this run any more' : `held by the repair ${holder}`}`,
    changedAnything: 'no',
    retryable: false,
    hint: advice`${cited('abort')} ends this run; ${cited('repair', { node: name })} inspects the node again`,
  })

/** A member that still votes may go only while the others are healthy, and a leader seals its transactions first. */
async function holdInGoodTime(context: RepairContext, member: Host): Promise<void> {
  const seen = await probeMember(context, member)
  if (!isIn(seen)) return hold(context, member)
  // Its own files may be the ones that are damaged.
  const files = await orNull(context, async () => {
    const node = await readNodeFiles(context, member)
    return effectiveConfig(node).txSigner && node
  })
  if (files) await refuseUnmetSettings(context, member, files)
  const pace = fact(context, 'check')
  if (!context.dryRun)
    await waitUntilHealthy(context, clusterOf(withoutMember(context), pace), { timeoutMs: 20_000 })
  if (!seen.isLeader) return hold(context, member)
  await withoutIntake(context, { who: [member], pace, until: 'empty', insists: true }, () =>
    hold(context, member),
  )
}

/** Refuses every start from now on, then ends the node. The stamp of its Raft directory is no longer valid. */
async function hold(context: RepairContext, member: Host): Promise<void> {
  const { spec } = member
  await runOk(context, member, holdUnit(spec, 'repair', context.run))
  const end = script(
    '. unit-control.sh\nrm -f "$2"\nend_unit "$1" || kill_unit "$1"',
    spec.unit,
    stampFile(spec),
  )
  await runOk(context, member, changes(`stop ${spec.unit}`, end, { timeoutMs: 60_000 }))
}
