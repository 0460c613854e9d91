import type { Command } from '../../base/command.ts'
import { shellFile, shellProgram } from '../../base/shell-files.ts'
import type { Host, StepContext } from '../../step-kit/step.ts'
import { type DecisionKey, textOf } from '../fence/decision.ts'
import { deadManFiles } from './place.ts'

/**
 * The script of a dead-man's unit: the values for dead-man-wait.sh, a function for each command that the file lists as
 * `#   name`, and the file's code. Several commands under one name run in order, up to the first failure.
 */
export function watching(
  { ops }: Pick<StepContext, 'ops'>,
  { spec }: Host,
  key: DecisionKey,
  file: string,
  commands: Readonly<Record<string, Command | readonly Command[]>>,
): string {
  const { dir, armed, lock, deadline } = deadManFiles(spec)
  const functions = [...shellFile(file).matchAll(/^# {3}(\w+)/gm)].map(([, name = '']) => {
    const given = commands[name]
    if (given === undefined) throw new Error(`${file} got no ${name}`)
    const lines = [given].flat().map(({ argv }) => ops.shellText(argv))
    return `${name}() {\n${lines.join(' || return\n') || ':'}\n}`
  })
  return `# Written by evha: the dead-man of ${spec.name} in the run and attempt ${textOf(key)}.
set -- ${ops.shellText([dir, armed, lock, deadline, textOf(key)])}
${functions.join('\n')}
${shellProgram(file).text}
`
}
