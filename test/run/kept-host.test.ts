import { setImmediate as tick } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { blocked } from '../../src/base/errors.ts'
import { KeptHost } from '../../src/operate/watch/kept-host.ts'
import type { OperatorLogin, Remote } from '../../src/remote/remote.ts'
import { nodeIn } from '../host/locally.ts'
import { recording } from '../remote/recording.ts'

test('a heartbeat that never starts is reported once, with its cause', async () => {
  const told: string[] = []
  const remote: Remote = {
    ...recording('node-1'),
    login: {} as OperatorLogin,
    stream: () => Promise.reject(blocked('no more sessions', '')),
  }
  let nowMs = 0
  const logins = {
    open: async () => remote,
    needsSudo: true,
    now: () => nowMs,
    tell: (text: string) => void told.push(text),
  }
  const kept = new KeptHost({ spec: nodeIn('/d'), remote }, logins)
  for (let k = 0; k < 10; k++) {
    nowMs += 60_000
    await kept.tend(new AbortController().signal)
    await tick()
    if (k === 1) expect(told).toEqual([])
  }
  expect(told).toEqual([expect.stringContaining('heartbeat does not start (no more sessions)')])
})
