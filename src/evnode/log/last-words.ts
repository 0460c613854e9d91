import { readLogLine } from './line.ts'

const linesMax = 4
const lineBytesMax = 200

/** The end of a node's log for a message. The usage that the node prints after an error is left out. */
export function lastWordsIn(log: string): string {
  const said = log
    .split('\n')
    .map(readLogLine)
    .map(({ message, fields }) => [message, fields['error']].filter(Boolean).join(': '))
    .filter((line) => /^\S/.test(line) && !/^(Usage|Aliases|(Global )?Flags):$/.test(line))
  const last = [...new Set(said.slice(-2 * linesMax))].slice(-linesMax)
  if (last.length === 0) return 'it logged nothing'
  return `its last lines: ${last.map((line) => JSON.stringify(line.slice(0, lineBytesMax))).join(', ')}`
}
