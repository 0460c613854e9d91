// @module-tag safety
// Images from a registry, on hosts with Docker's classic store and with containerd's.
import { expect } from 'vitest'
import { recipe } from '../documented.ts'
import { oneChain } from './blocks.ts'
import { stack, writeRunbook } from './compose-stack.ts'
import { addressOf, confirm, did, type Hosts, migrate, signedTwice, until, withHosts } from './hosts.ts'
import { composeTest } from './hosts-test.ts'

const registry = `${addressOf('da')}:5000`
const tag = `${registry}/ev-node:main`
const settings = { 'insecure-registries': [registry] }

async function withRegistry(hosts: Hosts): Promise<void> {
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
async function release(hosts: Hosts, number: number): Promise<string> {
  const { stdout } = await did(
    hosts,
    'node-1',
    `set -e; one=$(docker create example/ev-node:main x)
docker commit --change 'ENV RELEASE=${number}' $one ${tag}; docker rm $one; docker push ${tag}`,
  )
  return `${registry}/ev-node@${/digest: (\S+)/.exec(stdout)?.[1]}`
}

async function expectRelease(hosts: Hosts, number: number): Promise<void> {
  for (const host of hosts.names)
    expect((await did(hosts, host, 'docker exec ev-node-member env')).stdout, host).toContain(
      `RELEASE=${number}`,
    )
}

async function upgrade(hosts: Hosts, image: string): Promise<void> {
  const words = recipe('evha restart runbook.yaml --image example/ev-node:v2', {
    'runbook.yaml': hosts.runbook,
    'example/ev-node:v2': image,
  })
  const { code, stderr } = await hosts.evha(...words, ...confirm(hosts, 'restart'))
  expect(code, stderr).toBe(0)
}

composeTest(
  'an image by digest moves to both stores; a moved tag upgrades only when asked',
  { tags: 'shard-11' },
  () =>
    withHosts(
      3,
      async (hosts) => {
        await withRegistry(hosts)
        const first = await release(hosts, 1)
        const inFolder = (command: string) => did(hosts, 'node-1', `cd ${stack.folder} && ${command}`)
        await inFolder(
          `sed -i '/^  ${stack.service}:/,$ s#image: .*#image: ${first}#' docker-compose.yml && docker compose up -d`,
        )
        await until(
          'its blocks',
          async () =>
            (await inFolder(`docker logs ${stack.container} 2>&1`)).stdout.includes('produced block') ||
            undefined,
        )
        await release(hosts, 2)
        await writeRunbook(hosts, '--yes')
        const { code, stderr } = await migrate(hosts, 'cutover', 'commit', 'finish')
        expect(code, stderr).toBe(0)
        await expectRelease(hosts, 1)

        // Each host has the tag of the second release when it moves again.
        await Promise.all(hosts.names.map((host) => did(hosts, host, `docker pull -q ${tag}`)))
        await release(hosts, 3)
        await upgrade(hosts, tag)
        await expectRelease(hosts, 3)
        await upgrade(hosts, first)
        await expectRelease(hosts, 1)
        await oneChain(hosts, hosts.names)
        expect(signedTwice(hosts)).toEqual([])
      },
      { compose: true },
    ),
)
