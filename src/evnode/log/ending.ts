// A process that the kernel or the Go runtime ends logs no error of the node.
import { readLogLine } from './line.ts'

const bySystemd =
  /^\S+\.service: (Main process exited, .*|Failed with result .*|Failed at step .*|A process of this unit has been killed by the OOM killer\.)$/

/** What systemd says in this line about a process that has failed; undefined for any other line. */
export function failureIn(message: string): string | undefined {
  const said = bySystemd.exec(message)?.[1]
  return said?.includes('status=0/') ? undefined : said
}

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
