// @module-tag safety
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'
import type { Report } from '../../src/run/api.ts'
import { heightOf, makesBlocks, oneChain } from './blocks.ts'
import { attach, detach, expectConfined, letRunThere, stack, writeRunbook } from './compose-stack.ts'
import { confirm, did, type Hosts, migrate, signedTwice, until, withHosts } from './hosts.ts'
import { composeTest } from './hosts-test.ts'

const inFolder = (command: string) => `cd ${stack.folder} && ${command}`

composeTest(
  'Docker alone cannot start a sequencer that a unit holds; the unit can, and gives it back without a stop',
  { tags: 'shard-1' },
  () =>
    withHosts(
      3,
      async (hosts) => {
        const before = await ofContainer(hosts, '{{.State.StartedAt}} {{.HostConfig.RestartPolicy.Name}}')
        expect((await attach(hosts)).code).toBe(4)
        await attached(hosts)
        expect(await ofContainer(hosts, '{{.State.StartedAt}} {{.HostConfig.RestartPolicy.Name}}')).toBe(
          before.replace('always', 'no'),
        )
        await did(hosts, 'node-1', 'systemctl disable --now ev-node.service')
        const starters = [
          `docker start ${stack.container}`,
          inFolder('docker compose up -d'),
          inFolder(`docker compose up -d --force-recreate ${stack.service}`),
          inFolder('docker compose down; docker compose up -d'),
          // A restart of Docker starts the containers whose restart policy says so, like that of a new container.
          `docker update --restart=always ${stack.container}; systemctl restart docker.service`,
        ]
        for (const starter of starters) {
          await hosts.on('node-1', starter)
          expect(await runs(hosts), starter).toBe(false)
          // Without the fence the same command starts a sequencer that no unit knows.
          await did(hosts, 'node-1', 'ln -s /var/lib/ev-node /run/ev-node.door')
          await hosts.on('node-1', starter)
          expect(await runs(hosts), `${starter}, without the fence`).toBe(true)
          await did(hosts, 'node-1', `rm /run/ev-node.door; docker stop ${stack.container}`)
        }
        // Docker has just made the container again, and does not sync it.
        await did(hosts, 'node-1', 'sync -f / /var/lib')
        await powerCut(hosts)
        expect(await runs(hosts), 'a power cut').toBe(false)

        await did(hosts, 'node-1', 'systemctl enable --now ev-node.service')
        await until('the container of the unit', async () => (await runs(hosts)) || undefined)
        const started = await ofContainer(hosts, '{{.State.StartedAt}}')
        const undone = await detach(hosts)
        expect(undone.code, undone.stderr).toBe(0)
        expect(await ofContainer(hosts, '{{.State.StartedAt}} {{.HostConfig.RestartPolicy.Name}}')).toBe(
          `${started} always`,
        )
        await powerCut(hosts)
        expect(await runs(hosts), 'a power cut, without the fence').toBe(true)
        const left = await hosts.on(
          'node-1',
          'ls -d /opt/ev-node /etc/ev-node /var/lib/ev-node /etc/systemd/system/ev-node.service',
        )
        expect(left.stdout).toBe('')
      },
      { compose: true },
    ),
)

