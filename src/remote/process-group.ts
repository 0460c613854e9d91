import { quoteAll } from './render.ts'

/**
 * Closing a channel, or a signal through sshd, leaves the process running. So every command runs in its own process
 * group, prints the group on its first line of stderr, and a second command kills it.
 */
export interface ProcessGroup {
  readonly id: number
  /** Start of the group's first process, in clock ticks since boot, which distinguishes a reused number. */
  readonly startTicks: string
}

/** The fields of /proc/PID/stat up to the start of the process; `g` is its group. */
const announced = 'a b c d g e f h i j k l m n o p q r s t u start rest'

/** Prints the group's number and start on stderr, after the nonce. If that fails, the command must not run. */
const announce = (nonce: '$0' | '$1'): string =>
  `
set -e
read -r ${announced} </proc/$$/stat
printf 'evha-group %s %s %s\\n' "${nonce}" "$$" "$start" >&2
set +e`.trim()

/**
 * Does the same as `exec "$@"` in a shell called `evha` with the variables `own`. If the command is itself a shell
 * called `evha` with a script, this shell runs the script without these variables, which saves the host a program.
 */
export const becomeCommand = (own: string): string =>
  `
if [ "$1 $2 $4" = 'sh -c evha' ]; then
  script=$3
  shift 4
  eval "unset script ${own}; $script"
  exit
fi
exec "$@"`.trim()

/** Becomes the command, as the leader of its own group. */
const become = `
[ "$g" = "$$" ] || exec setsid "$@"
exec "$@"`.trim()

/** Text for the host's login shell that runs `argv` in its own process group. */
export function launchText(argv: readonly string[], nonce: string, asRoot: boolean): string {
  return loginText(['sh', '-c', `${announce('$0')}\n${become}`, nonce, ...argv], asRoot)
}

/**
 * Text for the host's login shell that becomes `argv`. It is base64, because a login shell may be fish or csh, and all
 * shells read one word without newlines and quotes alike. The umask is set, because with a login's 027 or 077 the
 * node's user could not read new files.
 */
export function loginText(argv: readonly string[], asRoot: boolean): string {
  const packed = Buffer.from(`exec ${quoteAll(argv)}`).toString('base64')
  return `exec ${asRoot ? 'sudo -n -- ' : ''}sh -c 'umask 022; eval "$(echo "$0" | base64 -d)"' ${packed}`
}

/**
 * A shell that reads one command a line, runs each in its own process group, and marks its end on both outputs, right
 * after the command's own output: `MARK CODE` on stdout and `MARK` on stderr, each with a newline.
 */
export const waitingShellArgv: readonly [string, ...string[]] = [
  'sh',
  '-c',
  `
launch=$1 nl='
'
while IFS= read -r line; do
  eval "set -- $line"
  mark=$1 fed=$2 in=$3
  shift 3
  [ "$fed" != become ] || exec "$@"
  if [ "$fed" = fed ]; then printf %s "$in" | setsid sh -c "$launch" evha "$mark" "$@"
  else setsid sh -c "$launch" evha "$mark" "$@" </dev/null; fi
  printf '%s %s\\n' "$mark" "$?"
  in=
  printf '%s\\n' "$mark" >&2
done`.trim(),
  'evha',
  `${announce('$1')}\nshift\n${becomeCommand(announced)}`,
]

/** How a waiting shell runs a command: with this text as stdin, with no input, or by becoming it with all streams. */
export type Feeding = { readonly text: string } | 'nothing' | 'become'

/** The line that makes a waiting shell run `argv`. `read -r` reads it, so a variable replaces each newline. */
export function waitingShellLine(argv: readonly string[], mark: string, feeding: Feeding): string {
  const words = typeof feeding === 'string' ? [feeding, ''] : ['fed', feeding.text]
  return `${quoteAll([mark, ...words, ...argv]).replaceAll('\n', `'"$nl"'`)}\n`
}

/**
 * Shell functions. `has_members` is true while group $1 has a live process, and also when grep is missing or killed. Its exit 2
 * counts as no match, because processes end during every look. `same` is true while the group is still the one that evha started.
 * `clock` sets `now` in milliseconds since boot. `stop_group` waits $3 ms after TERM and $4 ms after KILL. It goes by the clock,
 * because a look takes longer on a busy host.
 */
export const processGroupFunctions = `
has_members() {
  LC_ALL=C grep -qszE -e "\\) [^ZXx] [0-9]+ $1 [^)]*$" -e "^$1 .*\\) [^ZXx] [^)]*$" /proc/[0-9]*/stat && return
  [ $? -gt 2 ]
}
clock() {
  IFS='. ' read -r now hundredths rest </proc/uptime
  now=$((now * 1000 + (1$hundredths - 100) * 10))
}
same() {
  line=
  { read -r line <"/proc/$1/stat"; } 2>/dev/null || return 0
  want=$2
  set -- \${line##*) }
  [ "\${20}" = "$want" ]
}
stop_group() {
  same "$1" "$2" || return 0
  for sig in TERM KILL; do
    grace=$3
    [ $sig = TERM ] || grace=$4
    clock
    ends=$((now + grace))
    while has_members "$1"; do
      [ "$now" -le "$ends" ] || continue 2
      kill -s $sig -- "-$1" 2>/dev/null || kill -s $sig "$1" 2>/dev/null || :
      sleep 0.1
      clock
    done
    return 0
  done
  return 1
}`.trim()

/** Sends TERM, waits, sends KILL and waits, each for a limited time. Exit 0 when the whole group is gone, else 1. */
export function stopGroupArgv(group: ProcessGroup, grace: { termMs: number; killMs: number }): string[] {
  const text = `${processGroupFunctions}\nstop_group "$1" "$2" "$3" "$4"\n`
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
