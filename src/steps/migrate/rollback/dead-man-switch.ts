import { changes, reads, script } from '../../../base/command.ts'
import { clientBootSeconds, rewindClient } from '../../../evm/fit-client.ts'
import { armDeadMan, extendDeadline, fencingToken } from '../../../host/dead-man/commands.ts'
import { deadManFiles, deadManUnit } from '../../../host/dead-man/place.ts'
import { watching } from '../../../host/dead-man/script.ts'
import { type DecisionKey, readDecisionFile, textOf } from '../../../host/fence/decision.ts'
import { allowRaft } from '../../../host/fence/permits.ts'
import { restoreTried } from '../../../host/start-files/start-files.ts'
import { startMember } from '../../../host/systemd/start-member.ts'
import { startAgain, unitIsActive } from '../../../host/systemd/systemd.ts'
import type { NodeSpec } from '../../../runbook/node-spec.ts'
import { runOk } from '../../../step-kit/run-command.ts'
import { fact, type Host } from '../../../step-kit/step.ts'
import { joining } from '../cutover/join-source.ts'
import type { MigrationContext } from '../facts.ts'
import { filesOf } from '../tried-files.ts'
import { goingAlone } from './return-to-single.ts'

// The dead-man switch of a rollback. Until the commit is reverted, it makes its host a member again, so that the cluster
// returns without evha. After that, the switch on the source starts the single sequencer.

/** Distinguishes this rollback from an earlier one of the same run. */
const rollbackOf = ({ facts }: MigrationContext) => `rollback ${facts.weighRollback?.atMs ?? 0}`

/** Arms the dead-man switch of a host, in place of any earlier dead-man, even one that has acted. */
export async function armSwitch(context: MigrationContext, host: Host): Promise<void> {
  const { deadManSeconds } = context.runbook.window
  const key = fencingToken(context)
  await runOk(
    context,
    host,
    armDeadMan(host.spec, key, deadManSeconds, rollbackSwitchScript(context, host, key)),
  )
  await runOk(context, host, extendDeadline(host.spec, key, deadManSeconds))
}

/** Arms the dead-man switch again if it has ended since the stop. */
export async function keepArmed(context: MigrationContext, host: Host): Promise<void> {
  if (!context.dryRun && (await inspectSwitch(context, host)) !== 'armed') await armSwitch(context, host)
}

export function rollbackSwitchScript(context: MigrationContext, host: Host, key: DecisionKey): string {
  const { spec } = host
  const asMember = {
    restore_files: restoreTried(context, spec, filesOf.memberAgain),
    start_member: startMember(spec, { stamp: fact(context, 'smoke').stamp }),
    note_went_on: noteWentOn(context, spec),
  }
  if (host !== context.source)
    return watching(context, host, key, 'rollback-switch-peer.sh', {
      allow_raft: allowRaft(spec),
      ...asMember,
    })
  return watching(context, host, key, 'rollback-switch-source.sh', {
    read_decision: readDecisionFile(spec),
    become_member: joining(context),
    ...asMember,
    is_running: unitIsActive(spec.unit),
    fit_client: rewindClient(context, host, {}, clientBootSeconds),
    become_single: goingAlone(context),
    start_sequencer: startAgain(spec.unit),
  })
}

const noteWentOn = (context: MigrationContext, spec: NodeSpec) =>
  changes(
    'note that this host has gone on by itself',
    script('printf \'%s\\n\' "$2" > "$1"\nsync "$1"', deadManFiles(spec).wentOn, rollbackOf(context)),
  )

/** The state of a dead-man switch: `wentOn` when it has made the host a member again. */
export type SwitchState = 'armed' | 'wentOn' | 'none'

export async function inspectSwitch(context: MigrationContext, host: Host): Promise<SwitchState> {
  const { armed, wentOn, watch } = deadManFiles(host.spec)
  const look = reads(
    'inspect the dead-man switch',
    script(
      `. boot-id.sh
line= went=
if [ -e "$1" ]; then read -r went < "$1" || :; fi
if [ -e "$2" ]; then read -r line < "$2" || :; fi
if [ "$went" = "$4" ]; then echo wentOn
elif [ "$line" = "$5 $(boot_id)" ] && grep -q "$4" "$3" && systemctl --quiet is-active "$6" >/dev/null 2>&1; then echo armed
else echo none; fi`,
      wentOn,
      armed,
      watch,
      rollbackOf(context),
      textOf(fencingToken(context)),
      deadManUnit(host.spec),
    ),
  )
  const said = await runOk(context, host, look)
  return said === 'armed' || said === 'wentOn' ? said : 'none'
}
