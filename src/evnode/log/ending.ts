// A process that the kernel or the Go runtime ends logs no error of the node.
import { type LogLine, readLogLine } from './line.ts'

const bySystemd =
  /^\S+\.service: (Main process exited, .*|Failed with result .*|Failed at step .*|A process of this unit has been killed by the OOM killer\.)$/

/** What systemd says in this line about a process that has failed; undefined for any other line. */
export function failureIn(message: string): string | undefined {
  const said = bySystemd.exec(message)?.[1]
  return said?.includes('status=0/') ? undefined : said
}

/** The process has not ended by itself, so nothing points to its store. */
export const wasKilled = (ending: string): boolean => ending.includes('code=killed, status=9/KILL')

/** systemd's lines about one end lie this close together. */
const systemdLinesMax = 4
const charsMax = 200

/** How the last process in a unit's journal has failed, in its own last output and systemd's words; '' when none has. */
export function endingIn(log: string): string {
  const lines = log.split('\n').filter(Boolean).map(readLogLine)
  const last = lines.findLastIndex(({ message }) => failureIn(message) !== undefined)
  if (last < 0) return ''
  const upToEnd = lines.slice(0, last + 1)
  const systemd = upToEnd.slice(-systemdLinesMax).flatMap(({ message }) => failureIn(message) ?? [])
  const own = upToEnd.slice(upToEnd.findLastIndex(({ message }) => /^Start(ed|ing) /.test(message)) + 1)
  const output = own.filter(({ message }) => failureIn(message) === undefined)
  // A trace follows the last formatted line, and its first line has the cause.
  const cause = output[output.findLastIndex(({ level }) => level !== undefined) + 1] ?? output.at(-1)
  const words = [cause?.message, cause?.fields['error']].filter(Boolean).join(': ').slice(0, charsMax)
  return `${words === '' ? 'it logged nothing' : `its last output: ${words}`}; systemd says: ${systemd.join(' ')}`
}

const isOfSystemd = ({ level, message }: LogLine, pattern: RegExp) =>
  level === undefined && pattern.test(message)

/** The journal from the start of the last process that has failed; all of it when it does not show such a start. */
export function sinceFailedStart(log: string): string {
  const texts = log.split('\n')
  const lines = texts.map(readLogLine)
  const before = lines.slice(0, 1 + lines.findLastIndex(({ message }) => failureIn(message) !== undefined))
  // A process may print its error before systemd says `Started`.
  const starts = [/^Starting /, /^Started /].map((one) =>
    before.findLastIndex((line) => isOfSystemd(line, one)),
  )
  return texts.slice(starts.find((at) => at >= 0) ?? 0).join('\n')
}

/** A start that has ended before the node ran. */
export interface RefusedStart {
  /** The last output of the command that failed: the guard, the fence, or the operator's own. Absent when systemd ran none. */
  readonly output?: readonly string[]
  readonly systemd: string
}

/** A stop kills a command that has done nothing wrong. */
const commandFailed = /\.service: (Control process exited, (?!code=killed).*|start-pre operation timed out.*)/
const notRun = /(?:Assertion|Dependency) failed for .*/
const nodeRan = /^Started |\.service: Main process exited, /
const outputLinesMax = 2

/** The unit's last start, if it was refused; null once the node has run again. */
export function refusedStartIn(log: string): RefusedStart | null {
  if (!commandFailed.test(log) && !notRun.test(log)) return null
  const all = log.split('\n').filter(Boolean).map(readLogLine)
  const lines = all
    .slice(1 + all.findLastIndex((line) => line.level !== undefined || nodeRan.test(line.message)))
    .map(({ message }) => message.slice(0, 2 * charsMax))
  const last = lines.findLastIndex((line) => commandFailed.test(line) || notRun.test(line))
  const said = lines[last] ?? ''
  if (notRun.test(said)) return { systemd: said }
  // A command that fails after the node's end has no start before it.
  const start = lines.slice(0, Math.max(0, last)).findLastIndex((line) => line.startsWith('Starting '))
  if (start < 0) return null
  const output = lines.slice(start + 1, last).filter((line) => !commandFailed.test(line))
  return { output: output.slice(-outputLinesMax), systemd: commandFailed.exec(said)?.[1] ?? said }
}
