// Images from a registry, on hosts with Docker's classic store and with containerd's.

import { expect } from 'vitest'
import { did } from '../site/site.ts'
import { addressOf, type Hosts } from './hosts.ts'

const registry = `${addressOf('da')}:5000`
export const tag = `${registry}/ev-node:main`
const settings = { 'insecure-registries': [registry] }

export async function withRegistry(hosts: Hosts): Promise<void> {
  await did(
    hosts,
    'da',
    'cat > /root/registry.yml; systemd-run -q docker-registry serve /root/registry.yml',
    `version: 0.1\nstorage: { filesystem: { rootdirectory: /var/lib/images } }\nhttp: { addr: "${registry}" }\n`,
  )
  for (const host of ['node-1', 'node-3'])
    await did(hosts, host, 'cat > /etc/docker/daemon.json; systemctl reload docker', JSON.stringify(settings))
  const { stdout } = await did(
    hosts,
    'node-2',
    `cat > /etc/docker/daemon.json; systemctl stop docker.socket docker containerd
[ ! -d /opt/newer-docker ] || cp -a /opt/newer-docker/usr/*bin /usr/
systemctl start docker && docker info`,
    JSON.stringify({ ...settings, features: { 'containerd-snapshotter': true } }),
  )
  expect(stdout).toContain('io.containerd.snapshotter.v1')
}

/** Moves the tag in the registry, and returns the image's name by digest. */
export async function release(hosts: Hosts, number: number): Promise<string> {
  const { stdout } = await did(
    hosts,
    'node-1',
    `set -e; one=$(docker create example/ev-node:main x)
docker commit --change 'ENV RELEASE=${number}' $one ${tag}; docker rm $one; docker push ${tag}`,
  )
  return `${registry}/ev-node@${/digest: (\S+)/.exec(stdout)?.[1]}`
}

export async function expectRelease(hosts: Hosts, number: number): Promise<void> {
  for (const host of hosts.names)
    expect((await did(hosts, host, 'docker exec ev-node-member env')).stdout, host).toContain(
      `RELEASE=${number}`,
    )
}
