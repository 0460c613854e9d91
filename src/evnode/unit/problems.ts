import { advisedFailureOf } from '../../base/errors.ts'
import type { Problem } from '../config/problems.ts'
import { maySetSetting } from '../config/variables.ts'
import { dangerousNames, unitEnvironment } from './environment.ts'
import { type Unit, unitList, unitValue } from './file.ts'
import { nodeCommand } from './node-command.ts'

const yes = (value: string | undefined) => ['yes', 'true', 'on', '1'].includes(value?.toLowerCase() ?? '')

/** Blockers in the sequencer's unit. `moreNames` are names from its environment files. */
export function unitProblems(unit: Unit, moreNames: readonly string[] = []): readonly Problem[] {
  return [
    ...commandProblems(unit),
    ...assertProblems(unit),
    ...serviceProblems(unit),
    ...environmentProblems(unit, moreNames),
    ...passedProblems(unit),
  ]
}

function commandProblems(unit: Unit): readonly Problem[] {
  try {
    nodeCommand(unit)
    return []
  } catch (thrown) {
    const { message, hint } = advisedFailureOf(thrown)
    return [{ problem: message, why: 'evha must know and change the very command that runs', cure: hint }]
  }
}

/** systemd joins all asserts with `|` into one "either", so one of the operator's own would open the fence. */
function assertProblems(unit: Unit): readonly Problem[] {
  return unit.entries
    .filter(
      ({ section, key, value }) => section === 'Unit' && key.startsWith('Assert') && value.startsWith('|'),
    )
    .map(({ key, value }) => ({
      problem: `the unit has ${key}=${value}`,
      why: 'systemd takes all asserts with | as alternatives, so this one would let a fenced node start',
      cure: 'write it without the |, or take the line out',
    }))
}

function serviceProblems(unit: Unit): readonly Problem[] {
  const service = (key: string) => unitValue(unit, 'Service', key)
  const problems: Problem[] = []
  const type = service('Type')?.toLowerCase()
  if (type === 'forking' || type === 'oneshot' || type === 'notify') {
    problems.push({
      problem: `the unit has Type=${type}`,
      why: 'the node neither forks nor notifies: systemd could not tell whether it runs',
      cure: 'set Type=simple or Type=exec',
    })
  }
  if (yes(service('RemainAfterExit'))) {
    problems.push({
      problem: 'the unit has RemainAfterExit=yes',
      why: 'a dead node would be shown as running',
      cure: 'take the line out',
    })
  }
  if (yes(service('DynamicUser'))) {
    problems.push({
      problem: 'the unit has DynamicUser=yes',
      why: 'the owner of the files changes with every start, so nothing can be copied for it',
      cure: 'take the line out, and give the service a user of its own',
    })
  }
  return problems
}

function passedProblems(unit: Unit): readonly Problem[] {
  return unitList(unit, 'Service', 'PassEnvironment')
    .flatMap((line) => line.split(/\s+/))
    .filter(maySetSetting)
    .map((name) => ({
      problem: `the unit has PassEnvironment=${name}`,
      why: "that variable may override a setting of the node, and its value is each host's own",
      cure: `write the setting into evnode.yaml, and take ${name} out of PassEnvironment=`,
    }))
}

function environmentProblems(unit: Unit, moreNames: readonly string[]): readonly Problem[] {
  return dangerousNames([...unitEnvironment(unit), ...moreNames]).map(({ name, why }) => ({
    problem: `the environment of the unit sets ${name}`,
    why,
    cure: `take ${name} out of Environment= or of the environment file`,
  }))
}
