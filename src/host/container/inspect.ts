import { reads, sh } from '../../base/command.ts'
import { homeFiles } from '../../evnode/home.ts'

/**
 * The requested fields of `docker inspect`; the environment is left out, because it may have passphrases in plain text.
 */
const asked = {
  id: '.Id',
  name: '.Name',
  image: '.Image',
  reference: '.Config.Image',
  user: '.Config.User',
  labels: '.Config.Labels',
  pid: '.State.Pid',
  restart: '.HostConfig.RestartPolicy.Name',
  retries: '.HostConfig.RestartPolicy.MaximumRetryCount',
  network: '.HostConfig.NetworkMode',
  mounts: '.Mounts',
  networks: '.NetworkSettings.Networks',
  ports: '.NetworkSettings.Ports',
}

const template = `{${Object.entries(asked)
  .map(([key, field]) => `"${key}":{{json ${field}}}`)
  .join(',')}}`

/**
 * Prints Docker on a host and every running container as lines: `docker VERSION`, `engine JSON`, `declared PORT`, `container JSON`,
 * `process PID PROGRAM`, `directory PID DIR`, `home PID DIR` and `words PID BASE64`, the command line of its first process. Command lines may hold secrets.
 */
export const findContainers = () =>
  reads('look for containers', sh('list-containers.sh', { template }), {
    sensitive: true,
    timeoutMs: 60_000,
    outputBytesMax: 4 * 1024 * 1024,
  })

/**
 * Prints where one rename could move the data of a container, and whether the host has what a unit needs to hold it.
 * `places` are in order of preference. The output has `key value` lines; the configuration may hold a token.
 */
export const inspectData = (data: string, home: string, places: readonly string[]) =>
  reads(
    'inspect the data of the container',
    sh(
      'inspect-container-data.sh',
      { data, config: homeFiles(home).config, genesis: homeFiles(home).genesis },
      ...places,
    ),
    { sensitive: true },
  )

/** Ports of the host that a container or a service of Compose declares, running or not. */
export function declaredIn(text: string): number[] {
  return [...text.matchAll(/^declared (\d+)(?:-(\d+))?$/gm)].flatMap(([, first = '', last = first]) =>
    Array.from({ length: Math.min(65_536, Number(last) - Number(first) + 1) }, (_, k) => Number(first) + k),
  )
}
