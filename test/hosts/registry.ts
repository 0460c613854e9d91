// Images from a registry and the operator's own, on hosts with Docker's classic store and with containerd's.

import { expect } from 'vitest'
import { runOnHost } from '../site/site.ts'
import { addressOf, type Hosts } from './hosts.ts'

export const registry = `${addressOf('da')}:5000`
export const tag = `${registry}/ev-node:main`

export async function startRegistry(hosts: Hosts): Promise<void> {
  await runOnHost(
    hosts,
    'da',
    `cat > /root/registry.yml; systemctl stop docker-registry test-registry
systemd-run -q --collect --unit=test-registry docker-registry serve /root/registry.yml`,
    `version: 0.1\nstorage: { filesystem: { rootdirectory: /var/lib/images } }\nhttp: { addr: "${registry}" }\n`,
  )
}

export const hasContainerdStore = async (hosts: Hosts, host: string): Promise<boolean> =>
  (await runOnHost(hosts, host, 'docker info')).stdout.includes('io.containerd.snapshotter.v1')

/** Lets a host's Docker use the registry. Another store takes a restart of Docker, and begins without images. */
export async function useRegistry(hosts: Hosts, host: string, store?: 'classic' | 'containerd') {
  const has = await hasContainerdStore(hosts, host)
  const wanted = store === undefined ? has : store === 'containerd'
  const restart = `systemctl stop docker.socket docker containerd
[ ! -d /opt/newer-docker ] || cp -a /opt/newer-docker/usr/*bin /usr/
systemctl start docker`
  await runOnHost(
    hosts,
    host,
    `cat > /etc/docker/daemon.json; ${wanted === has ? 'systemctl reload docker' : restart}`,
    JSON.stringify({ 'insecure-registries': [registry], features: { 'containerd-snapshotter': wanted } }),
  )
  expect(await hasContainerdStore(hosts, host)).toBe(wanted)
}

export async function withRegistry(hosts: Hosts): Promise<void> {
  await startRegistry(hosts)
  await useRegistry(hosts, 'node-1')
  await useRegistry(hosts, 'node-2', 'containerd')
  await useRegistry(hosts, 'node-3', 'classic')
}

/** The command that makes `name` from the image `base`, with a release number in its variables. */
export const build = (base: string, number: number, name: string) =>
  `set -e; one=$(docker create ${base} x)
docker commit --change 'ENV RELEASE=${number}' $one ${name}; docker rm $one`

/** Moves the tag in the registry, and returns the image's digest. */
export async function release(hosts: Hosts, number: number): Promise<string> {
  const { stdout } = await runOnHost(
    hosts,
    'node-1',
    `${build('example/ev-node:main', number, tag)}; docker push ${tag}`,
  )
  return /digest: (\S+)/.exec(stdout)?.[1] ?? expect.fail(stdout)
}

/** The words of each command that evha has printed for a choice, by the origins that it names. */
export const choicesIn = (said: string): Record<string, string[]> =>
  Object.fromEntries(
    [...said.replace(/\s+/g, ' ').matchAll(/for the image ([^:]+): `evha ([^`]+)`/g)].map(
      ([, origin = '', command = '']) => [origin, command.split(' ')],
    ),
  )

export async function expectRelease(hosts: Hosts, number: number): Promise<void> {
  for (const host of hosts.names)
    expect((await runOnHost(hosts, host, 'docker exec ev-node-member env')).stdout, host).toContain(
      `RELEASE=${number}`,
    )
}
