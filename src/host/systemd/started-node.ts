import { type Command, reads, script } from '../../base/command.ts'
import { effectiveConfig, type StartedNode } from '../../evnode/config/effective.ts'
import { maySetSetting } from '../../evnode/config/variables.ts'
import { withoutDaStart } from '../../evnode/unit/da-start.ts'
import { environmentFiles, mayHaveSettingVariables, variablesOf } from '../../evnode/unit/environment.ts'
import { isOwnDropIn } from '../../evnode/unit/permit.ts'
import { needsEnvironment, nodeCommand, parseUnit, specifiersOf, type Unit } from '../../evnode/unit/unit.ts'
import { runOk } from '../../step-kit/run-command.ts'
import type { CommonContext, Host } from '../../step-kit/step.ts'
import { readFile, readSecretFile } from '../files/files.ts'
import { readUnit, showUnit, type UnitState } from './systemd.ts'
import { configPath } from './unit-files.ts'

/** Runs a command that only reads, and returns its output. */
export type ReadCommand = (command: Command) => Promise<string>

/** A unit of a host as systemd has loaded it. */
export interface UnitPlace extends Pick<UnitState, 'fragmentPath' | 'dropIns' | 'user'> {
  readonly name: string
}

export interface ReadUnit {
  readonly unit: Unit
  readonly unitText: string
}

/**
 * The files of a unit, and the values on that host of its variables. Environment files may hold secrets, so they are
 * never kept.
 */
export async function readUnitOf(hear: ReadCommand, place: UnitPlace): Promise<ReadUnit> {
  const [text = '', ...dropIns] = await Promise.all(
    [place.fragmentPath, ...place.dropIns].map((path) => hear(readFile(path))),
  )
  const unitText = `${text}\n`
  const named = dropIns.map((one, i) => ({
    name: place.dropIns[i]?.split('/').at(-1) ?? '',
    text: `${one}\n`,
  }))
  const specifiers = specifiersOf(place.name)
  const unit = parseUnit(withoutDaStart(unitText), named, { specifiers })
  return { unit: await withVariables(hear, unit, place.user), unitText }
}

/** The unit with the variables of one host. `orElse` reads the host from which it will get the files that it lacks. */
export async function withVariables(
  hear: ReadCommand,
  unit: Unit,
  user: string,
  orElse?: ReadCommand,
): Promise<Unit> {
  if (!needsEnvironment(unit) && !mayHaveSettingVariables(unit)) return unit
  const files = environmentFiles(unit).map(({ path }) => path)
  const read = async (on: ReadCommand) => readSurroundings(await on(inspectSurroundings(user, files)))
  const { login, texts } = await read(hear)
  const others = orElse === undefined ? [] : (await read(orElse)).texts
  const variables = variablesOf(
    unit,
    login,
    files.map((_, i) => texts[i] || (others[i] ?? '')),
  )
  const filled = { ...unit, surroundings: { specifiers: unit.surroundings.specifiers, variables } }
  if (![...variables.keys()].some(maySetSetting)) return filled
  const program = await hear(resolveProgram(nodeCommand(filled).binary))
  return { ...filled, surroundings: { ...filled.surroundings, program: program.trim() } }
}

/** The node takes the names of its variables from its real file. A future member may not have that file yet. */
const resolveProgram = (binary: string) =>
  reads(
    `resolve the links of ${binary}`,
    script('case $1 in /*) ;; *) set -- "$(command -v "$1")" ;; esac\nreadlink -f "$1" || echo "$1"', binary),
  )

const inspectSurroundings = (user: string, files: readonly string[]) =>
  reads(
    'read the environment of the unit',
    script(
      `if [ -n "$1" ]; then getent passwd "$1"; else echo; fi
shift
for file in "$@"; do
  if [ -f "$file" ]; then base64 -w 0 -- "$file"; fi
  echo
done`,
      user,
      ...files,
    ),
    { sensitive: true },
  )

function readSurroundings(printed: string): {
  login: Readonly<Record<string, string>>
  texts: readonly string[]
} {
  const [entry = '', ...texts] = printed.split('\n')
  const [name = '', , , , , home = '', shell = ''] = entry.split(':')
  return {
    login: name === '' ? {} : { HOME: home, LOGNAME: name, USER: name, SHELL: shell },
    texts: texts.map((text) => Buffer.from(text, 'base64').toString('utf8')),
  }
}

/**
 * A node as its host would start it. It is read when needed and never kept, because its configuration may hold a token.
 */
export interface NodeFiles extends StartedNode, ReadUnit {
  readonly unitState: UnitState
  /** Absolute paths, without evha's own. */
  readonly dropIns: readonly string[]
}

export async function readNodeFiles(context: CommonContext, host: Host): Promise<NodeFiles> {
  const { spec } = host
  const hear: ReadCommand = (command) => runOk(context, host, command)
  const unitState = readUnit(await hear(showUnit(spec.unit)))
  const dropIns = unitState.dropIns.filter((path) => !isOwnDropIn(path))
  const [read, configText] = await Promise.all([
    readUnitOf(hear, { ...unitState, dropIns, name: spec.unit }),
    hear(readSecretFile(configPath(spec))),
  ])
  return { ...read, unitState, dropIns, configText: `${configText}\n` }
}

/** The configuration that the node of this host runs with. */
export const configOn = async (context: CommonContext, host: Host) =>
  effectiveConfig(await readNodeFiles(context, host))
