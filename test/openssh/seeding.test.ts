import { execFileSync, spawnSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import {
  existsSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { changes, script } from '../../src/base/command.ts'
import { copyRunning } from '../../src/cluster/copy-running.ts'
import { closeDirectCopy, directWays, worthBytes } from '../../src/host/copy/direct-ways.ts'
import { copyPass } from '../../src/host/copy/store-pass.ts'
import { knockAnswer } from '../../src/host/transfer/run-key.ts'
import { CommandRecorder, dryRun, dryRunContext } from '../../src/operate/plan/command-recorder.ts'
import type { Finished } from '../../src/remote/remote.ts'
import type { Host } from '../../src/step-kit/step.ts'
import { toPeers } from '../../src/step-kit/step.ts'
import { takesAll } from '../samples.ts'
import { noSshd } from './openssh.ts'
import { expectEqualStores, ground, seed, useGround, withoutSystemd } from './seeding-ground.ts'

describe.skipIf(noSshd !== undefined)(
  `seeding from host to host${noSshd === undefined ? '' : ` (${noSshd})`}`,
  () => {
    useGround()

    test('goes directly to all peers, without holes, and leaves neither key nor line', async () => {
      const before = ['node-2', 'node-3'].map((node) => ground.keys(node))
      expect(await seed()).toBeGreaterThan(2 * 1024 * 1024)
      expect(ground.told).toEqual(['node-1 sends straight to node-2, node-3'])
      expectEqualStores('node-2', 'node-3')
      expect(['node-2', 'node-3'].map((node) => ground.keys(node))).toEqual(before)
      expect(leftInRun()).toEqual([])
    })

    test('many passes share one connection to each peer, which ends with the key', async () => {
      const logins = () =>
        ground.sshds.map((one) => one.said().match(/Accepted .* from 127\.0\.0\.11 /g)?.length ?? 0)
      const connections = () =>
        execFileSync(
          'ss',
          ['-Htn', 'state', 'established', `src 127.0.0.11 and dst 127.0.0.12:${ground.sshds[1]?.port}`],
          { encoding: 'utf8' },
        )
      const before = logins()
      const ways = directWays(toPeers(ground.context), 60)
      await copyPass(toPeers(ground.context), { source: 'hot', ways })
      for (const fill of ['a', 'b']) {
        writeFileSync(join(ground.data('node-1'), 'testapp', `${fill}.sst`), fill)
        await copyPass(toPeers(ground.context), {
          source: 'hot',
          ways: { ...ways, open: () => ways.open(worthBytes) },
        })
        expectEqualStores('node-2', 'node-3')
        rmSync(join(ground.data('node-1'), 'testapp', `${fill}.sst`))
      }
      expect(ground.told).toEqual(['node-1 sends straight to node-2, node-3'])
      expect(logins().map((count, k) => count - (before[k] ?? 0))).toEqual([0, 1, 1])
      expect(connections()).not.toBe('')
      await closeDirectCopy(toPeers(ground.context))
      await expect.poll(connections).toBe('')
    })

    test('peers that the source cannot log in to are relayed, with the reason', async () => {
      const [source, peer] = ground.context.nodes
      const { hostKey } = (await source?.remote.sshd()) ?? { hostKey: '' }
      // One host shows another key than evha knows, and the other's sshd reads authorized keys from elsewhere.
      const nodes = ground.context.nodes.map((host) => {
        const sshd = async () => ({ ...(await host.remote.sshd()), hostKey })
        return host === peer ? { ...host, remote: { ...host.remote, sshd } } : host
      })
      const file = join(ground.dir, 'node-3', '.ssh', 'authorized_keys')
      renameSync(file, `${file}.aside`)
      await seed(nodes)
      renameSync(`${file}.aside`, file)
      expect(ground.told).toEqual([
        expect.stringMatching(/^node-3: node-1 cannot reach it directly \(there is no .*authorized_keys\)/),
        expect.stringMatching(/^node-2: node-1 cannot reach it directly \(Host key verification failed/),
      ])
      expectEqualStores('node-2', 'node-3')
    })

    test('the workstation completes a transfer that breaks halfway', async () => {
      const [, peer] = ground.context.nodes
      let broken = false
      const nodes = ground.context.nodes.map((host): Host => {
        if (host !== peer) return host
        const stream: Host['remote']['stream'] = (command, signal) => {
          // The receiving program dies after the first bytes.
          const breaks = command.says.includes('as they come') && !broken
          if (breaks) broken = true
          return host.remote.stream(
            breaks
              ? {
                  ...command,
                  argv: command.argv.map((word) =>
                    word.startsWith('set -eu\nif [') || word.includes('tar --format=gnu --sparse --overwrite')
                      ? 'head -c 1000 > /dev/null; exit 9'
                      : word,
                  ) as [string],
                }
              : command,
            signal,
          )
        }
        return { ...host, remote: { ...host.remote, stream } }
      })
      await seed(nodes)
      expect(broken).toBe(true)
      expect(ground.told).toContainEqual(expect.stringMatching(/^node-2: the copy from host to host failed/))
      expectEqualStores('node-2', 'node-3')
    })

    test("keeps the runbook's limit over all peers together", async () => {
      const runbook = {
        ...ground.context.runbook,
        copy: { ...ground.context.runbook.copy, bandwidthKiBps: 2_000 },
      }
      const passing: string[] = []
      const startedMs = Date.now()
      await seed(undefined, { runbook, passing: (text) => passing.push(text) })
      // 1 MiB of content leaves the source twice.
      expect(Date.now() - startedMs).toBeGreaterThan(750)
      expectEqualStores('node-2', 'node-3')
    })

    test('a table that the database removes while its snapshot is copied is in no copy', async () => {
      const { source, peers } = ground.context
      const merged = join(ground.data('node-1'), 'testapp', '000099.sst')
      writeFileSync(merged, randomBytes(1000))
      const run: Host['remote']['run'] = async (command, signal) => {
        const ended = await source.remote.run(withoutSystemd(command), signal)
        if (command.says.startsWith('take a snapshot') && existsSync(merged)) {
          // As badger does it.
          truncateSync(merged, 0)
          rmSync(merged)
        }
        return ended
      }
      await copyRunning(ground.context, { ...source, remote: { ...source.remote, run } }, peers)
      expectEqualStores('node-2', 'node-3')
      expect(existsSync(join(ground.data('node-1'), '..', 'evha-snapshot'))).toBe(false)
    })

    test('an interrupted copy of a large file continues where it was, by either way, and is equal at its end', async () => {
      const name = '000007.sst'
      const large = join(ground.data('node-1'), 'testapp', name)
      const mib = 1024 * 1024
      const size = (takesAll ? 5 * 1024 : 400) * mib
      const bytes = 'openssl enc -aes-128-ctr -nosalt -K 00 -iv 00 < /dev/zero 2> /dev/null | head -c'
      execFileSync('sh', ['-c', `${bytes} ${size} > "$1"`, 'sh', large], { stdio: 'pipe' })
      utimesSync(large, 1, 1)
      const copied = () =>
        ['node-2', 'node-3'].map((node) => {
          const parts = readdirSync(join(ground.data(node), 'testapp')).filter((one) =>
            one.endsWith('.evha-part'),
          )
          return parts[0] === undefined ? 0 : statSync(join(ground.data(node), 'testapp', parts[0])).size
        })
      try {
        const passes = async (via: 'direct' | 'relay', signal: AbortSignal) => {
          const runbook = { ...ground.context.runbook, copy: { ...ground.context.runbook.copy, via } }
          const context = { ...ground.context, runbook, signal }
          const ways = directWays(toPeers(context), 60)
          try {
            return (await copyPass(toPeers(context), { source: 'hot', ways })).bytes
          } finally {
            await closeDirectCopy(toPeers({ ...context, signal: ground.context.signal }))
          }
        }
        const stop = new AbortController()
        const first = passes('relay', stop.signal)
        while (Math.min(...copied()) < 0.6 * size) await new Promise((wake) => setTimeout(wake, 5))
        stop.abort()
        await expect(first).rejects.toThrow()
        expect(await passes('direct', ground.context.signal)).toBeLessThan(2 * 0.45 * size)
        expect(ground.told).toContainEqual(expect.stringMatching(/000007\.sst: continues at \d+ %$/))
        expectEqualStores('node-2', 'node-3')
        expect(copied()).toEqual([0, 0])
      } finally {
        rmSync(large)
      }
      // On two busy cores the 5 GB take ten minutes.
    }, 1_200_000)

    test('a dry run prints everything and changes nothing', async () => {
      const paper = new CommandRecorder()
      const nodes = dryRun(ground.context.nodes, paper)
      const source = nodes[0] as Host
      const context = dryRunContext({ ...ground.context, nodes, source, peers: nodes.slice(1) }, paper)
      await copyPass(toPeers(context), { source: 'hot', ways: directWays(toPeers(context), 60) })
      await closeDirectCopy(toPeers(context))
      const printed = paper.take().map(({ host, says }) => `${host}: ${says}`)
      expect(printed).toEqual(
        expect.arrayContaining([
          "node-1: make the run's key for copies from host to host",
          "node-2: let the run's key in, for the stream of the store alone",
          'node-1: read 2 files of the store and send them to node-2, node-3',
          'node-3: write files of the store, as they come from the source',
          "node-3: take the run's key out of authorized_keys",
          "node-1: remove the run's key",
        ]),
      )
      expect(leftInRun()).toEqual([])
      expect(ground.keys('node-2')).not.toContain('evha')
    })

    test('the key opens only a stream into the store, and only from the source', async () => {
      const { source } = ground.context
      const way = (await directWays(toPeers(ground.context), 60).open(1)).get(ground.context.peers[0] as Host)
      const ssh = async (...words: string[]) => {
        const misuse = script(
          'cd "$1"; shift; exec timeout 3 ssh -F /dev/null -i key -l "$1" -p "$2" -o BatchMode=yes -o HostKeyAlias=node-2 -o UserKnownHostsFile=known_hosts "$3" -b "$4" 127.0.0.12 "$5" < /dev/null',
          join(ground.dir, 'node-1', 'run', 'seed', 'node-1'),
          way?.user ?? '',
          String(way?.port),
          ...words,
        )
        const { stdout, stderr, exitCode } = (await source.remote.run(
          changes('misuse the key', misuse, { timeoutMs: 30_000 }),
        )) as Finished
        return { stdout, stderr, exitCode }
      }
      expect(await ssh('-T', '127.0.0.11', 'knock')).toMatchObject({
        exitCode: 0,
        stdout: `${knockAnswer}\n`,
      })
      expect(await ssh('-T', '127.0.0.14', 'knock')).toMatchObject({
        exitCode: 255,
        stderr: expect.stringContaining('Permission denied'),
      })
      const evil = join(ground.dir, 'evil')
      const key = join(ground.dir, 'node-1', 'run', 'seed', 'node-1', 'key')
      expect(statSync(key).mode & 0o777).toBe(0o600)
      expect(statSync(dirname(key)).mode & 0o777).toBe(0o700)
      const secret = readFileSync(key, 'utf8').split('\n').at(3) ?? ''
      expect(secret.length).toBeGreaterThan(60)
      const holding = spawnSync('grep', ['-rlF', secret, ground.dir], { encoding: 'utf8' }).stdout
      expect(holding).toBe(`${key}\n`)
      // It waits for a pass that never comes.
      expect(await ssh('-T', '127.0.0.11', `touch ${evil}`)).toMatchObject({ exitCode: 124, stdout: '' })
      expect(readdirSync(ground.dir)).not.toContain('evil')
      const port = String(ground.sshds[0]?.port)
      const forwarded = await ssh(`-W127.0.0.11:${port}`, '127.0.0.11', '')
      expect(forwarded.stdout).toBe('')
      expect(forwarded.exitCode).not.toBe(0)
      await closeDirectCopy(toPeers(ground.context))
      expect(ground.keys('node-2')).not.toContain('evha seed')
    })
  },
)

/** Everything below the hosts' run directories except directories. */
const leftInRun = () =>
  ['node-1', 'node-2', 'node-3'].flatMap((node) =>
    readdirSync(join(ground.dir, node, 'run')).map((one) => `${node} ${one}`),
  )
