import { type Command, changes, reads, script, sh } from '../../base/command.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import type { StepContext } from '../../step-kit/step.ts'
import { type DecisionKey, textOf } from '../fence/decision.ts'
import { permitDirs } from '../fence/permits.ts'
import { deadManFiles, deadManUnit, deadManUnitPath, deadManUnitText } from './place.ts'

/**
 * Arms the dead-man; its first deadline counts from now. It replaces one of an earlier attempt, with its unit if
 * another evha version installed that. Fails when the unit does not run within 3 s, because systemd may be restarting it.
 */
export function armDeadMan(spec: NodeSpec, key: DecisionKey, seconds: number, watch: string): Command {
  const { dir, lock, armed, disarmed, wentOn, deadline, watch: path } = deadManFiles(spec)
  return changes(
    'arm the dead-man switch',
    sh('arm-dead-man.sh', {
      dir,
      lock,
      armed,
      disarmed,
      wentOn,
      deadline,
      watch: path,
      key: textOf(key),
      hundredths: seconds * 100,
      unit: deadManUnit(spec),
      unitPath: deadManUnitPath(spec),
      unitText: deadManUnitText(spec).trimEnd(),
    }),
    { stdin: watch },
  )
}

/** Exit 0 when the dead-man is armed under this key, in this boot, and runs. */
export function readArmed(spec: NodeSpec, key: DecisionKey): Command {
  return reads(
    'check that the dead-man switch is armed',
    script(
      `. boot-id.sh
[ "$(cat "$1")" = "$2 $(boot_id)" ]\nsystemctl --quiet is-active "$3" >/dev/null 2>&1`,
      deadManFiles(spec).armed,
      textOf(key),
      deadManUnit(spec),
    ),
  )
}

/** The answers of the dead-man's host to a heartbeat: the deadline was put off, or nothing is armed under this key. */
export const beatAnswers = { putOff: 'ok', gone: 'gone' } as const

/**
 * One heartbeat: puts the deadline off to this many seconds from now, by the host's own uptime. It works only while the
 * dead-man is armed under this key, so a late heartbeat or another run's has no effect. After a reboot the deadline
 * counts as expired. A step may send one beside the run's own, so each has its own new file.
 */
export function extendDeadline(spec: NodeSpec, key: DecisionKey, seconds: number): Command {
  const { armed, deadline } = deadManFiles(spec)
  return changes(
    'send a heartbeat to the dead-man switch',
    script(
      `line=
{ read -r line < "$1"; } 2>/dev/null || true
if [ "\${line% *}" != "$3" ]; then echo ${beatAnswers.gone}; exit 0; fi
read -r up rest < /proc/uptime
printf '%s\\n' "$((\${up%.*}\${up#*.} + $4))" > "$2.new.$$"
mv -f "$2.new.$$" "$2"
echo ${beatAnswers.putOff}`,
      armed,
      deadline,
      textOf(key),
      String(seconds * 100),
    ),
    { timeoutMs: 3_000, often: true },
  )
}

/** Exit code of `whileArmed` when the dead-man has acted already; nothing was done then. */
export const deadManWasFirst = 68

/**
 * Runs a short command only while the dead-man is armed under this key and has not begun to act. So the dead-man can
 * still undo the command if evha is lost right after it.
 */
export function whileArmed(spec: NodeSpec, key: DecisionKey, command: Command): Command {
  const { armed, lock } = deadManFiles(spec)
  return { ...command, argv: sh('while-armed.sh', { armed, lock, key: textOf(key) }, ...command.argv) }
}

/**
 * Ends the dead-man of a peer for good, after a reboot too, without tenths of a second for systemd. Prints `armed` when
 * it was this one and had not acted; after this command it never will. Waits while it acts. Its unit remains and starts
 * the member after a reboot if that has a durable permit.
 */
export function disarmDeadMan(spec: NodeSpec, key: DecisionKey, runs: 'member' | 'nothing'): Command {
  const { dir, lock, armed, disarmed } = deadManFiles(spec)
  const permits = runs === 'member' ? permitDirs(spec).durable : ''
  return changes(
    runs === 'member'
      ? 'disarm the dead-man switch, and make the Raft permit durable'
      : 'disarm the dead-man switch',
    sh('disarm-dead-man.sh', { dir, lock, armed, disarmed, key: textOf(key), permits }),
  )
}

/** Ends the dead-man on a way back, whatever it is about to do: first its process, which is proved gone. */
export function endDeadMan(spec: NodeSpec): Command {
  const { dir, armed, disarmed } = deadManFiles(spec)
  return changes(
    'end the dead-man switch',
    script(
      `. unit-control.sh
end_unit "$1"
rm -f "$2" "$3"
if [ -d "$4" ]; then sync "$4"; fi`,
      deadManUnit(spec),
      armed,
      disarmed,
      dir,
    ),
    { timeoutMs: 60_000 },
  )
}

/** Removes the dead-man's unit and files; systemd must read its units again afterwards. Missing ones are fine. */
export function removeDeadMan(spec: NodeSpec): Command {
  const { dir, deadline } = deadManFiles(spec)
  return changes(
    'remove the dead-man switch',
    script(
      `systemctl stop "$1" 2>/dev/null || true
systemctl disable "$1" 2>/dev/null || true
rm -f "$2" "$4"
rm -rf "$3"
if [ -d "\${2%/*}" ]; then sync "\${2%/*}"; fi`,
      deadManUnit(spec),
      deadManUnitPath(spec),
      dir,
      deadline,
    ),
    { timeoutMs: 60_000 },
  )
}

/**
 * This attempt's key of the decision file and of the dead-man switches. It holds the epoch in which they were armed, so a
 * process that takes the run over can use them, and an older one cannot arm them again.
 */
export function fencingToken({
  run,
  attempt,
  epoch,
  facts,
}: Pick<StepContext, 'run' | 'attempt' | 'epoch'> & {
  readonly facts: { readonly arm?: { readonly epoch: number } }
}): DecisionKey {
  return { run, attempt, epoch: facts.arm?.epoch ?? epoch }
}
