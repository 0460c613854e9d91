import { expect, test } from 'vitest'
import { WhyNot } from '../../../src/base/why-not.ts'
import { firstBlockAlone } from '../../../src/cluster/single/first-block.ts'
import type { CommonContext } from '../../../src/step-kit/step.ts'
import { nodeIn } from '../../host/locally.ts'
import { type Answer, recording } from '../../remote/recording.ts'

/** Waits a minute for a node that never answers. Its unit is in the state `active`, and a start gets this answer. */
async function waitInVain(active: string, log: string, start: Answer = {}) {
  let started = 0
  let nowMs = 0
  const told: string[] = []
  const remote = recording('node-1', ({ says }) => {
    if (says.startsWith('start')) {
      if (!('exitCode' in start)) started++
      return start
    }
    const state = `SubState=${active === 'activating' ? 'auto-restart' : ''}\nInvocationID=a${started}`
    return { stdout: says.startsWith('read the log') ? log : `ActiveState=${active}\n${state}\n` }
  })
  const context = {
    dryRun: false,
    signal: new AbortController().signal,
    now: () => nowMs,
    sleep: (ms: number) => {
      nowMs += ms
      return Promise.resolve()
    },
    tell: (text: string) => told.push(text),
    rpc: () => ({ state: () => Promise.resolve({ kind: 'refused' }) }),
  } as unknown as CommonContext
  const host = { spec: { ...nodeIn('/d'), name: 'node-1', unit: 'seq.service' }, remote }
  const why = await firstBlockAlone(context, host, { above: 7, timeoutMs: 60_000 }).then(
    (block) => (block instanceof WhyNot ? block.why : block),
    ({ message }: Error) => message,
  )
  return { why, told, starts: remote.commands.filter(({ says }) => says.startsWith('start')).length }
}

const readLog = 'read its log on node-1: journalctl -u seq.service'

const ended = 'node-1: the node has exited 3 times with the same error'

test('a node that exits every time is started again until its third end', async () => {
  expect(await waitInVain('failed', 'Error: disk full\n')).toEqual({
    why: `${ended}: disk full`,
    told: ['node-1: the node exited: disk full; evha starts seq.service again'],
    starts: 2,
  })
})

test('the third start that systemd refuses ends the wait too', async () => {
  expect(
    await waitInVain('failed', 'Error: disk full\n', { exitCode: 1, stderr: 'Assertion failed' }),
  ).toMatchObject({
    why: expect.stringContaining(ended),
    starts: 3,
  })
})

test('evha does not wait for the RestartSec of a node that systemd restarts, and names its error', async () => {
  expect(await waitInVain('activating', 'Error: disk full\n')).toMatchObject({
    why: `${ended}: disk full`,
    starts: 2,
  })
})

test('a node that still opens its store is left alone', async () => {
  expect(await waitInVain('active', '')).toEqual({
    why: `node-1: no new block within 60 s; ${readLog}`,
    told: [],
    starts: 0,
  })
})