composeTest(
  'a sequencer in Docker Compose goes to a cluster of containers, and back',
  { tags: 'shard-9' },
  () =>
    withHosts(
      3,
      async (hosts) => {
        await attached(hosts)
        await writeRunbook(hosts)
        // One member runs without a container.
        await letRunThere(hosts, 'node-3')
        writeFileSync(
          hosts.runbook,
          readFileSync(hosts.runbook, 'utf8').replace(/- name: node-3/, '$&\n    runs: systemd'),
        )
        const started = await ofContainer(hosts, '{{.State.StartedAt}}')
        await did(hosts, 'node-1', 'docker create --name idle -p 5001:80 example/ev-node:main x')
        expect((await hosts.evha('check', hosts.runbook, '--json')).stdout).toContain(
          "publishes Raft's port 5001",
        )
        await did(hosts, 'node-1', 'docker rm idle')
        const waiting = await migrate(hosts)
        expect(waiting.code, waiting.stderr).toBe(4)
        const aborted = await hosts.evha('abort', '--json')
        expect(aborted.code, aborted.stderr).toBe(5)
        expect(await ofContainer(hosts, '{{.State.StartedAt}}')).toBe(started)
        expect((await hosts.on('node-2', 'docker ps --all --quiet; ls /opt')).stdout).not.toContain('ev-node')

        const gone = await migrate(hosts, 'cutover', 'commit')
        expect(gone.report, gone.stderr).toMatchObject({
          outcome: 'migrated',
          nodesVoting: 3,
          hashContinuity: true,
        })
        const contained = await Promise.all(
          hosts.names.map(async (host) =>
            (await hosts.on(host, 'docker ps --format "{{.Names}}"')).stdout.includes('ev-node-member'),
          ),
        )
        expect(contained).toEqual([true, true, false])
        for (const host of ['node-1', 'node-2']) await expectConfined(hosts, host)
        await hosts.on('node-1', inFolder('docker compose up -d'))
        expect(await runs(hosts)).toBe(false)

        // One restart gives each kind of member its own upgrade.
        const build = join(hosts.stateDir, 'new-build')
        writeFileSync(build, '#!/bin/sh\nexec /usr/local/bin/testapp "$@"\n')
        const image = 'example/ev-node:v2'
        for (const host of ['node-1', 'node-2']) await did(hosts, host, release(image))
        const both = ['--binary', build, '--image', image, ...confirm(hosts, 'restart')]
        const upgraded = await hosts.evha('restart', hosts.runbook, ...both)
        expect(upgraded.code, upgraded.stderr).toBe(0)
        for (const host of ['node-1', 'node-2'])
          expect((await did(hosts, host, 'docker exec ev-node-member env')).stdout).toContain('RELEASE=2')
        expect((await did(hosts, 'node-3', 'cat /opt/ev-node/testapp')).stdout).toBe(
          readFileSync(build, 'utf8'),
        )

        const back = await hosts.evha('rollback', '--json', ...confirm(hosts, 'rollback'))
        expect(back.code, back.stderr).toBe(5)
        expect((JSON.parse(back.stdout) as Report).outcome).toBe('rolledBack')
        expect(await runs(hosts)).toBe(true)
        expect(signedTwice(hosts)).toEqual([])
        // Docker shows it to everybody who may use Docker; journal, log, plan and report do not.
        expect(await hosts.on('node-1', `docker inspect ${stack.container}`)).toMatchObject({
          stdout: expect.stringContaining(stack.passphrase),
        })
        expect(filesWith(hosts.stateDir, stack.passphrase)).toEqual([])
      },
      { compose: true },
    ),
)

composeTest(
  'evha is killed in the window of a chain in containers: the old container produces again without a command, and another workstation continues',
  { tags: 'shard-7' },
  () =>
    withHosts(
      3,
      async (hosts) => {
        await attached(hosts)
        await writeRunbook(hosts)
        const gates = confirm(hosts, 'cutover', 'commit')
        const killed = await hosts.killedAt(
          'step.warmPeers.after',
          'migrate',
          hosts.runbook,
          '--json',
          ...gates,
        )
        expect(killed.code, killed.stderr).toBeNull()
        const from = await until('the old sequencer', () => heightOf(hosts, 'node-1'))
        await until(
          'its next blocks',
          async () => ((await heightOf(hosts, 'node-1')) ?? 0) > from + 1 || undefined,
        )
        expect(await runs(hosts)).toBe(true)
        // Another workstation has only the runbook.
        for (const file of readdirSync(hosts.stateDir))
          if (join(hosts.stateDir, file) !== hosts.runbook)
            rmSync(join(hosts.stateDir, file), { recursive: true })
        const again = await hosts.evha('adopt', hosts.runbook, '--json', ...gates)
        expect(JSON.parse(again.stdout), again.stderr).toMatchObject({ outcome: 'migrated', nodesVoting: 3 })
        expect(signedTwice(hosts)).toEqual([])
      },
      { compose: true },
    ),
)

