import * as z from 'zod'
import { blocked } from '../../base/errors.ts'
import type { Container } from '../../evnode/container.ts'
import { isNodeStart } from '../../evnode/unit/unit.ts'
import { everyLabelled, labelledLines } from '../../host/labelled-lines.ts'

const mount = z.object({ Source: z.string(), Destination: z.string() })
const published = z.object({ HostIp: z.string(), HostPort: z.string() })
const container = z.object({
  id: z.string(),
  name: z.string(),
  image: z.string(),
  reference: z.string(),
  user: z.string(),
  labels: z.record(z.string(), z.string()).nullable(),
  pid: z.number(),
  restart: z.string(),
  retries: z.number(),
  network: z.string(),
  mounts: z.array(mount),
  networks: z.record(z.string(), z.object({ Aliases: z.array(z.string()).nullable().optional() })).nullable(),
  ports: z.record(z.string(), z.array(published).nullable()).nullable(),
})

/** The running containers of a host. Throws EvhaError 'blocked' for an engine that evha cannot fence. */
export function containersIn(text: string): readonly Container[] {
  const value = labelledLines(text)
  refuseEngine(value)
  const all = everyLabelled(text)
  const byPid = (label: string) =>
    new Map(
      all(label).map((line) => [Number(line.split(' ')[0]), line.slice(line.indexOf(' ') + 1)] as const),
    )
  const [programs, words, directories] = [byPid('process'), byPid('words'), byPid('directory')]
  return all('container').map((json) => {
    const read = container.parse(JSON.parse(json))
    const label = (name: string) => read.labels?.[`com.docker.compose.${name}`] ?? ''
    return {
      id: read.id,
      name: read.name.replace(/^\//, ''),
      imageId: read.image,
      image: read.reference,
      user: read.user,
      restart: `${read.restart || 'no'}${read.retries > 0 ? `:${read.retries}` : ''}`,
      project: label('project'),
      service: label('service'),
      folder: label('project.working_dir'),
      mounts: read.mounts.map(({ Source, Destination }) => ({
        source: Source,
        destination: Destination.replace(/\/+$/, ''),
      })),
      names: namesOf(read),
      ports: Object.entries(read.ports ?? {}).flatMap(([inside, hosts]) =>
        (hosts ?? []).map(({ HostIp, HostPort }) => ({
          inside: Number.parseInt(inside, 10),
          address: HostIp,
          port: Number(HostPort),
        })),
      ),
      homes: all(`home ${read.pid}`),
      program: programs.get(read.pid)?.trim() ?? '',
      workingDirectory: directories.get(read.pid)?.trim() || '/',
      argv: Buffer.from(words.get(read.pid) ?? '', 'base64')
        .toString('utf8')
        .split('\0')
        .filter((word, at, every) => word !== '' || at < every.length - 1),
    }
  })
}

/** Docker's own networks have no names. The short id is among the aliases, and changes with the container. */
function namesOf({ id, name, networks }: z.infer<typeof container>): Container['names'] {
  return Object.fromEntries(
    Object.entries(networks ?? {})
      .filter(([network]) => !['host', 'none'].includes(network))
      .map(([network, { Aliases }]) => {
        const all = new Set([name.replace(/^\//, ''), ...(Aliases ?? [])])
        return [network, network === 'bridge' ? [] : [...all].filter((one) => one !== id.slice(0, 12))]
      }),
  )
}

const isAggregator = ({ argv }: Container) =>
  /^--?(evnode|rollkit)\.node\.aggregator(=(true|1))?$/.test(
    argv.findLast((word) => /^--?\w+\.node\.aggregator(=|$)/.test(word)) ?? '',
  ) || argv.some((word) => /^--?\w+\.signer\.passphrase/.test(word))

/** The container that runs the sequencer. Throws EvhaError 'blocked' unless there is exactly one. */
export function sequencerAmong(containers: readonly Container[], host: string): Container {
  const nodes = containers.filter(({ argv }) => isNodeStart(argv))
  // evnode.yaml may make a node the aggregator, but only a flag gives it its passphrase.
  const signers = nodes.filter(isAggregator)
  const [one, ...more] = signers.length === 0 ? nodes : signers
  if (one === undefined)
    throw blocked(
      `${host}: no running container runs a node`,
      'give the host on which the sequencer runs; docker ps shows the containers of a host',
    )
  if (more.length > 0)
    throw blocked(
      `${host}: ${1 + more.length} containers may run a sequencer: ${[one, ...more].map(({ name }) => name).join(', ')}`,
      'stop those that are not the sequencer: docker compose stop SERVICE',
    )
  if (one.service === '')
    throw blocked(
      `${host}: the container ${one.name} was not made by Docker Compose`,
      'docs/docker-compose.md#leave-the-container shows how to move its data and program to a systemd unit',
    )
  if (!['', 'root', '0', '0:0', 'root:root'].includes(one.user))
    throw blocked(
      `${host}: the container ${one.name} runs as the user ${one.user}, but evha supports only containers that run as root`,
      'docs/docker-compose.md#leave-the-container shows how to continue without the container',
    )
  return one
}

function refuseEngine(value: (label: string) => string): void {
  const version = value('docker')
  const other = 'docs/docker-compose.md#leave-the-container shows how to continue without the container'
  if (version === 'none')
    throw blocked('Docker is not installed on the host', 'give the host on which the sequencer runs')
  if (/podman/i.test(version))
    throw blocked(`the containers are podman's (${version}), which evha does not support`, other)
  if (value('silent') !== '')
    throw blocked(
      `Docker does not answer: ${value('silent')}`,
      'systemctl status docker; log in as a user who may use it',
    )
  const engine = z
    .object({ swarm: z.string(), security: z.array(z.string()).nullable() })
    .parse(JSON.parse(value('engine')))
  if (engine.swarm === 'active')
    throw blocked('the host is part of a Docker Swarm, which may start the container on another host', other)
  if (engine.security?.some((one) => one.includes('rootless')) === true)
    throw blocked('Docker runs rootless there, so a systemd unit cannot control its containers', other)
}
