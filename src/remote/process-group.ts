import { quoteAll } from '../base/quote.ts'
import { shellProgram, withLibraries } from '../base/shell-files.ts'

/**
 * Closing a channel, or a signal through sshd, leaves the process running. So every command runs in its own process
 * group, prints the group on its first line of stderr, and a second command kills it.
 */
export interface ProcessGroup {
  readonly id: number
  /** Start of the group's first process, in clock ticks since boot, which distinguishes a reused number. */
  readonly startTicks: string
}

/** Runs `argv` in its own process group. */
export function launchArgv(argv: readonly string[], nonce: string): string[] {
  const text = withLibraries('nonce=$0\n. announce-group.sh\n[ "$g" = "$$" ] || exec setsid "$@"\nexec "$@"')
  return ['sh', '-c', text, nonce, ...argv]
}

/**
 * Text for the host's login shell that becomes `argv`. It is base64, because a login shell may be fish or csh, and all
 * shells read one word without newlines and quotes alike. The umask is set, because with a login's 027 or 077 the
 * node's user could not read new files. The PATH of sudo may lack /usr/local, which that of a unit has. `sudo` has
 * sudo's options; without them the login's user runs it.
 */
export function loginText(argv: readonly string[], sudo?: string): string {
  const packed = Buffer.from(`exec ${quoteAll(argv)}`).toString('base64')
  return `exec ${sudo === undefined ? '' : `sudo ${sudo} -- `}sh -c 'umask 022; PATH=$PATH:/usr/local/sbin:/usr/local/bin; eval "$(echo "$0" | base64 -d)"' ${packed}`
}

export const waitingShellArgv: readonly [string, ...string[]] = [
  'sh',
  '-c',
  shellProgram('waiting-shell.sh').text,
  'evha',
  withLibraries(`nonce=$1 own='nonce a b c d e f g h i j k l m n o p q r s t u start rest'
shift
. announce-group.sh
. become-command.sh`),
]

/** How a waiting shell runs a command: with this text as stdin, with no input, or by becoming it with all streams. */
export type StdinMode = { readonly text: string } | 'nothing' | 'become'

/** The line that makes a waiting shell run `argv`. `read -r` reads it, so a variable replaces each newline. */
export function waitingShellLine(argv: readonly string[], mark: string, feeding: StdinMode): string {
  const words = typeof feeding === 'string' ? [feeding, ''] : ['fed', feeding.text]
  return `${quoteAll([mark, ...words, ...argv]).replaceAll('\n', `'"$nl"'`)}\n`
}

/** Sends TERM, waits, sends KILL and waits, each for a limited time. Exit 0 when the whole group is gone, else 1. */
export function stopGroupArgv(group: ProcessGroup, grace: { termMs: number; killMs: number }): string[] {
  const text = withLibraries('. process-group.sh\nstop_group "$1" "$2" "$3" "$4"\n')
  const { id, startTicks } = group
  return ['sh', '-c', text, 'evha', String(id), startTicks, String(grace.termMs), String(grace.killMs)]
}

/** Finds the launcher's line in a stderr stream and passes everything else on. */
export interface GroupFinder {
  readonly group: ProcessGroup | undefined
  /** The command's own stderr in these bytes. */
  feed(bytes: Buffer): Buffer
  /** The bytes still held back at the end of the stream. */
  rest(): Buffer
}

/** How much output of a login shell may come before the launcher's line. */
const noiseBytesMax = 64 * 1024
const nothing = Buffer.alloc(0)

export function groupFinder(nonce: string): GroupFinder {
  const line = new RegExp(`evha-group ${nonce} (\\d+) (\\d+)\\n`)
  let held = nothing
  let group: ProcessGroup | undefined
  let over = false
  return {
    get group() {
      return group
    },
    feed(bytes) {
      if (over) return bytes
      held = Buffer.concat([held, bytes])
      const text = held.toString('latin1')
      const found = line.exec(text)
      if (found === null) {
        if (held.length <= noiseBytesMax) return nothing
        over = true
        return held
      }
      over = true
      group = { id: Number(found[1]), startTicks: String(found[2]) }
      const after = found.index + found[0].length
      return Buffer.concat([held.subarray(0, found.index), held.subarray(after)])
    },
    rest() {
      if (over) return nothing
      over = true
      return held
    },
  }
}
