import { execQuote } from './exec-start.ts'

// The lines with which a member's unit gives its node a DA start height (node.md: DA start height). They are evha's own
// and differ from host to host, so a unit is read without them and gets them again when it is installed.

export const daStartVariable = 'EVHA_DA_START'
export const daStartFlag = '--evnode.da.start_height'
export const keeperName = 'keep-da-start.sh'

/** The flag in a command line; systemd reads the variable's file again at every start. */
export const daStartWord = ` ${daStartFlag}=\${${daStartVariable}}`
const heading = '# Set by evha: the node reads DA from a height that follows its own DA-included height.'

export interface DaStartPlace {
  /** Absolute; only root writes there. */
  readonly dir: string
  /** The node's database, absolute. */
  readonly store: string
  readonly rpc: { readonly host: string; readonly port: number }
  /** How often the height is renewed. */
  readonly everySeconds: number
}

export const daStartFile = (dir: string) => `${dir}/start-height`

/** Without the file the height is 0, and the node chooses one itself. */
export const daStartEnvironment = (dir: string): string[] => [
  `Environment=${daStartVariable}=0`,
  `EnvironmentFile=-${daStartFile(dir).replaceAll('%', '%%')}`,
]

/** The keeper is a process of the unit, so it ends with the node. With `set -m` it takes every stop signal. */
export function daStartLines({ dir, store, rpc, everySeconds }: DaStartPlace): string {
  const detach = 'set -m; /bin/sh "$0" "$@" < /dev/null > /dev/null 2>&1 &'
  const words = [detach, `${dir}/${keeperName}`, rpc.host, rpc.port, store, daStartFile(dir), everySeconds]
  return [
    heading,
    '[Service]',
    ...daStartEnvironment(dir),
    `ExecStartPost=-+/bin/bash -c ${words.map((word) => execQuote(String(word))).join(' ')}`,
    '',
  ].join('\n')
}

/** A member's unit with these lines. The entrypoint of a container adds the flag itself, so its words never change. */
export function withDaStart(unit: string, place: DaStartPlace, isContained: boolean): string {
  const flagged = isContained ? unit : unit.replace(/^ExecStart=.+$/m, (line) => `${line}${daStartWord}`)
  return `${flagged}${daStartLines(place)}`
}

export const hasKeeper = (unit: string): boolean => withoutKeeper(unit) !== unit

const without = (unit: string, isOurs: (line: string) => boolean) =>
  unit
    .split('\n')
    .filter((line) => !isOurs(line))
    .join('\n')

export const withoutKeeper = (unit: string): string =>
  without(unit, (line) => line.startsWith('ExecStartPost=') && line.includes(`/${keeperName}`))

export const withoutDaStart = (unit: string): string =>
  without(
    withoutKeeper(unit).replaceAll(daStartWord, '').replace(`${heading}\n[Service]\n`, ''),
    (line) =>
      line === `Environment=${daStartVariable}=0` || /^EnvironmentFile=-.*\/da\/start-height$/.test(line),
  )

/** The directory of a member's DA start height, below evha's own directory on its host. */
export const daStartDir = ({ paths }: { readonly paths: { readonly evha: string } }) => `${paths.evha}/da`
