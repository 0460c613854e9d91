// The machine's processes, for tests that ask what has outlived a command.

import { execFileSync } from 'node:child_process'

/** Other test files run beside this one, and some pass whole shell programs as arguments. So the list can have megabytes. */
function living(): { readonly group: number; readonly line: string }[] {
  const list = execFileSync('ps', ['-eo', 'pgid=,stat=,args='], {
    encoding: 'utf8',
    maxBuffer: 64 * 1_024 * 1_024,
  })
  return list
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => /^\d+ +[^Z ]/.test(line))
    .map((line) => ({ group: Number.parseInt(line, 10), line }))
}

/** The processes of a group, without zombies. */
export const membersOf = (group: number): string[] =>
  living().flatMap((one) => (one.group === group ? [one.line] : []))

/** The processes that still run a `sleep` of this length. */
export const sleepers = (seconds: number | string): string[] =>
  living().flatMap(({ line }) => (line.endsWith(` sleep ${seconds}`) ? [line] : []))
