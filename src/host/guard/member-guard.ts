import { dirname } from 'node:path/posix'
import { type Command, changes, reads, script, sh } from '../../base/command.ts'
import { rethrowIfStopped } from '../../base/errors.ts'
import { shellFile, withLibraries } from '../../base/shell-files.ts'
import { drivesClient, evmDatabase } from '../../evnode/execution.ts'
import { execQuote } from '../../evnode/unit/exec-start.ts'
import { guardDropInName } from '../../evnode/unit/permit.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { runOk, stretched } from '../../step-kit/run-command.ts'
import type { CommonContext, Host } from '../../step-kit/step.ts'
import { permitDirs } from '../fence/permits.ts'
import { notAsInstalled } from '../files/install-file.ts'
import { fileExists } from '../files/swap.ts'
import { exemptionFile } from '../packages/needrestart.ts'
import { formerPlace, spareDir } from '../systemd/spare-dir.ts'
import { isUnitUp, unitStateOn } from '../systemd/unit-state.ts'

// The guard keeps a stale member from signing, and restarts one that hangs or is behind (docs/dev/decisions/0013).

export const guardProgramName = 'evha-guard.sh'

/** Only root writes where the program lies. */
export const guardFiles = ({ paths, unit }: NodeSpec) => ({
  guard: `evha-guard-${unit}`,
  unitFile: `${paths.units}/evha-guard-${unit}`,
  program: `${spareDir({ paths, unit })}/${guardProgramName}`,
  values: `${spareDir({ paths, unit })}/evha-guard.values`,
  dropIn: `${paths.units}/${unit}.d/${guardDropInName}`,
  spare: `${spareDir({ paths, unit })}/${guardDropInName}`,
  kept: `${paths.evha}/guard`,
  volatile: `${paths.run}/guard`,
})

/** Raft sends an IPv6 address in its shortest form, and the filter matches that text. */
const asRaftSendsIt = (address: string) =>
  address.includes(':') ? new URL(`http://[${address}]`).hostname.slice(1, -1) : address

function guardTexts(spec: NodeSpec) {
  const { guard, program, dropIn, kept, volatile } = guardFiles(spec)
  const words = [
    ...[spec.unit, spec.binary, spec.home, spec.db === evmDatabase ? 'client' : 'own', spec.raftDir],
    ...[asRaftSendsIt(spec.address), spec.raftPort, spec.rpc.host, spec.rpc.port],
    ...[kept, volatile, `${permitDirs(spec).durable}/single`, dropIn],
    ...(spec.remedies === false ? ['off'] : []),
  ]
  const call = (verb: string) => `/bin/bash ${execQuote(program)} ${verb}`
  return {
    valuesText: words.join('\n'),
    programText: withLibraries(shellFile('member-guard.sh')).trimEnd(),
    unitText: [
      `# Written by evha. Runs beside each process of ${spec.unit}. Without it that member cannot sign.`,
      '[Unit]',
      `Description=evha's guard of ${spec.unit}`,
      'StartLimitIntervalSec=0',
      `ConditionPathExists=${program.replaceAll('%', '%%')}`,
      '[Service]',
      `ExecStartPre=${call('try')}`,
      `ExecStart=${call('watch')}`,
      `ExecStopPost=${call('after')}`,
      'Restart=on-failure',
      'RestartSec=1s',
      'TimeoutStopSec=10s',
      'OOMScoreAdjust=-900',
    ].join('\n'),
    dropInText: [
      '# Written by evha. This member signs only after its guard has compared its store with its Raft log.',
      '[Unit]',
      // A shutdown stops units in the opposite order, and a planned stop needs these two.
      `After=network.target ${guard}`,
      '[Service]',
      `ExecStartPre=+${call('before')}`,
      `ExecStartPost=-+/bin/systemctl --no-block start ${execQuote(guard)}`,
      `ExecStop=-+${call('stop')}`,
      // A rollback opens the store twice.
      'TimeoutStartSec=10min',
    ].join('\n'),
  }
}

/** Safe beside a running node. The guard does nothing while the host has the permit of the single sequencer. */
export function installGuard(spec: NodeSpec): Command {
  const { guard, program, unitFile, dropIn, spare, values } = guardFiles(spec)
  const { programText, unitText, dropInText, valuesText } = guardTexts(spec)
  return changes(
    'install the guard that keeps a stale member from signing',
    sh('install-guard.sh', {
      guard,
      program,
      unitFile,
      unitText,
      dropIn,
      dropInText,
      values,
      valuesText,
      exemptions: exemptionFile(spec, spec.unit),
      member: spec.unit,
      hasClient: drivesClient(spec) ? 'yes' : '',
      spare,
    }),
    // It may have to install iptables and curl.
    { stdin: programText, timeoutMs: 180_000 },
  )
}

/** Whether the drop-in that systemd reads runs a guard, of whichever release. */
async function isGuarded(context: CommonContext, host: Host): Promise<boolean> {
  const { dropIn, spare } = guardFiles(host.spec)
  const { dropIns } = await unitStateOn(context, host)
  const read = script('cat -- "$1" 2>/dev/null || :', dropIns.includes(spare) ? spare : dropIn)
  return (await runOk(context, host, reads("read the guard's drop-in", read))).includes(guardProgramName)
}

