// A donor's pause and the copy of changed chunks, with real processes and files.

import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readFileSync, truncateSync } from 'node:fs'
import { userInfo } from 'node:os'
import { expect, onTestFinished, test } from 'vitest'
import { type Command, sh } from '../../../src/base/command.ts'
import { restingTree } from '../../../src/evm/client-copy/place.ts'
import { ChunkedFile } from '../../../src/host/copy/changed-chunks.ts'
import type { Copy } from '../../../src/host/copy/store-list.ts'
import { nodeIn, scratch } from '../../host/locally.ts'
import { recording } from '../../remote/recording.ts'

const mib = 1024 * 1024
const run = ([program, ...args]: Command['argv'], input: Uint8Array = Buffer.alloc(0)) =>
  spawnSync(program, args, { input, maxBuffer: 64 * mib })

test('a pause shows when the client has run, and ends without evha', { timeout: 60_000 }, async () => {
  const client = spawn(process.execPath, ['-e', 'setInterval(console.log, 5)', '--', '--authrpc.port=1'])
  onTestFinished(() => void client.kill('SIGKILL'))
  const ticks = () => once(client.stdout, 'data')
  await ticks()
  const dir = scratch()
  const pause = (task: string, seconds: number) =>
    run(sh('pause-client.sh', { task, pid: client.pid ?? 0, mark: `${dir}/${seconds}`, seconds })).status
  const state = () => readFileSync(`/proc/${client.pid}/status`, 'utf8')
  expect([pause('begin', 30), pause('keep', 30), state().includes('stopped')]).toEqual([0, 0, true])
  execFileSync('sh', ['-c', `kill -s CONT ${client.pid}; sleep 0.2; kill -s STOP ${client.pid}`])
  expect([pause('keep', 30), pause('end', 30), pause('begin', 3)]).toEqual([1, 0, 0])
  await expect.poll(state, { timeout: 40_000 }).not.toContain('stopped')
})

test('only chunks that have changed are sent, and a damaged stream is not taken for a copy', {
  timeout: 120_000,
}, async () => {
  const dir = scratch()
  for (const name of ['from', 'to']) mkdirSync(`${dir}/${name}`)
  const [source, peer] = ['from', 'to'].map((name) => ({
    spec: { ...nodeIn(dir), name },
    remote: recording(name, ({ argv }) => {
      const { status, stdout, stderr } = run(argv)
      return { exitCode: status, stdout: String(stdout), stderr: String(stderr) }
    }),
  }))
  let isDamaged = false
  const relay = async (from: { command: Command }, [to]: [{ command: Command }]) => {
    const { stdout } = run(from.command.argv)
    const ended = {
      kind: 'finished',
      exitCode: run(to.command.argv, isDamaged ? stdout.reverse() : stdout).status,
    }
    return { bytes: stdout.length, from: ended, to: [ended] }
  }
  const context = {
    from: source,
    to: [peer],
    runbook: { copy: {} },
    ops: { relay },
    passing: () => undefined,
  }
  const file = new ChunkedFile(context as unknown as Copy, 'db')
  const pass = (sizeMib: number, ...written: number[]) => {
    for (const at of written)
      run([
        'dd',
        'if=/dev/urandom',
        `of=${dir}/from/db`,
        'bs=4K',
        `seek=${at * 256}`,
        'count=1',
        'conv=notrunc',
      ])
    truncateSync(`${dir}/from/db`, sizeMib * mib)
    return file.pass(
      {
        source: 'still',
        tree: {
          on: ({ spec }) => restingTree(`${dir}/${spec.name}`),
          owner: () => String(userInfo().uid),
          bytes: 0,
        },
      },
      sizeMib * mib,
    )
  }
  expect(await pass(41, 0, 10, 40)).toEqual({ bytes: 5 * mib, isEqual: true })
  expect(await pass(41, 11)).toEqual({ bytes: 2 * mib, isEqual: true })
  isDamaged = true
  expect(await pass(50, 20)).toMatchObject({ isEqual: false })
  isDamaged = false
  expect(await pass(30)).toEqual({ bytes: 2 * mib, isEqual: true })
  expect(run(['cmp', `${dir}/from/db`, `${dir}/to/db`]).status).toBe(0)
})
