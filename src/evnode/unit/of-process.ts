import { posix } from 'node:path'
import { keyOfFlag, settings } from '../config/settings.ts'
import { execQuote } from './exec-start.ts'
import { homeOfStart } from './node-command.ts'

/** A node that runs without a unit. */
export interface RunningNode {
  /** The absolute path of the program, in place of argv's first word. */
  readonly program: string
  readonly argv: readonly string[]
  readonly user: string
  readonly workingDirectory: string
  /** The names of its environment variables. */
  readonly variables: readonly string[]
}

/** Names that any login or shell sets and the node does not read. */
const usual = new Set(
  'PATH HOME USER LOGNAME SHELL PWD OLDPWD SHLVL TERM LANG LANGUAGE MAIL TZ _ XDG_SESSION_ID XDG_RUNTIME_DIR XDG_SESSION_TYPE XDG_SESSION_CLASS XDG_DATA_DIRS DBUS_SESSION_BUS_ADDRESS SSH_CLIENT SSH_CONNECTION SSH_TTY SUDO_USER SUDO_UID SUDO_GID SUDO_COMMAND LS_COLORS LESSOPEN LESSCLOSE TMUX TMUX_PANE STY WINDOW COLORTERM HISTCONTROL'.split(
    ' ',
  ),
)

/** Those that a login, systemd or Docker set. */
const ofStarter =
  /^((LC|SSH|XDG|TERM)_.*|MANAGERPID|MOTD_SHOWN|HOSTNAME|INVOCATION_ID|JOURNAL_STREAM|SYSTEMD_.*|MEMORY_PRESSURE_.*|NOTIFY_SOCKET|LISTEN_.*|[A-Z]+_DIRECTORY)$/

/** Whether somebody has set a variable for this process. */
export const isOwnVariable = (name: string): boolean => !usual.has(name) && !ofStarter.test(name)

/** This setting knows no quotes, so a line break in the name would begin another one, and a backslash would swallow the next. */
const directoryValue = (path: string) => path.replaceAll(/[\p{Cc}\\]/gu, '?').replaceAll('%', '%%')

/** A unit that starts the same command as the same user; the operator reads it before using it. */
export function unitOfProcess(node: RunningNode): string {
  const own = node.variables.filter((name) => /^\w+$/.test(name) && isOwnVariable(name))
  const command = [node.program, ...node.argv.slice(1)].map(execQuote).join(' ')
  return `# Written by evha from the running process. Read it before you install it.
${own.length === 0 ? '' : `# The process also has these variables; add an Environment= for each the node needs: ${own.join(' ')}\n`}[Unit]
Description=ev-node sequencer
Wants=network-online.target
After=network-online.target

[Service]
User=${node.user}
WorkingDirectory=${directoryValue(node.workingDirectory)}
ExecStart=${command}
Restart=on-failure
RestartSec=1s
TimeoutStopSec=40s

[Install]
WantedBy=multi-user.target
`
}

/** Whether a flag names a path that begins at the working directory. For a flag that the table lacks its name decides. */
function namesPath(flag: string): boolean {
  const { is = 'evha', isInHome } = settings.get(keyOfFlag(flag)) ?? {}
  return is === 'evha' ? /^--?(home|.*[._-](file|dir|path))$/.test(flag) : is === 'path' && !isInHome
}

/**
 * The arguments of a running node that mean the same in any directory and for any user. `words` follow its program;
 * `home` is the one that it uses.
 */
export function absoluteWords(words: readonly string[], workingDirectory: string, home: string): string[] {
  const value = (flag: string, written: string) =>
    namesPath(flag) && written !== '' ? posix.resolve(workingDirectory, written) : written
  const absolute = words.map((word, at) => {
    const [, flag, written = ''] = /^(--?[^=]+)=(.*)$/s.exec(word) ?? []
    if (flag !== undefined) return `${flag}=${value(flag, written)}`
    return word.startsWith('-') ? word : value(words[at - 1] ?? '', word)
  })
  return homeOfStart(['', ...words], '/') === '' ? [...absolute, `--home=${home}`] : absolute
}

/** The first line of a file that starts what a process runs. */
export const takenFrom = (pid: number): string => `# Written by evha from the running process ${pid}.`

/** The settings that start a command as a process runs it. `variables` are `NAME=VALUE`. */
export const startLines = (
  command: readonly string[],
  user: string,
  workingDirectory: string,
  variables: readonly string[],
): string[] => [
  'Type=simple',
  ...(user === 'root' ? [] : [`User=${user}`]),
  // Another host need not have that directory.
  `WorkingDirectory=-${directoryValue(workingDirectory)}`,
  ...variables.map(environmentLine),
  'ExecStart=',
  `ExecStart=${command.map(execQuote).join(' ')}`,
]

/** A dollar sign has no meaning in this setting. */
export const environmentLine = (variable: string): string =>
  `Environment=${execQuote(variable).replaceAll('$$', '$')}`

/** The entries of an environment that another process needs too, without those whose name `isLeftOut`. */
export const ownVariables = (entries: readonly string[], isLeftOut: (name: string) => boolean): string[] =>
  entries.filter((one) => {
    const [, name] = /^(\w+)=/.exec(one) ?? []
    return name !== undefined && isOwnVariable(name) && !isLeftOut(name)
  })
