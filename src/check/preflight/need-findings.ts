import { reads, sh } from '../../base/command.ts'
import { planClient } from '../../evm/install/plan.ts'
import { executionClientOf } from '../../evnode/execution.ts'
import { homeFiles } from '../../evnode/home.ts'
import { type NeedKind, type UnitNeed, unitNeeds } from '../../evnode/unit/needs.ts'
import { raftUnit } from '../../evnode/unit/raft.ts'
import { nodeCommand, parseUnit, type Unit, unitList } from '../../evnode/unit/unit.ts'
import { endsContainer } from '../../host/container/contained.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { blocks, type Finding, warns } from '../../step-kit/finding.ts'
import { runOk } from '../../step-kit/run-command.ts'
import type { Host, StepContext } from '../../step-kit/step.ts'

/** Prints the index of each missing thing. */
export const findNeeds = (needed: readonly UnitNeed[]) =>
  reads(
    'look for everything that the unit names',
    sh('find-missing-needs.sh', {}, ...needed.flatMap(({ kind, name }) => [kind, name])),
  )

/** The missing things, from that output. */
export const readMissing = (needed: readonly UnitNeed[], printed: string): readonly UnitNeed[] =>
  printed.split('\n').flatMap((line) => needed[Number(line === '' ? Number.NaN : line)] ?? [])

const words: Readonly<Record<NeedKind, { readonly what: string; readonly seen: string }>> = {
  unit: { what: 'the unit', seen: 'systemctl show -p LoadState' },
  group: { what: 'the group', seen: 'getent group' },
  directory: { what: 'the directory', seen: 'test -d' },
  path: { what: 'the path', seen: 'test -e' },
  program: { what: 'the program', seen: 'command -v' },
}

/**
 * Things that the sequencer's unit names and a host lacks. The source had them at its last start and needs them again
 * if the chain returns to it.
 */
export function needFindings(
  spec: NodeSpec,
  missing: readonly UnitNeed[],
  source: NodeSpec,
  user: string,
): Finding[] {
  const isSource = spec.name === source.name
  return missing.map((need) => {
    const { kind, name, written } = need
    const group = ['groupadd', '--system', name] as const
    return {
      ...blocks('unit-need-missing', spec.name, {
        what: `${words[kind].what} ${name} is missing, but the unit of ${source.name} has ${written}`,
        why: isSource
          ? "the sequencer's unit could not start again, not even after an abort or a rollback"
          : "the members get the sequencer's unit, and would not start while the chain is down",
        cure: cureOf(need, source, user, isSource),
        evidence: `${words[kind].seen} ${name} finds nothing`,
      }),
      ...(kind === 'group' ? { fix: { commands: [group], undo: `groupdel ${name}` } } : {}),
    }
  })
}

/** No cure touches the running node: a unit that systemd reads again keeps running as it was started. */
function cureOf(
  { kind, name, written }: UnitNeed,
  source: NodeSpec,
  user: string,
  isSource: boolean,
): string {
  switch (kind) {
    case 'unit': {
      const weaker = written.replace(/^\w+/, 'Wants')
      return `install ${name}${isSource ? '' : ' there'}; or, if the node does not need it, write ${weaker} instead on ${source.name} and type: systemctl daemon-reload`
    }
    case 'group':
      return `groupadd --system ${name}`
    case 'directory':
      return `install -d${user === '' ? '' : ` -o ${user}`} ${name}`
    default:
      return isSource
        ? `bring ${name} back`
        : `copy ${name} from ${source.name}, with its owner and mode; or write a - before it in the unit, so that it may be missing`
  }
}

/**
 * Checks that a host has everything that its future unit names; on the source, the live unit. What evha installs itself
 * counts as present.
 */
export async function inspectNeeds(
  context: StepContext,
  host: Host,
  live: Unit,
  user: string,
): Promise<Finding[]> {
  const { spec } = host
  const source = context.source.spec
  const { home, binary } = spec
  const unit = spec.name === source.name ? live : parseUnit(raftUnit(live, { home, binary }).text)
  const { configDir, data } = homeFiles(home)
  const installed = [home, configDir, data, spec.raftDir, user]
  const needed = unitNeeds(unit).filter(({ name }) => spec.name === source.name || !installed.includes(name))
  if (needed.length === 0) return []
  const missing = readMissing(needed, await runOk(context, host, findNeeds(needed)))
  const flags = missing.some(({ kind }) => kind === 'unit') ? executionClientOf(nodeCommand(live)) : null
  const client = flags === null ? null : await planClient(context, { from: context.source, host }, flags)
  return needFindings(
    spec,
    missing.filter(({ name }) => name !== client?.unit),
    source,
    user,
  )
}

/** The unit's other commands may do harm when several hosts run them. */
export function commandFindings(source: NodeSpec, unit: Unit): Finding[] {
  const listed = (keys: readonly string[]) =>
    keys.flatMap((key) =>
      unitList(unit, 'Service', key)
        .filter((line) => !endsContainer(line))
        .map((line) => `${key}=${line}`),
    )
  const found = (commands: readonly string[], when: string) =>
    commands.map((command) =>
      warns('unit-command', source.name, {
        what: `its unit has ${command}`,
        why: `the members get the same unit, and each runs this command ${when}`,
        cure: `make sure that it does no harm on another host while ${source.name} produces, such as taking over an address; else give it a separate unit`,
        evidence: `systemctl cat ${source.unit}`,
      }),
    )
  return [
    ...found(
      listed(['ExecStartPre', 'ExecStartPost']),
      'in the trial start, while the chain runs, and at every start',
    ),
    ...found(
      listed(['ExecStop', 'ExecStopPost']),
      'when the unit stops; evha does not test that before the cutover',
    ),
  ]
}
