import * as z from 'zod'
import { reads, script } from '../../base/command.ts'
import { isKmsVariable, kmsFileVariables } from '../../evnode/config/kms.ts'
import { keyringVariable } from '../../evnode/config/tx-signer.ts'
import { flagOfVariable } from '../../evnode/config/variables.ts'
import type { KeptSettings } from '../../evnode/container.ts'
import { dangerousNames } from '../../evnode/unit/environment.ts'
import { limitedLog } from '../../host/container/compose-file.ts'

/** Docker reports this size for a service that sets none. */
const usualShmBytes = 64 * 1024 * 1024

const strings = z.array(z.string()).nullable()
const limit = z.number().nullable()
const inspected = z.tuple([
  strings,
  z.object({
    LogConfig: z.object({ Type: z.string(), Config: z.record(z.string(), z.string()).nullable() }),
    Ulimits: z.array(z.object({ Name: z.string(), Soft: z.number(), Hard: z.number() })).nullable(),
    Memory: limit,
    MemorySwap: limit,
    MemoryReservation: limit,
    ShmSize: limit,
    NanoCpus: limit,
    CpusetCpus: z.string(),
    CpuShares: limit,
    CpuQuota: limit,
    CpuPeriod: limit,
    PidsLimit: limit,
    ExtraHosts: strings,
    Dns: strings,
  }),
  strings,
])

/** Prints a container's environment and limits, and its image's environment. The environment may have secrets. */
export const inspectSettings = (container: string, imageId: string) =>
  reads(
    `read the settings of ${container}`,
    script(
      `printf '[%s,%s]' "$(docker inspect --format '{{json .Config.Env}},{{json .HostConfig}}' "$1")" \\
  "$(docker image inspect --format '{{json .Config.Env}}' "$2")"`,
      container,
      imageId,
    ),
    { sensitive: true },
  )

/** The entrypoint has turned these into files and flags, and evha sets a member's own. */
const isDropped = (name: string) =>
  /PASS|SECRET|TOKEN|KEY|JWT|^(EVNODE|ROLLKIT|EVHA)_/i.test(name) ||
  name.includes('.') ||
  dangerousNames([name]).length > 0

/** The container's variables, as `NAME=VALUE`. */
export const environmentIn = (printed: string): readonly string[] =>
  inspected.parse(JSON.parse(printed))[0] ?? []

/**
 * What members keep of the operator's service, and the names of the variables that they do not get. They get the
 * variables that set a setting of `program` as flags.
 */
export function settingsIn(
  printed: string,
  hasKms = false,
  program = '',
): {
  readonly kept: KeptSettings
  readonly dropped: readonly string[]
} {
  const [env, host, ofImage] = inspected.parse(JSON.parse(printed.replaceAll('$', () => '$$')))
  const own = (env ?? []).filter((one) => ofImage?.includes(one) !== true && one.includes('='))
  const variables = own
    .map((one) => [one.slice(0, one.indexOf('=')), one.slice(one.indexOf('=') + 1)] as const)
    .filter(([name]) => flagOfVariable(name, program) === undefined)
  const drops = (name: string) =>
    isDropped(name) && !(hasKms && isKmsVariable(name)) && name !== keyringVariable
  const { Type: driver, Config: options } = host.LogConfig
  const all = {
    environment: Object.fromEntries(variables.filter(([name]) => !drops(name))),
    // Without a log evha could not see what the node does.
    logging:
      driver === 'json-file' || driver === 'none'
        ? { ...limitedLog, options: { ...limitedLog.options, ...options } }
        : { driver, options: options ?? {} },
    ulimits: Object.fromEntries(
      (host.Ulimits ?? []).map(({ Name, Soft, Hard }) => [Name, { soft: Soft, hard: Hard }]),
    ),
    mem_limit: host.Memory,
    memswap_limit: host.MemorySwap,
    mem_reservation: host.MemoryReservation,
    shm_size: host.ShmSize === usualShmBytes ? 0 : host.ShmSize,
    cpus: (host.NanoCpus ?? 0) / 1e9,
    cpuset: host.CpusetCpus,
    cpu_shares: host.CpuShares,
    cpu_quota: host.CpuQuota,
    cpu_period: host.CpuPeriod,
    pids_limit: host.PidsLimit,
    extra_hosts: host.ExtraHosts,
    dns: host.Dns,
  }
  const isSet = (value: unknown) =>
    typeof value === 'object' ? Object.keys(value ?? {}).length > 0 : value !== 0 && value !== ''
  return {
    kept: Object.fromEntries(Object.entries(all).filter(([, value]) => isSet(value))),
    dropped: variables.map(([name]) => name).filter(drops),
  }
}

/** Prints `VARIABLE PATH` for each file of credentials that the container has. */
export const findKmsFiles = (container: string) =>
  reads(`look for credentials in ${container}`, [
    'docker',
    'exec',
    container,
    '/bin/sh',
    '-c',
    Object.entries(kmsFileVariables)
      .map(([name, usual]) => `file=\${${name}:-${usual}}; [ ! -f "$file" ] || echo "${name} $file"`)
      .join('\n'),
  ])

/** Members read copies of those files in `dir`, because the project's folder may be moved. */
export function withKmsFiles(kept: KeptSettings, found: string, dir: string) {
  const files = [...found.matchAll(/^(\w+) (.+)$/gm)].map(([, name = '', from = '']) => ({
    name,
    from,
    to: `${dir}/${name.toLowerCase()}`,
  }))
  const environment = {
    ...(kept['environment'] ?? {}),
    ...Object.fromEntries(files.map(({ name, to }) => [name, to])),
  }
  return { files, kept: { ...kept, environment } }
}
