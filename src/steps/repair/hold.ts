import { type Command, changes, reads, script } from '../../base/command.ts'
import { EvhaError } from '../../base/errors.ts'
import { holdDropIn } from '../../evnode/unit/permit.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { givePermit, mergeDropIn } from '../shared/host/fence/permits.ts'
import { stampFile } from '../shared/host/files/stamp.ts'
import { isUp, readUnit, showUnit } from '../shared/host/systemd/systemd.ts'
import { permitDropInPath } from '../shared/host/systemd/unit-files.ts'
import { installMember } from '../shared/member/install-member.ts'
import { restoreConfig } from '../shared/member/own-config.ts'
import { runOk } from '../shared/run-command.ts'
import { type CommonContext, done, fact, type Host, notYet, type Step } from '../shared/step.ts'
import type { RepairFacts } from './facts.ts'
import { damagedConfig, findFiles, lacksIn } from './inspect.ts'
import { endFullNodeOf } from './led-client.ts'
import { memberOf, type RepairContext, withoutMember } from './sides.ts'

/**
 * A member with half of its files replaced must not start, after a reboot either. The hold names its run, and no other
 * run changes or releases the member. evha inspects its missing files again under the hold, when no other process
 * changes them.
 */
export const holdMember: Step<'holdMember', RepairFacts> = {
  name: 'holdMember',
  plan: (context) => [
    `${memberOf(context).spec.name}: where files are replaced, stop it and refuse every start until they are whole`,
  ],
  apply: async (context) => {
    const member = memberOf(context)
    if (await isHeldOrHasTo(context)) {
      await installWhereBare(context)
      await runOk(context, member, hold(member.spec, context.run))
      await endFullNodeOf(context)
      // The hold blocks the member's unit, but the trial start runs under another name and needs the permit.
      await runOk(context, member, givePermit(member.spec, 'raft', 'durable'))
    }
    await restoreWhereDamaged(context)
    return undefined
  },
  verify: async (context) => {
    const member = memberOf(context)
    const { name, unit } = member.spec
    const lacks = lacksIn(await runOk(context, member, findFiles(member.spec)))
    if (!context.dryRun && (await toRestore(context)) !== null)
      return notYet(`${name}: its configuration is not a member's yet`)
    if (!(await isHeldOrHasTo(context))) return done({ isHeld: false, lacks })
    await mustHold(context)
    const state = readUnit(await runOk(context, member, showUnit(unit)))
    if (!state.dropIns.includes(permitDropInPath(member.spec)) || state.needsReload)
      return notYet(`${name}: systemd has not read what keeps ${unit} from being started`)
    return isUp(state) ? notYet(`${name}: ${unit} is ${state.active}`) : done({ isHeld: true, lacks })
  },
  keepsJournal: 'first',
}

/** Installs a node like the others' on a machine without one; it cannot start before the hold. */
async function installWhereBare(context: RepairContext): Promise<void> {
  const member = memberOf(context)
  const { load } = readUnit(await runOk(context, member, showUnit(member.spec.unit)))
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

export const configKeptAt = ({ paths }: NodeSpec, run: string) => `${paths.evha}/old/config-${run}`

/** A member that only needs a start needs no hold, unless an earlier repair left one. */
const isHeldOrHasTo = async (context: RepairContext): Promise<boolean> =>
  fact(context, 'weighRepair').cure !== 'start' || (await holderOf(context, memberOf(context))) !== ''

/** The run that holds the member; '' when none does. */
export async function holderOf(context: CommonContext, { spec, remote }: Host): Promise<string> {
  const read = reads(
    'see who holds the member',
    script(
      `if [ ! -e "$1" ]; then exit 0; fi
while read -r mark held by run; do
  if [ "$mark $held $by" = '# Held by' ]; then echo "$run"; fi
done < "$1"`,
      permitDropInPath(spec),
    ),
  )
  return runOk(context, { spec, remote }, read)
}

/** Throws EvhaError 'locked' unless this run holds the member. */
export async function mustHold(context: RepairContext): Promise<void> {
  const member = memberOf(context)
  const holder = await holderOf(context, member)
  if (!context.dryRun && holder !== context.run) throw heldByOther(member, holder)
}

const heldByOther = ({ spec: { name } }: Host, holder: string) =>
  new EvhaError({
    kind: 'locked',
    message: `${name} is ${holder === '' ? 'not held by this run any more' : `held by the repair ${holder}`}`,
    changedAnything: 'no',
    retryable: false,
    hint: `\`evha abort\` ends this run; \`evha repair RUNBOOK ${name}\` looks at the node once more`,
  })

/**
 * Refuses every start from now on, then ends the node. Removes the stamp of its Raft directory, which is no longer
 * valid.
 */
const hold = (spec: NodeSpec, run: string): Command =>
  changes(
    `keep ${spec.unit} from being started, and stop it`,
    script(
      `. unit-control.sh
. atomic-write.sh
unit=$1 dropin=$2 text=$3 stamp=$4 run=$5
mkdir -p "\${dropin%/*}"
write_atomic "$dropin" "$text# Held by $run"
sync "\${dropin%/*}"
systemctl daemon-reload
rm -f "$stamp"
end_unit "$unit" || kill_unit "$unit"`,
      spec.unit,
      permitDropInPath(spec),
      holdDropIn(
        `${spec.paths.evha}/repair/over`,
        `evha repairs ${spec.name}, and \`evha repair RUNBOOK ${spec.name}\` goes on with it`,
      ),
      stampFile(spec),
      run,
    ),
    { timeoutMs: 60_000 },
  )

export const release = (spec: NodeSpec): Command =>
  changes(
    `let ${spec.unit} be started again`,
    script(
      `if [ ! -e "$1" ]; then exit 0; fi
rm -f "$1"
rmdir "\${1%/*}" 2>/dev/null || true
sync "$2"
systemctl daemon-reload`,
      permitDropInPath(spec),
      spec.paths.units,
    ),
  )
