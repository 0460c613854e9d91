// A slow host is not a lost one.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { reads, script } from '../../src/base/command.ts'
import { Pace } from '../../src/remote/ssh/pace.ts'
import { echo, host, withoutSudoAnswer } from './ssh-host.ts'

test('a login shell that takes longer than a connection may is waited for, and short limits allow for it', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'evha-slow-'))
  onTestFinished(() => rmSync(dir, { recursive: true }))
  writeFileSync(join(dir, 'shell'), '#!/bin/sh\nsleep 2.5\nexec sh "$@"\n', { mode: 0o755 })
  // The login says that it is root's, because the user who runs this test may have no sudo.
  writeFileSync(join(dir, 'id'), '#!/bin/sh\necho 0\n', { mode: 0o755 })
  const login = { shell: join(dir, 'shell'), env: { PATH: `${dir}:${process.env['PATH']}` } }
  const { remote } = await host(login, withoutSudoAnswer, { connectTimeoutMs: 2_400 })
  expect(await remote.run({ ...echo, timeoutMs: 1_000 })).toMatchObject({ stdout: 'hello\n' })
})

test('a command that computes outlasts its limit; one that sleeps does not, and none while the chain is stopped', async () => {
  const { remote } = await host({}, {}, { workTimeoutMinMs: 1_000 })
  const within = (text: string) => remote.run(reads('work', script(text), { timeoutMs: 1_000 }))
  const computes = 'exec bash -c "while [ \\$SECONDS -lt 4 ]; do :; done"'
  expect(await within(computes)).toMatchObject({ kind: 'finished', exitCode: 0 })
  expect(await within('sleep 3581')).toMatchObject({ kind: 'unknown', why: 'timeout' })
  remote.login?.quiet(true)
  expect(await within('while :; do :; done')).toMatchObject({ kind: 'unknown', why: 'timeout' })
})

test('limits follow what was measured, up to five times, and not while the chain is stopped', () => {
  const pace = new Pace(10_000)
  for (const ms of [20, 900, 30]) pace.started(ms)
  expect([pace.limitMs(20_000), pace.patienceMs(4_000)]).toEqual([20_000, 30_000])
  for (const ms of [300, 300, 300, 300]) pace.started(ms)
  expect(pace.limitMs(20_000)).toBe(60_000)
  for (let k = 0; k < 9; k++) pace.started(9_000)
  expect(pace.slowness).toBe(5)
  pace.isUrgent = true
  expect([pace.limitMs(20_000), pace.patienceMs(4_000)]).toEqual([20_000, 4_000])
  pace.opened(12_000)
  expect([pace.limitMs(3_000), pace.patienceMs(4_000)]).toEqual([27_000, 24_000])
})
