import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync, statSync, writeFileSync } from 'node:fs'
import { createServer as createHttpServer } from 'node:http'
import { createServer, connect as dialTcp, type Socket } from 'node:net'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest'
import { changes, reads, script } from '../../src/base/command.ts'
import { exchange } from '../../src/evnode/rpc/exchange.ts'
import { KeptHost } from '../../src/operate/watch/kept-host.ts'
import { killDetached, startDetached, statusOfDetached } from '../../src/remote/detached.ts'
import { relay } from '../../src/remote/relay.ts'
import type { Finished, Remote } from '../../src/remote/remote.ts'
import { openSsh as openRemote, type SshLimits, type SshTarget } from '../../src/remote/ssh/ssh.ts'
import { tunnelSessionsMax } from '../../src/remote/ssh/tunnel.ts'
import { freePort } from '../free-ports.ts'
import { nodeIn } from '../host/locally.ts'
import { sleepers } from '../processes.ts'
import { byOwnSsh, makeKey, noSshd, type OpenSsh, startOpenSsh } from './openssh.ts'

/** Behaviour that only a real sshd has: its session limit, its refusal of signals, its own process groups. */
describe.skipIf(noSshd !== undefined).each(['ssh2', 'ssh'])(
  `a real sshd, over %s${noSshd === undefined ? '' : ` (${noSshd})`}`,
  (client) => {
    const openSsh = (target: SshTarget, limits: Partial<SshLimits> = {}) =>
      openRemote(client === 'ssh' ? byOwnSsh(target) : target, limits)
    let sshd: OpenSsh
    let remote: Remote

    beforeAll(async () => {
      sshd = await startOpenSsh()
      remote = openSsh(sshd.target)
    })
    afterAll(async () => {
      await remote.close()
      await sshd.stop()
    })

    /** A sleep that no other run of this file has, so that what a failed run left fails no later one. */
    const long = (mark: number) => `sleep ${mark}.${process.pid}`

    const sleeping = (mark: number) => sleepers(`${mark}.${process.pid}`)

    test('fourteen commands at once, although sshd allows ten sessions', async () => {
      const all = Array.from({ length: 14 }, (_, i) =>
        remote.run(reads('count', script('sleep 0.2; echo "$1"', String(i)))),
      )
      const outcomes = await Promise.all(all)
      expect(outcomes.map((one) => one.kind === 'finished' && one.stdout.trim())).toEqual(
        Array.from({ length: 14 }, (_, i) => String(i)),
      )
    })

    test('eight hanging commands at once are all killed, because there is room for the kill commands', async () => {
      const all = Array.from({ length: 8 }, () =>
        remote.run(changes('hang', script(`${long(3901)} & ${long(3901)}`), { timeoutMs: 500 })),
      )
      const outcomes = await Promise.all(all)
      for (const outcome of outcomes) {
        expect(outcome).toMatchObject({
          kind: 'unknown',
          why: 'timeout',
          message: expect.stringContaining('nothing of it'),
        })
      }
      expect(sleeping(3901)).toEqual([])
      expect(await remote.run(reads('still there', ['echo', 'yes']))).toMatchObject({ stdout: 'yes\n' })
    })

    test('a host whose sessions are all used by hanging commands is freed over a new connection', async () => {
      const tight = await startOpenSsh(['MaxSessions 8'])
      const door = openSsh(tight.target)
      const hang = changes('hang', script(`exec ${long(3905)}`), { timeoutMs: 500 })
      const outcomes = await Promise.all(Array.from({ length: 8 }, () => door.run(hang)))
      expect(outcomes.map((one) => ('message' in one ? one.message : one))).toEqual(
        Array.from({ length: 8 }, () => expect.stringContaining('nothing of it is left running')),
      )
      expect(sleeping(3905)).toEqual([])
      await door.close()
      await tight.stop()
    })

    test('eight commands that ignore TERM are all killed, two at a time, each with the time that it needs', async () => {
      const door = openSsh(sshd.target, { termMs: 2_500 })
      const linger = changes('linger', script(`trap '' TERM; ${long(3907)}; ${long(3907)}`), {
        timeoutMs: 2_000,
      })
      const outcomes = await Promise.all(Array.from({ length: 8 }, () => door.run(linger)))
      expect(outcomes.map((one) => ('message' in one ? one.message : one))).toEqual(
        Array.from({ length: 8 }, () => expect.stringContaining('nothing of it is left running')),
      )
      expect(sleeping(3907)).toEqual([])
      await door.close()
    })

    test('a command that ignores TERM is killed by its group, with its children', async () => {
      const text = `trap '' TERM; ${long(3902)} & ${long(3902)}; ${long(3902)}`
      const outcome = await remote.run(changes('linger', ['sh', '-c', text], { timeoutMs: 300 }))
      expect(outcome).toMatchObject({
        kind: 'unknown',
        why: 'timeout',
        message: expect.stringContaining('nothing of it'),
      })
      expect(sleeping(3902)).toEqual([])
    })

    test('a session limit below ours is reported with its name', async () => {
      const tight = await startOpenSsh(['MaxSessions 0'])
      const door = openSsh(tight.target)
      await expect(door.run(reads('try', ['true']))).rejects.toMatchObject({
        kind: 'refused',
        hint: expect.stringContaining('MaxSessions'),
      })
      await door.close()
      await tight.stop()
    })

    test('signals and exit codes arrive', async () => {
      expect(await remote.run(reads('fail', script('exit 42')))).toMatchObject({ exitCode: 42 })
      const died = await remote.run(reads('die', script('kill -KILL $$')))
      // After a waiting shell the result is that shell's exit code, and otherwise sshd reports the signal itself.
      const { exitCode, signal } = died as { exitCode?: unknown; signal?: unknown }
      expect([137, 'SIGKILL']).toContain(exitCode ?? signal)
    })

    test('a changed host key is refused, with the command that removes the old one', async () => {
      const other = makeKey(join(sshd.dir, 'other_key'))
      const wrong = join(sshd.dir, 'wrong_known_hosts')
      const key = readFileSync(`${other}.pub`, 'utf8').split(' ').slice(0, 2).join(' ')
      writeFileSync(wrong, `[127.0.0.1]:${sshd.target.port} ${key}\n`)
      const door = openSsh({ ...sshd.target, knownHostsFiles: [wrong] })
      await expect(door.run(reads('try', ['true']))).rejects.toMatchObject({
        kind: 'hostKey',
        ...(client === 'ssh2' && { message: expect.stringContaining(`${wrong}:1`) }),
        hint: expect.stringContaining(client === 'ssh2' ? 'ssh-keygen -f' : wrong),
      })
    })

    test('a hashed known_hosts is as good as a plain one', async () => {
      const hashed = join(sshd.dir, 'hashed')
      execFileSync('cp', [join(sshd.dir, 'known_hosts'), hashed])
      execFileSync('ssh-keygen', ['-q', '-H', '-f', hashed], { stdio: 'ignore' })
      const door = openSsh({ ...sshd.target, knownHostsFiles: [hashed] })
      expect(await door.run(reads('say', ['echo', 'hi']))).toMatchObject({ stdout: 'hi\n' })
      await door.close()
    })

    test('a refused login is reported as one', async () => {
      const stranger = makeKey(join(sshd.dir, 'stranger'))
      const door = openSsh({ ...sshd.target, identityFiles: [stranger] })
      await expect(door.run(reads('try', ['true']))).rejects.toMatchObject({
        kind: 'refused',
        message: expect.stringContaining(client === 'ssh2' ? stranger : 'Permission denied'),
      })
    })

    test('a host that disconnects after too many keys counts as a refused login, and not as unreachable', async () => {
      const tight = await startOpenSsh(['MaxAuthTries 1'])
      const keys = ['one', 'two', 'three'].map((key) => makeKey(join(tight.dir, key)))
      const door = openSsh({ ...tight.target, identityFiles: keys })
      await expect(door.run(reads('try', ['true']))).rejects.toMatchObject({ kind: 'refused' })
      await tight.stop()
    })

    test("a watcher's host keeps sending, and so notices a connection that ended unseen", async () => {
      const proxy = await blackHole(sshd.target.port)
      const known = join(sshd.dir, 'watcher_known_hosts')
      writeFileSync(known, `[127.0.0.1]:${proxy.port} ${readFileSync(`${sshd.hostKeyFile}.pub`, 'utf8')}`)
      const door = openSsh({ ...sshd.target, port: proxy.port, knownHostsFiles: [known] })
      const streamed = vi.spyOn(door, 'stream')
      const kept = new KeptHost(
        { spec: nodeIn('/d'), remote: door },
        { open: async () => door, needsSudo: true, now: Date.now, tell: expect.fail },
      )
      for (let k = 0; k < 3; k++) await kept.tend(new AbortController().signal)
      await expect.poll(() => streamed.mock.settledResults.map(({ type }) => type)).toEqual(['fulfilled'])
      // A stream is open before its command has reached the host.
      for (const { value } of streamed.mock.settledResults) await once(value.stdout, 'data')
      const [, far = expect.fail('no connection')] = proxy.swallow()
      // Answers that were under way have come by then.
      await sleep(3_000)
      const before = far.bytesRead
      await expect.poll(() => far.bytesRead, { timeout: 100_000 }).toBeGreaterThan(before)
      far.destroy()
      await door.close()
      await proxy.close()
    })

    test('a connection without any answer is noticed, and the next command finds the host again', async () => {
      const proxy = await blackHole(sshd.target.port)
      const known = join(sshd.dir, 'proxy_known_hosts')
      const key = readFileSync(`${sshd.hostKeyFile}.pub`, 'utf8').split(' ').slice(0, 2).join(' ')
      writeFileSync(known, `[127.0.0.1]:${proxy.port} ${key}\n`)
      const door = openSsh(
        { ...sshd.target, port: proxy.port, knownHostsFiles: [known] },
        { keepaliveIntervalMs: 1_000, keepaliveCountMax: 3, connectTimeoutMs: 20_000 },
      )
      const running = door.run(changes('hang', script(`exec ${long(3903)}`), { timeoutMs: 60_000 }))
      await expect.poll(() => sleeping(3903), { interval: 20 }).not.toHaveLength(0)
      proxy.swallow()
      expect(await running).toMatchObject({ kind: 'unknown', why: 'linkLost' })
      expect(await door.run(reads('again', ['echo', 'back']))).toMatchObject({ stdout: 'back\n' })
      await door.close()
      await proxy.close()
      const [pid] = execFileSync('pgrep', ['-x', '-f', long(3903)], { encoding: 'utf8' }).split('\n')
      process.kill(Number(pid))
    })

    test.each([0, 5_000_000])('a file of %i bytes arrives complete', async (size) => {
      const content = Buffer.from(Array.from({ length: size }, (_, i) => (i * 7) % 256))
      const path = join(sshd.dir, `sent-${size}`)
      expect(await remote.send({ content, mode: 0o640 }, path)).toMatchObject({ exitCode: 0 })
      expect(readFileSync(path).equals(content)).toBe(true)
      expect(statSync(path).mode & 0o777).toBe(0o640)
    })

    test('bytes of every value are transferred both ways', async () => {
      const bytes = Buffer.from(Array.from({ length: 1_000_000 }, (_, i) => i % 256))
      const running = await remote.stream(changes('round trip', ['cat'], { stdin: bytes }))
      const back: Buffer[] = []
      for await (const chunk of running.stdout) back.push(Buffer.from(chunk))
      expect(Buffer.concat(back).equals(bytes)).toBe(true)
      expect(await running.done).toMatchObject({ exitCode: 0 })
    })

    test('output beyond the limit is read and dropped', async () => {
      const loud = script(
        'head -c 9000000 /dev/zero | tr "\\0" x; head -c 9000000 /dev/zero | tr "\\0" y >&2',
      )
      expect(await remote.run(reads('shout', loud, { outputBytesMax: 4 }))).toMatchObject({
        exitCode: 0,
        stdout: 'xxxx',
        stderr: 'yyyy',
        truncated: true,
      })
    })

    test('a relay between two connections transfers every byte', async () => {
      const second = openSsh({ ...sshd.target, name: 'node-2' })
      const size = 20_000_000
      const digest = createHash('sha256').update(Buffer.alloc(size)).digest('hex')
      const result = await relay(
        { remote, command: reads('zeros', ['head', '-c', String(size), '/dev/zero']) },
        [{ remote: second, command: changes('digest', ['sha256sum']) }],
      )
      expect(result).toMatchObject({ bytes: size, to: [{ exitCode: 0, stdout: `${digest}  -\n` }] })
      await second.close()
    })

    test('a detached job survives its connection and is killed with all its processes', async () => {
      const dir = join(sshd.dir, 'job')
      const first = openSsh(sshd.target)
      await startDetached(first, { dir, argv: ['sh', '-c', 'sleep 1; echo done'], says: 'outlive' })
      await first.close()
      await expect
        .poll(() => statusOfDetached(remote, dir), { timeout: 20_000 })
        .toMatchObject({ exitCode: 0, stdout: 'done\n' })
      const lingering = join(sshd.dir, 'long')
      await startDetached(remote, {
        dir: lingering,
        argv: ['sh', '-c', `${long(3904)} & ${long(3904)}`],
        says: 'linger',
      })
      expect(await killDetached(remote, lingering)).toMatchObject({ exitCode: 0 })
      expect(sleeping(3904)).toEqual([])
    })

    test.each(['AllowTcpForwarding yes', 'AllowTcpForwarding no', 'MaxSessions 2'])(
      'with %s, tunnels carry bytes both ways, tell a closed port, and work beside many commands',
      async (setting) => {
        const hard = await startOpenSsh([setting, 'ClientAliveInterval 1', 'ClientAliveCountMax 1'])
        const door = openSsh(hard.target)
        const open = new Set<Socket>()
        const echo = createServer((socket) => {
          open.add(socket.on('close', () => open.delete(socket)).on('error', () => undefined))
          socket.pipe(socket)
        })
        onTestFinished(async () => {
          echo.close()
          await door.close()
          await hard.stop()
        })
        const port = await freePort()
        await expect(door.tunnel({ host: '127.0.0.1', port })).rejects.toMatchObject({ kind: 'failed' })
        await new Promise<void>((resolve) => echo.listen(port, '127.0.0.1', resolve))
        const bytes = Buffer.from(Array.from({ length: 300_000 }, (_, i) => i % 251))
        const echoed = async () => {
          const stream = await door.tunnel({ host: '127.0.0.1', port })
          stream.write(bytes)
          let back = Buffer.alloc(0)
          for await (const chunk of stream) {
            back = Buffer.concat([back, chunk])
            if (back.length >= bytes.length) break
          }
          return back.equals(bytes)
        }
        const slept = async () =>
          ((await door.run(reads('wait', ['sleep', '1.2']))) as Finished).exitCode === 0
        const all = () => Promise.all(Array.from({ length: 8 }, () => [echoed(), slept()]).flat())
        expect(await all()).not.toContain(false)
        // No login falls into a later downtime.
        const logins = () => hard.said().split('Accepted publickey').length
        const before = logins()
        expect(await all()).not.toContain(false)
        expect(logins()).toBe(before)
        await expect.poll(() => open.size).toBe(0)
      },
    )

    test('refused tunnels do not pile up in the client, and a port that opens later is reached', async () => {
      const host = openSsh(sshd.target, { refusedTunnelsMax: 5 })
      const web = createHttpServer((_, answer) => answer.end('hi'))
      onTestFinished(async () => {
        web.close()
        await host.close()
      })
      const port = await freePort()
      const ask = () =>
        exchange(() => host.tunnel({ host: '127.0.0.1', port }), {
          method: 'GET',
          path: '/',
          timeoutMs: 10_000,
        })
      for (let k = 0; k < 12; k++) expect(await ask()).toMatchObject({ kind: 'closed' })
      await new Promise<void>((resolve) => web.listen(port, '127.0.0.1', resolve))
      expect([await ask(), await ask()]).toMatchObject([{ body: 'hi' }, { body: 'hi' }])
      expect(sshd.said().split(`port ${port}: failed`).length - 1).toBe(client === 'ssh' ? 5 : 12)
    })

    test('a closed tunnel is freed while its connection lives', async () => {
      setFlagsFromString('--expose-gc')
      const collect = runInNewContext('gc') as () => void
      const closed = async () =>
        new WeakRef((await remote.tunnel({ host: '127.0.0.1', port: sshd.target.port })).resume().destroy())
      const tunnel = await closed()
      await expect
        .poll(() => {
          collect()
          return tunnel.deref() === undefined
        })
        .toBe(true)
    })

    test('without forwarding, no tunnel keeps its session, however and whenever it is ended', async () => {
      const hard = await startOpenSsh(['AllowTcpForwarding no', 'MaxSessions 2'])
      const door = openSsh(hard.target)
      const web = createHttpServer(({ url }, answer) => {
        if (url === '/') answer.end('hi')
      })
      onTestFinished(async () => {
        web.close()
        await door.close()
        await hard.stop()
      })
      const port = await freePort()
      await new Promise<void>((resolve) => web.listen(port, '127.0.0.1', resolve))
      const open = () => door.tunnel({ host: '127.0.0.1', port })
      const ask = (path: string, timeoutMs: number) => exchange(open, { method: 'GET', path, timeoutMs })
      for (let round = 0; round <= tunnelSessionsMax; round++) {
        const unused = await open()
        unused.destroy()
        await sleep(1)
        unused.destroy()
        await ask('/never', 1)
        await ask('/never', 200)
        expect(await ask('/', 10_000)).toMatchObject({ body: 'hi' })
      }
    })

    if (client === 'ssh2')
      test('connects through another sshd', async () => {
        const last = await startOpenSsh()
        const door = openSsh({ ...last.target, name: 'node-2', through: sshd.target })
        expect(await door.run(reads('say', ['echo', 'hi']))).toMatchObject({ stdout: 'hi\n' })
        await door.close()
        await last.stop()
      })
  },
)

/** A TCP proxy that can drop everything on its way like a cut cable: no reset, no answer. */
async function blackHole(
  port: number,
): Promise<{ port: number; swallow(): Socket[]; close(): Promise<void> }> {
  const sockets = new Set<Socket>()
  const server = createServer((near) => {
    const far = dialTcp(port, '127.0.0.1')
    near.pipe(far)
    far.pipe(near)
    for (const socket of [near, far]) {
      socket.on('error', () => {})
      sockets.add(socket)
    }
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  const address = server.address()
  if (address === null || typeof address === 'string') throw new Error('no port')
  return {
    port: address.port,
    swallow() {
      for (const socket of sockets) {
        socket.unpipe()
        socket.resume()
      }
      const swallowed = [...sockets]
      sockets.clear()
      return swallowed
    },
    async close() {
      server.close()
      for (const socket of sockets) socket.destroy()
      await sleep(0)
    },
  }
}
