// The fixes of `check` for hosts that are to run a member in a container.

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'
import { type Fault, on, pastes, tries } from '../../fixes.ts'
import { letRunThere, stack, writeRunbook } from '../compose-stack.ts'
import { addressOf, did, withHosts } from '../hosts.ts'
import { composeTest } from '../hosts-test.ts'
import { movesNode } from './acts.ts'

const shim = '/usr/local/bin/docker'

/** A Docker that answers one question otherwise. The hosts have no network from which to install another one. */
const answers = (host: string, pattern: string, answer: string) =>
  on(
    host,
    `install /dev/stdin ${shim}`,
    `#!/bin/sh\ncase $* in ${pattern}) ${answer} ;; *) exec /usr/bin/docker "$@" ;; esac\n`,
  )

const rounds: readonly (readonly Fault[])[] = [
  [
    {
      breaks: on('node-2', 'systemctl stop docker.socket docker'),
      says: /Docker does not answer/,
      fix: ['systemctl start docker', pastes('node-2')],
    },
    {
      breaks: on('node-3', 'while at=$(command -v docker); do mv $at /root/; done'),
      says: /Docker is not installed/,
      fix: ['install Docker with its Compose plugin', on('node-3', 'mv /root/docker /usr/bin/')],
    },
  ],
  [
    {
      breaks: answers('node-2', '--version', 'echo podman version 4.3.1'),
      says: /its docker is podman/,
      fix: ['install Docker itself', on('node-2', `rm ${shim}`)],
    },
    {
      breaks: answers('node-3', '*Swarm*', 'echo inactive name=rootless'),
      says: /Docker runs without root/,
      fix: ['install Docker as a service', on('node-3', `rm ${shim}`)],
    },
  ],
  [
    {
      breaks: on(
        'node-2',
        'find /usr/local /usr/bin /usr/libexec /usr/lib/docker -maxdepth 4 -name docker-compose > /root/found || true; xargs -I {} mv {} {}.off < /root/found',
      ),
      says: /Docker Compose is not installed/,
      fix: ['install it', on('node-2', 'xargs -I {} mv {}.off {} < /root/found')],
    },
    {
      breaks: answers('node-3', '*Swarm*', 'echo active'),
      says: /part of a Docker Swarm/,
      fix: ['name a host outside of the Swarm', movesNode(2, 'da')],
    },
  ],
]

composeTest("each fix for a host's Docker removes its finding", { tags: 'shard-12' }, () =>
  withHosts(
    3,
    async (hosts) => {
      await writeRunbook(hosts, '--yes')
      for (const round of rounds) await tries(hosts, round)
    },
    { compose: true },
  ),
)

const manual = readFileSync(join(import.meta.dirname, '..', '..', '..', 'docs', 'docker-compose.md'), 'utf8')

const commandsIn = (text: string) =>
  [...text.matchAll(/```sh\n(.*?)```/gs)].map(([, block]) => block).join('')

const heightsIn = (log: string) =>
  [...log.matchAll(/produced block.*?height\W+(?:0m)?(\d+)/g)].map(([, at]) => Number(at))

composeTest(
  'the steps of "Leave the container", and their way back, continue the chain',
  { tags: 'shard-12' },
  () =>
    withHosts(
      3,
      async (hosts) => {
        const [, out = '', back = ''] = manual.split(/^## Leave the container|^### Back into the container/m)
        const paste = async (text: string) =>
          (await hosts.on('node-1', 'cat > /root/steps; bash /root/steps 2>&1', text)).stdout
        await letRunThere(hosts, 'node-1')

        const left = await paste(
          commandsIn(out).replace('CONTAINER', stack.container).replace('192.0.2.11', addressOf('node-1')),
        )
        expect(left).toMatch(/the binary runs.*:7980 answers.*the data can move/s)
        const underUnit = async () =>
          heightsIn((await did(hosts, 'node-1', 'journalctl -u ev-node -o cat')).stdout)
        await expect.poll(async () => (await underUnit())[0]).toBeGreaterThan(3)
        expect((await did(hosts, 'node-1', 'docker ps')).stdout).not.toContain(stack.container)
        expect((await hosts.on('node-1', `docker start ${stack.container}`)).code).toBe(1)

        const again = await paste(`${commandsIn(back)}sleep 15; docker logs --tail 5 ${stack.container}`)
        expect(heightsIn(again).at(-1), again).toBeGreaterThan(Math.max(...(await underUnit())))
      },
      { compose: true },
    ),
)
