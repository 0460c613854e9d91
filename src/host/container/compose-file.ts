import { isDeepStrictEqual } from 'node:util'
import { type Command, sh } from '../../base/command.ts'
import { quoteAll } from '../../base/quote.ts'
import type { KeptSettings } from '../../evnode/container.ts'
import { daStartDir, daStartFile, daStartFlag, daStartVariable } from '../../evnode/unit/da-start.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { permitDirs } from '../fence/permits.ts'
import { memberContainer } from './launcher.ts'

/** An image and its program, under the same names on every host. */
export interface ImageProgram {
  /** The image's name for Compose. */
  readonly image: string
  /** Absolute path within the image. */
  readonly program: string
}

/** An environment variable that only processes of a member's container have; its value is their unit. */
export const unitVariable = 'EVHA_UNIT'

/** The values for the container's files. */
export type MemberPlace = Pick<NodeSpec, 'binary' | 'home' | 'unit' | 'paths' | 'raftDir'>

export const dirOf = (path: string) => path.slice(0, path.lastIndexOf('/'))

/** The directory of a launcher; Compose uses its name as the project's. */
export const containerDir = ({ binary }: Pick<NodeSpec, 'binary'>) => dirOf(binary)

/**
 * A member as one service of Compose. Paths are the same inside and outside, and it uses the host's network, because
 * Raft binds and advertises one address. Without a permit the entrypoint refuses, so that `docker compose up` cannot
 * start a member past its unit.
 */
export function composeFile(
  { image, program }: ImageProgram,
  place: MemberPlace,
  files: readonly string[],
  { environment, logging = limitedLog, ...limits }: KeptSettings,
): string {
  const { home, unit } = place
  const permits = permitDirs(place)
  return `# The node of ${unit}, as evha installed it. systemd starts and stops it; follow it with \`docker compose logs -f\`.
# Its flags stand in the unit: \`systemctl cat ${unit}\`. Another image: change the tag here, then \`systemctl restart ${unit}\`.
services:
  node:
    image: ${quoted(image)}
    container_name: ${quoted(memberContainer(containerDir(place)))}
    network_mode: host
    restart: "no"
    stop_grace_period: 45s
    entrypoint:
      - /bin/sh
      - -c
${entrypointLine(place)}
      - ${quoted(program)}
    environment:
      ${unitVariable}: ${quoted(unit)}
      EVHA_PERMIT: ${quoted(`${permits.durable}/raft`)}
${waitsLine(place)}
      EVHA_PERMIT_UNTIL_REBOOT: ${quoted(`${permits.volatile}/raft`)}
${settingLines(keptVariables(environment), 6)}    labels:
      evha.home: ${quoted(home)}
${settingLines(Object.entries({ logging, ...limits }), 4)}    volumes:
${volumeLines(place, files).join('\n')}
`
}

/** Docker keeps these logs without a limit by default. */
export const limitedLog = { driver: 'json-file', options: { 'max-size': '50m', 'max-file': '4' } }

const settingLines = (settings: readonly (readonly [string, unknown])[], indent: number) =>
  settings
    .map(
      ([key, value]) =>
        `${' '.repeat(indent)}${/^\w+$/.test(key) ? key : JSON.stringify(key)}: ${JSON.stringify(value)}\n`,
    )
    .join('')

const keptVariables = (environment: unknown) =>
  Object.entries(environment ?? {}).filter(([name]) => !name.startsWith('EVHA_'))

/** Any of the operator's variables or options of the log may hold a secret. */
export const composeMode = ({ environment, logging = limitedLog }: KeptSettings): number =>
  keptVariables(environment).length === 0 && isDeepStrictEqual(logging, limitedLog) ? 0o644 : 0o600

const waitsDir = ({ paths }: MemberPlace) => `${paths.run}/waits`
const waitsLine = (place: MemberPlace) => `      EVHA_WAITS: ${quoted(`${waitsDir(place)}/${place.unit}`)}`
const volumeLine = (dir: string, mode = '') => `      - ${quoted(`${dir}:${dir}${mode}`)}`
const isIn = (dir: string, other: string) => `${dir}/`.startsWith(`${other}/`)

/** The node writes only its home and Raft's directory. It sees none of the scripts that root runs, nor a run's key. */
function volumeLines(place: MemberPlace, files: readonly string[]): string[] {
  const { home, raftDir } = place
  const written = isIn(raftDir, home) ? [home] : [home, raftDir]
  const { durable, volatile } = permitDirs(place)
  const secrets = files.map(dirOf).filter((dir) => !written.some((other) => isIn(dir, other)))
  const read = new Set([...secrets, durable, volatile, waitsDir(place), daStartDir(place)])
  return [...written.map((dir) => volumeLine(dir)), ...[...read].map((dir) => volumeLine(dir, ':ro'))]
}

/** The line with which the released evha let a container write evha's own directory. */
export const unconfinedLine = ({ paths }: MemberPlace): string => volumeLine(paths.evha)

/** Gives such a compose file today's mounts, entrypoint and limit of the log. The operator's own lines stay. */
export function confine(compose: string, place: MemberPlace, files: readonly string[]): Command['argv'] {
  const { home, raftDir, paths } = place
  const volumes = volumeLines(place, files)
  const before = [home, raftDir, paths.evha, paths.run, ...files.map(dirOf)].map((dir) => volumeLine(dir))
  return sh('confine-container.sh', {
    compose,
    dropped: [...before, ...volumes].join('\n'),
    volumes: volumes.join('\n'),
    entrypoint: entrypointLine(place),
    waits: waitsLine(place),
    logging: settingLines([['logging', limitedLog]], 4).trimEnd(),
  })
}

/** A container that evha started early waits here, and then runs nothing without a permit. */
const refusing =
  'trap "exit 0" TERM; if [ -p "$EVHA_WAITS" ]; then cat "$EVHA_WAITS" & wait $!; fi; trap - TERM; if [ ! -e "$EVHA_PERMIT" ] && [ ! -e "$EVHA_PERMIT_UNTIL_REBOOT" ]; then echo "no permit to run as a member: $EVHA_PERMIT is missing" >&2; exit 1; fi'

/** The script of the entrypoint. It adds the DA start height, so that a new height needs no new container. */
export function entrypointLine(place: Pick<NodeSpec, 'paths'>): string {
  const file = quoteAll([daStartFile(daStartDir(place))])
  const start = `if [ -r ${file} ]; then . ${file}; set -- "$@" "${daStartFlag}=$${daStartVariable}"; fi`
  return `      - ${quoted(`${refusing}; ${start}; exec "$0" "$@"`)}`
}

/**
 * Quotes text for YAML, which accepts JSON strings, and for Compose, which would replace a variable after a single
 * dollar sign.
 */
const quoted = (text: string) => JSON.stringify(text).replaceAll('$', () => '$$')