/**
 * The first file of the guard that is missing, or of another release; null when there is none. It is the drop-in only for a member that
 * starts without a guard; otherwise that file's directory stands for it.
 */
export async function guardDrift(context: CommonContext, host: Host): Promise<string | null> {
  const [files, texts] = [guardFiles(host.spec), guardTexts(host.spec)]
  const file = (path: string, text: string) => ({ path, text: `${text}\n`, mode: 0o644, owner: '' })
  const drift = await notAsInstalled(context, host, [
    file(files.program, texts.programText),
    file(files.values, texts.valuesText),
    file(files.unitFile, texts.unitText),
    file(files.spare, texts.dropInText),
    file(files.dropIn, texts.dropInText),
  ])
  if (drift === null) return null
  if (!(await isGuarded(context, host))) return files.dropIn
  return drift === files.dropIn ? dirname(drift) : drift
}

/** A host without the drop-in may be unable to have a guard. The program is written even where the guard then fails to start. */
export async function hasOldGuard(context: CommonContext, host: Host): Promise<boolean> {
  const { program } = guardFiles(host.spec)
  const current = { path: program, text: `${guardTexts(host.spec).programText}\n`, mode: 0o644, owner: '' }
  return (await notAsInstalled(context, host, [current])) !== null && isGuarded(context, host)
}

/** systemd starts the guard a moment after the member's process. */
const guardStartMs = 2_000

/** True when a process of the member runs without the guard that this host had. A new leader then stays behind its filter. */
export async function isGuardStopped(context: CommonContext, host: Host): Promise<boolean> {
  const { guard, volatile } = guardFiles(host.spec)
  if (!(await fileExists(context, host, `${volatile}/booted`))) return false
  const unguarded = async () => {
    if (await isUnitUp(context, host, guard)) return null
    const { active, invocation } = await unitStateOn(context, host)
    return active === 'active' ? invocation : null
  }
  const first = await unguarded()
  if (first === null) return false
  await context.sleep(stretched(context, guardStartMs))
  return (await unguarded()) === first
}

/** For a member of a running cluster: a host that cannot have the guard must not stop a repair, and `check` names it. */
export async function guardIfPossible(context: CommonContext, host: Host): Promise<void> {
  try {
    await runOk(context, host, installGuard(host.spec))
  } catch (thrown) {
    rethrowIfStopped(thrown)
    context.tell(`${thrown.message}. Without its guard this member may sign a height twice after a power cut`)
  }
}

/** For the leader's host: its guard makes `successor` stand for election. Without a guard the command does that itself. */
export const handOver = (leader: NodeSpec, successor: NodeSpec): Command =>
  changes(`make ${successor.name} stand for election`, [
    'bash',
    '-c',
    withLibraries(`. guard-raft-port.sh
[ -e "$0/status" ] || { start_election "$1"; exit; }
echo "$1" > "$0/successor"
for _ in {1..40}; do [ ! -e "$0/successor" ] || sleep 0.2; done
rm -f "$0/successor"`),
    guardFiles(leader).volatile,
    `${successor.address}/${successor.raftPort}`,
  ])

/** For the leader's host. `id` tells this hold from an earlier one, whose time may end meanwhile. */
export const holdBarriers =
  ({ unit, address, raftPort, raftDir }: NodeSpec, id: number) =>
  (task: 'begin' | 'end' | 'executed'): Command =>
    changes(`keep the leader between two blocks (${task})`, [
      'bash',
      '-c',
      withLibraries('. hold-barriers.sh'),
      'bash',
      task,
      `${unit}-${id}`,
      asRaftSendsIt(address),
      String(raftPort),
      raftDir,
    ])

const pauseCommand = (what: string, task: 'begin' | 'end') => (spec: NodeSpec) =>
  changes(
    what,
    [
      'bash',
      '-c',
      withLibraries('. pause-da.sh'),
      'bash',
      task,
      spec.unit,
      spec.binary,
      spec.home,
      asRaftSendsIt(spec.address),
      String(spec.raftPort),
      guardFiles(spec).volatile,
    ],
    { timeoutMs: 30_000 },
  )

/** For a producer that is about to stop. It exits 0 when DA has refused the node's user; that ends with the node's process, or after a minute. */
export const pauseDa = pauseCommand('keep the producer from submitting to DA until it has stopped', 'begin')
export const resumeDa = pauseCommand('let the producer submit to DA again', 'end')

/** systemd must read its units again afterwards. */
export function removeGuard(spec: NodeSpec): Command {
  const { program, unitFile, dropIn, spare, kept, volatile, values } = guardFiles(spec)
  return changes(
    'remove the guard of a member',
    script(
      '. end-guard.sh\nend_guard "$1" "$2" "$3"\nrm -rf "$@"\nremove_spare_dir "${3%/*}"',
      unitFile,
      dropIn,
      spare,
      ...[program, values].flatMap((path) => [path, formerPlace(spec, path)]),
      kept,
      volatile,
      exemptionFile(spec, spec.unit),
    ),
  )
}
