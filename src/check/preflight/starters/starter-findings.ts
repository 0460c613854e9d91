import { warmUpHome } from '../../../evm/warm-up/place.ts'
import { homeOfStart, isStartedAs, type NodeCommand } from '../../../evnode/unit/unit.ts'
import { unitVariable } from '../../../host/container/compose-file.ts'
import type { UnitState } from '../../../host/systemd/systemd.ts'
import type { NodeSpec } from '../../../runbook/node-spec.ts'
import { blocks, type Finding, type RawFinding, warns, whereIdle } from '../../../step-kit/finding.ts'
import type { HostProcess, StarterLine, Starters } from './starters.ts'

/** The processes that run this very node. */
export function nodeProcesses(spec: NodeSpec, { processes }: Starters): readonly HostProcess[] {
  const running = processes.filter(({ argv, workingDirectory, program }) => {
    const started = homeOfStart(argv, workingDirectory)
    if (started === null) return false
    // Without --home the node uses the application's default, and only the program identifies it.
    return started === '' ? program === spec.binary : started === spec.home
  })
  return running.filter((one) => !running.some((other) => isLauncherOf(one, other)))
}

/** `sudo`, `runuser`, `nohup` and the like wait for the node and have its command line in their own. */
const isLauncherOf = (one: HostProcess, other: HostProcess) => other.parentPid === one.pid

/**
 * What runs this node outside its unit, or could start it. The fence holds only the unit. `homes` are those of all
 * nodes of the runbook.
 */
export function starterFindings(
  spec: NodeSpec,
  starters: Starters,
  unit: Pick<UnitState, 'mainPid'>,
  homes: readonly string[] = [],
): RawFinding[] {
  return [
    ...nodeProcesses(spec, starters)
      .filter((one) => !isOfUnit(one, spec.unit, unit.mainPid))
      .map((one) => besideUnit(spec, one)),
    ...starters.triggers.map((name) =>
      whereIdle(
        `systemctl disable --now ${name}, at least until the migration is over`,
        warns('other-unit-starts-node', spec.name, {
          what: `${name} starts ${spec.unit} by itself`,
          why: 'the fence refuses such a start of the old sequencer, but after the migration it would start a member of the cluster',
          cure: `look at it: systemctl cat ${name}; change it so that it does not start ${spec.unit}, at least until the migration is over`,
          evidence: `systemctl show ${spec.unit}: TriggeredBy=${name}`,
        }),
      ),
    ),
    ...starters.lines.flatMap((line) => lineFindings(spec, line, homes)),
  ]
}

/** The members get the unit's command line, but the chain runs with the one its process was started with. */
export function startedOtherwise(
  spec: NodeSpec,
  { processes }: Starters,
  { mainPid }: Pick<UnitState, 'mainPid'>,
  command: NodeCommand,
): RawFinding[] {
  const running = processes.find(({ pid }) => pid === mainPid)?.argv
  if (running === undefined || isStartedAs(command, running)) return []
  return [
    warns('command-line-changed', spec.name, {
      what: `its process ${mainPid} was started with a different command line than ${spec.unit} has now`,
      why: 'the members get the command line of the unit, which may not fit the running chain',
      cure: `compare: systemctl cat ${spec.unit}; ps -ww -fp ${mainPid}; if the unit is right, restart the sequencer once before the migration`,
      evidence: `/proc/${mainPid}/cmdline is not the ExecStart of ${spec.unit}`,
    }),
  ]
}

function isOfUnit(
  { pid, parentPid, cgroup, variables }: HostProcess,
  unit: string,
  mainPid: number,
): boolean {
  if (mainPid !== 0 && (pid === mainPid || parentPid === mainPid)) return true
  // The container of a member belongs to its unit.
  if (variables.includes(unitVariable)) return true
  return cgroup.split(/[\s/]/).includes(unit)
}

const containerGroups = /docker|containerd|libpod|crio|kubepods|lxc/

export const isInContainer = ({ cgroup }: HostProcess) => containerGroups.test(cgroup)

/** The cure for a node in a container, for `init` and `check`. */
export const leaveContainer =
  'let a systemd unit run it: docs/docker-compose.md#leave-the-container has the commands, and the way back'

function besideUnit(spec: NodeSpec, one: HostProcess): Finding {
  const { pid, user } = one
  const evidence = `/proc/${pid} runs ${one.program} in ${one.workingDirectory}`
  return isInContainer(one)
    ? blocks('node-in-container', spec.name, {
        what: `process ${pid} runs this node in a container`,
        why: 'evha can block a systemd unit, but not a container that Docker starts',
        cure: leaveContainer,
        evidence,
      })
    : blocks('node-outside-unit', spec.name, {
        what: `process ${pid} of ${user} runs this node, outside of ${spec.unit}`,
        why: 'this process signs beside the unit, and evha cannot block it',
        cure: `ps -fp ${pid} shows the process and its user; let ${spec.unit} run the node instead`,
        evidence,
      })
}

function lineFindings(spec: NodeSpec, { file, line }: StarterLine, homes: readonly string[]): RawFinding[] {
  const home = line.includes(spec.binary) ? homeOfStart(line.split(/\s+/), '/') : null
  // Nodes of one runbook may share a host and a program if each has its own home; so may the full node beside a peer.
  if (home !== null && home !== spec.home && homes.includes(home)) return []
  if (home !== null && [spec.home, ...homes].some((one) => home === warmUpHome(one))) return []
  if (home !== null)
    return [
      blocks('script-starts-node', spec.name, {
        what: `${file} starts the node without its unit: ${line}`,
        why: 'evha cannot block such a start: the old sequencer would sign blocks beside the cluster, and fork the chain',
        cure: `take the line out of ${file}`,
        evidence: `grep ${spec.unit} ${file}`,
      }),
    ]
  // The unit of another chain may begin with the same name.
  const isNamed = line
    .split(/[^\w@.-]+/)
    .some((word) => word === spec.unit || `${word}.service` === spec.unit)
  if (!isNamed || !/\b(systemctl|service)\b/.test(line)) return []
  return [
    warns('script-controls-unit', spec.name, {
      what: `${file} may start or stop ${spec.unit}: ${line}`,
      why: 'evha blocks its starts, but not its stops: a stop during the cutover aborts the migration, and a later one takes a member down',
      cure: `take the line out of ${file}, at least until the migration is over`,
      evidence: `grep ${spec.unit} ${file}`,
    }),
  ]
}
