import { spawn } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest'
import { limits } from '../../src/base/limits.ts'
import { killDetached, startDetached, statusOfDetached } from '../../src/remote/detached.ts'
import type { Remote } from '../../src/remote/remote.ts'
import { openSsh } from '../../src/remote/ssh/ssh.ts'
import { membersOf } from '../processes.ts'
import { startServer, type TestServer } from './ssh-server.ts'

let server: TestServer
let remote: Remote
let dir: string
let count = 0

beforeAll(async () => {
  server = await startServer()
  const line = `[127.0.0.1]:${server.target.port} ${server.hostKey('ed25519')}\n`
  writeFileSync(join(server.dir, 'known_hosts'), line)
  remote = openSsh(server.target)
})
afterAll(async () => {
  await remote.close()
  await server.stop()
})
beforeEach(() => {
  count += 1
  dir = join(server.dir, `it's job ${count}`)
})

const job = (text: string, ...args: string[]) => ({
  dir,
  argv: ['sh', '-c', text, 'x', ...args] as [string, ...string[]],
  says: 'a test job',
})

async function groupOf(text: string): Promise<number> {
  const status = await startDetached(remote, job(text))
  if (status.kind !== 'running') throw new Error(status.kind)
  return status.group
}

/** The job's status once it no longer runs. */
async function ended(): Promise<unknown> {
  const status = () => statusOfDetached(remote, dir)
  await expect.poll(async () => (await status()).kind, { timeout: 20_000 }).toMatch(/ended|lost/)
  return status()
}

test('a job gets its arguments, and its end is reported with code and output', async () => {
  const started = await startDetached(
    remote,
    job('sleep 0.3; printf "<%s>" "$@"; echo é >&2; exit 7', "it's", ''),
  )
  expect(started).toMatchObject({ kind: 'running' })
  expect(await ended()).toMatchObject({
    kind: 'ended',
    exitCode: 7,
    stdout: "<it's><>",
    stderr: 'é\n',
    truncated: false,
  })
})

test('a job runs once, however often it is started', async () => {
  const text = 'echo ran >>"$1"; until [ -e "$1.end" ]; do sleep 0.05; done'
  const log = join(server.dir, `ran-${count}`)
  const all = await Promise.all(Array.from({ length: 5 }, () => startDetached(remote, job(text, log))))
  expect(new Set(all.map((status) => JSON.stringify(status))).size).toBe(1)
  expect(all[0]).toMatchObject({ kind: 'running' })
  writeFileSync(`${log}.end`, '')
  await ended()
  expect(await startDetached(remote, job(text, log))).toMatchObject({ kind: 'ended', exitCode: 0 })
  expect(readFileSync(log, 'utf8')).toBe('ran\n')
})

test('another command in the same directory is refused', async () => {
  await startDetached(remote, job('exit 0'))
  await expect(startDetached(remote, job('exit 1'))).rejects.toMatchObject({
    kind: 'failed',
    message: expect.stringContaining('another command'),
  })
})

test('a job survives a lost link', async () => {
  await startDetached(remote, job('sleep 1; echo survived'))
  server.cut()
  expect(await ended()).toMatchObject({ kind: 'ended', exitCode: 0, stdout: 'survived\n' })
})

test('a kill leaves nothing of the group, not even processes that ignore TERM', async () => {
  const group = await groupOf(`trap '' TERM; sleep 3602 & sleep 3602; sleep 3602`)
  expect(membersOf(group).length).toBeGreaterThan(1)
  expect(await killDetached(remote, dir)).toMatchObject({ kind: 'finished', exitCode: 0 })
  expect(membersOf(group)).toEqual([])
  expect(await statusOfDetached(remote, dir)).toMatchObject({ kind: 'ended', exitCode: null })
  expect(await killDetached(remote, dir)).toMatchObject({ kind: 'finished', exitCode: 0 })
})

test('a job that was killed before its start can never start', async () => {
  expect(await statusOfDetached(remote, dir)).toEqual({ kind: 'none' })
  expect(await killDetached(remote, dir)).toMatchObject({ kind: 'finished', exitCode: 0 })
  const mark = join(server.dir, `mark-${count}`)
  expect(await startDetached(remote, job('touch "$1"', mark))).toMatchObject({
    kind: 'ended',
    exitCode: null,
  })
  expect(existsSync(mark)).toBe(false)
})

test('a finished job keeps its exit code when it is killed later, and its remaining children die', async () => {
  const group = await groupOf('sleep 3603 & sleep 0.2; exit 5')
  expect(await ended()).toMatchObject({ exitCode: 5 })
  expect(membersOf(group)).not.toEqual([])
  expect(await killDetached(remote, dir)).toMatchObject({ exitCode: 0 })
  expect(membersOf(group)).toEqual([])
  expect(await statusOfDetached(remote, dir)).toMatchObject({ kind: 'ended', exitCode: 5 })
})

test('a job that another process killed is lost, not running and not done', async () => {
  const group = await groupOf('sleep 3604')
  process.kill(-group, 'SIGKILL')
  expect(await ended()).toEqual({ kind: 'lost' })
  expect(await startDetached(remote, job('sleep 3604'))).toEqual({ kind: 'lost' })
})

test.each([
  ['start', (start: string, boot: string) => `${Number(start) + 1} ${boot}`],
  ['boot', (start: string) => `${start} 00000000-0000-0000-0000-000000000000`],
])('a foreign process with our old number is never touched (other %s)', async (_what, bend) => {
  const foreign = spawn('sleep', ['3605'], { detached: true, stdio: 'ignore' })
  const { pid } = foreign
  if (pid === undefined) throw new Error('not started')
  const stat = readFileSync(`/proc/${pid}/stat`, 'utf8')
  const start = stat.slice(stat.lastIndexOf(')') + 2).split(' ')[19] ?? ''
  const boot = readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim()
  mkdirSync(dir)
  writeFileSync(join(dir, 'job'), `${pid} ${bend(start, boot)}\n`)

  expect(await statusOfDetached(remote, dir)).toEqual({ kind: 'lost' })
  expect(await killDetached(remote, dir)).toMatchObject({ exitCode: 0 })
  expect(membersOf(pid)).not.toEqual([])
  process.kill(pid, 'SIGKILL')
})

test('the output is returned up to the limit and marked as cut; the files have all of it', async () => {
  const bytes = limits.outputBytesMax
  await startDetached(remote, job('head -c "$1" /dev/zero | tr "\\0" x; printf abc >&2', String(bytes + 1)))
  expect(await ended()).toEqual({
    kind: 'ended',
    exitCode: 0,
    stdout: 'x'.repeat(bytes),
    stderr: 'abc',
    truncated: true,
  })
  expect(readFileSync(join(dir, 'out'))).toHaveLength(bytes + 1)
})