composeTest(
  'with only Compose v1, members in containers get another image, one after the other',
  { tags: 'shard-4' },
  () =>
    withHosts(
      3,
      async (hosts) => {
        for (const host of hosts.names) {
          await did(
            hosts,
            host,
            'rm /usr/local/lib/docker/cli-plugins/docker-compose; docker-compose version',
          )
          expect((await hosts.on(host, 'docker compose version')).code).not.toBe(0)
        }
        await attached(hosts)
        await writeRunbook(hosts)
        const gone = await migrate(hosts, 'cutover', 'commit', 'finish')
        expect(gone.report, gone.stderr).toMatchObject({ outcome: 'migrated', nodesVoting: 3 })
        expect(gone.stderr).toContain(`the service ${stack.service} in the compose file in ${stack.folder}`)
        const gates = confirm(hosts, 'restart')
        const asBinary = await hosts.evha('restart', hosts.runbook, '--binary', '/bin/true', ...gates)
        expect(asBinary.stderr).toContain('its node runs in a container, which takes no --binary')
        expect((await hosts.evha('abort')).code).toBe(5)

        // The tag moves, at first on one host alone.
        const image = 'example/ev-node:main'
        const move = release(image)
        const upgrade = () => hosts.evha('restart', hosts.runbook, '--image', image, '--json', ...gates)
        await did(hosts, 'node-1', move)
        for (const host of hosts.names.slice(1))
          await did(
            hosts,
            host,
            `docker tag "$(docker inspect --format '{{.Image}}' ev-node-member)" ${image}`,
          )
        expect((await upgrade()).stderr).toContain(`${image} is not the same on every host`)
        expect((await hosts.evha('abort')).code).toBe(5)
        for (const host of hosts.names.slice(1)) await did(hosts, host, move)
        const upgraded = await upgrade()
        expect(upgraded.code, upgraded.stderr).toBe(0)
        for (const host of hosts.names)
          expect((await did(hosts, host, 'docker exec ev-node-member env')).stdout).toContain('RELEASE=2')
        expect(signedTwice(hosts)).toEqual([])
      },
      { compose: true },
    ),
)

composeTest(
  'a cluster of containers loses its quorum, continues on one sequencer, and is migrated again',
  { tags: 'shard-2' },
  () =>
    withHosts(
      3,
      async (hosts) => {
        const migrated = async () => {
          const { report, stderr } = await migrate(hosts, 'cutover', 'commit', 'finish')
          expect(report, stderr).toMatchObject({ outcome: 'migrated', nodesVoting: 3 })
        }
        const recovered = async (...lost: string[]) => {
          const { code, stderr } = await hosts.evha(
            'recover',
            hosts.runbook,
            ...lost,
            ...confirm(hosts, 'recover'),
          )
          expect(code, stderr).toBe(0)
          await makesBlocks(hosts, 'node-1')
        }
        await writeRunbook(hosts, '--yes')
        await migrated()
        await Promise.all(['node-2', 'node-3'].map((host) => hosts.fault('kill', host)))
        await recovered('--lost', 'node-2,node-3')
        await hosts.fault('boot', 'node-2')
        await recovered('--lost', 'node-3')
        await hosts.fault('boot', 'node-3')
        await recovered()
        await migrated()
        await oneChain(hosts, hosts.names)
        expect(signedTwice(hosts)).toEqual([])
      },
      { compose: true },
    ),
)

/** Makes an image that differs from the member's. */
const release = (image: string) =>
  `docker commit --change 'ENV RELEASE=2' "$(docker create "$(docker inspect --format '{{.Image}}' ev-node-member)" x)" ${image}`

async function attached(hosts: Hosts): Promise<void> {
  const put = await attach(hosts, '--yes')
  expect(put.code, put.stderr).toBe(0)
}

const ofContainer = async (hosts: Hosts, format: string) =>
  (await did(hosts, 'node-1', `docker inspect --format '${format}' ${stack.container}`)).stdout.trim()

async function powerCut(hosts: Hosts): Promise<void> {
  await hosts.fault('kill', 'node-1')
  await hosts.fault('boot', 'node-1')
}

/** Whether the operator's own sequencer runs, however it was started. */
async function runs(hosts: Hosts): Promise<boolean> {
  // After this time a container that finds its data is up.
  const asked = `sleep 3; docker ps --quiet --filter label=com.docker.compose.service=${stack.service}`
  return (await did(hosts, 'node-1', asked)).stdout !== ''
}

/** Files below a directory that contain a text. */
const filesWith = (dir: string, text: string) =>
  readdirSync(dir, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name))
    .filter((file) => readFileSync(file, 'utf8').includes(text))
