// @module-tag safety
// The host of a single sequencer completes an upgrade, or takes it back, without the workstation.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'
import { type Build, buildText } from '../builds.ts'
import { makesBlocks, oneChain } from './blocks.ts'
import { stack, writeRunbook } from './compose-stack.ts'
import { confirm, did, type Hosts, migrate, signedTwice, until, withHosts } from './hosts.ts'
import { composeTest, hostsTest } from './hosts-test.ts'
import { usersThrough, withRoute } from './users.ts'

const [binary, usual] = ['/usr/local/bin/testapp', '/usr/local/bin/usual']

function upgradeTo(hosts: Hosts, build: Build): string[] {
  const file = join(hosts.stateDir, build)
  writeFileSync(file, buildText(build, usual))
  return ['restart', hosts.runbook, '--binary', file, '--json', ...confirm(hosts, 'restart')]
}

async function ends(hosts: Hosts, outcome: string, ...words: string[]): Promise<void> {
  const { stdout, stderr } = await hosts.evha(...words)
  expect(JSON.parse(stdout), stderr).toMatchObject({ outcome, hashContinuity: true })
}

hostsTest(
  'users lose nothing to a build that stalls or to a good one; the old build returns after a power cut without evha',
  { tags: 'shard-3' },
  () =>
    withHosts(
      3,
      async (hosts) => {
        // The real node is mounted at its place.
        for (const host of hosts.names)
          await did(hosts, host, `cp ${binary} ${usual}; ! umount -l ${binary} || cp ${usual} ${binary}`)
        await withRoute(hosts)
        const count = await usersThrough(hosts, 10, async () => {
          await ends(hosts, 'putBack', ...upgradeTo(hosts, 'stalls'))
          await ends(hosts, 'restarted', ...upgradeTo(hosts, 'good'))
        })
        expect(count).toMatchObject({ refused: 0, lost: 0, twice: 0 })
        expect(count.sent).toBeGreaterThan(300)

        const started = hosts.start(...upgradeTo(hosts, 'stalls'))
        const isTrying = async () =>
          (await hosts.on('node-1', 'grep -q trying /var/lib/evha/runs/*/switch')).code === 0
        await until('the new build', async () => (await isTrying()) || undefined)
        started.kill('SIGKILL')
        await hosts.fault('kill', 'node-1')
        await hosts.fault('boot', 'node-1')
        await makesBlocks(hosts, 'node-1')
        expect((await did(hosts, 'node-1', `cat ${binary}`)).stdout).toBe(buildText('good', usual))
        await ends(hosts, 'putBack', 'resume', '--json')
        expect(signedTwice(hosts)).toEqual([])
      },
      { intake: '127.0.0.1:9090' },
    ),
)

/** An image whose program is that build. */
const makeImage = (hosts: Hosts, build: Build) =>
  did(
    hosts,
    'node-1',
    `docker run -i --name build --entrypoint sh example/ev-node:main -c \\
       'mkdir /usual; busybox mv /usr/bin/testapp /usual; cat > /usr/bin/testapp; chmod 755 /usr/bin/testapp' &&
     docker commit -c 'ENTRYPOINT ["/usr/bin/entrypoint.sh"]' build example/ev-node:${build} && docker rm build`,
    buildText(build, '/usual/testapp'),
  )

composeTest(
  "a failing image leaves the operator's container running; with a good one the chain reboots and migrates",
  { tags: 'shard-10' },
  () =>
    withHosts(
      3,
      async (hosts) => {
        await writeRunbook(hosts, '--yes')
        const running = async (host = 'node-1') =>
          (await did(hosts, host, "docker ps --format '{{.Names}} {{.Image}}'")).stdout
        const upgrade = async (build: Build, outcome: string) => {
          await makeImage(hosts, build)
          await ends(
            hosts,
            outcome,
            'restart',
            hosts.runbook,
            '--image',
            `example/ev-node:${build}`,
            '--json',
            ...confirm(hosts, 'restart'),
          )
        }
        await upgrade('crashes', 'putBack')
        expect(await running()).toContain(stack.container)
        await upgrade('good', 'restarted')
        // A single sequencer syncs no block, with or without evha.
        await did(hosts, 'node-1', 'systemctl stop ev-node; sync -f /var/lib')
        await hosts.fault('kill', 'node-1')
        await hosts.fault('boot', 'node-1')
        await makesBlocks(hosts, 'node-1')
        expect(await running()).toContain('ev-node-member-single example/ev-node:good')
        expect(await running()).not.toContain(stack.container)

        // The way back into the operator's own container, by the manual, and a second upgrade out of it.
        await did(
          hosts,
          'node-1',
          `cd ${stack.folder} && sed -i '/^  ${stack.service}:/,/image/s/:main/:good/' docker-compose.yml &&
           docker compose up --no-start --no-deps ${stack.service} && systemctl restart ev-node`,
        )
        await makesBlocks(hosts, 'node-1')
        expect(await running()).toContain(`${stack.container} example/ev-node:good`)
        await upgrade('good', 'restarted')

        const made = await migrate(hosts, 'cutover', 'commit', 'finish')
        expect(made.code, made.stderr).toBe(0)
        for (const host of hosts.names)
          expect(await running(host)).toContain('ev-node-member example/ev-node:good')
        const habit = await hosts.on('node-1', `cd ${stack.folder} && docker compose up -d`)
        expect([habit.code, habit.stderr]).toEqual([1, expect.stringContaining('replaced-by-evha')])
        await oneChain(hosts, hosts.names)
        expect(signedTwice(hosts)).toEqual([])
      },
      { compose: true },
    ),
)
