// The start of the other members after the commit, while only a quorum runs.
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, test } from 'vitest'
import type { Command } from '../../../../src/base/command.ts'
import { killCommand } from '../../../../src/remote/detached.ts'
import type { Host, StepContext } from '../../../../src/step-kit/step.ts'
import { startRest } from '../../../../src/steps/migrate/cutover/start-rest.ts'
import { unreachable } from '../../../unreachable.ts'

const isStart = (says: string) => says.endsWith('start n.service')
const enablesPeer = (said: string) => /^node-[2-5]: .*enable the unit/.test(said)

/** Hosts that accept every command but start no node; lost ones do not answer. `beforeAnswer` delays a host. */
function context(
  lost: readonly string[],
  beforeAnswer: (host: string, asked: readonly string[]) => Promise<unknown> = () => sleep(1),
  limit: () => Promise<void> = () => new Promise(() => undefined),
): { context: StepContext; asked: string[] } {
  const asked: string[] = []
  const hostOf = (name: string) =>
    ({
      spec: { name, unit: 'n.service', home: '/h', paths: { units: '/u', evha: '/e', run: '/r' } },
      remote: {
        name,
        run: async ({ says }: Command) => {
          if (lost.includes(name)) throw unreachable(`${name} cannot be reached`)
          await beforeAnswer(name, asked)
          asked.push(`${name}: ${says}`)
          const exitCode = isStart(says) ? 1 : 0
          return { kind: 'finished', exitCode, stdout: '', stderr: '', truncated: false, durationMs: 1 }
        },
      },
    }) as unknown as Host
  const nodes = ['node-1', 'node-2', 'node-3', 'node-4', 'node-5'].map(hostOf)
  const equal = nodes.slice(1).map(({ spec }) => spec.name)
  return {
    asked,
    context: {
      run: 'run',
      attempt: 1,
      nodes,
      source: nodes[0],
      peers: nodes.slice(1),
      quorum: 3,
      facts: { proveEqual: { equal }, check: { sourceDropIns: [] } },
      signal: new AbortController().signal,
      now: () => 0,
      sleep: limit,
      tell: () => undefined,
      ops: { endOfDetached: killCommand },
    } as unknown as StepContext,
  }
}

test('with two peers lost the step fails with their names, after the old sequencer was started as a member', async () => {
  const { context: given, asked } = context(['node-4', 'node-5'])
  await expect(startRest.apply(given)).rejects.toMatchObject({
    kind: 'unreachable',
    message: expect.stringContaining('node-4'),
  })
  expect(asked.filter((one) => one.startsWith('node-1: ')).at(-1)).toMatch(/^node-1: start/)
})

test('no peer reloads systemd before every member was started', async () => {
  const { context: given, asked } = context([])
  await startRest.apply(given)
  expect(asked.filter(isStart)).toHaveLength(5)
  expect(asked.filter(enablesPeer)).toHaveLength(4)
  expect(asked.findIndex(enablesPeer)).toBeGreaterThan(asked.findLastIndex(isStart))
})

test('a host that hangs does not keep the other peers disabled', async () => {
  const untilOthersAreEnabled = async (host: string, asked: readonly string[]) => {
    while (host === 'node-5' && asked.filter(enablesPeer).length < 3) await sleep(1)
  }
  const { context: given, asked } = context([], untilOthersAreEnabled, () => sleep(1))
  await startRest.apply(given)
  expect(asked.slice(-2)).toEqual([
    'node-5: give the durable Raft permit and start n.service',
    'node-5: give the durable Raft permit and enable the unit',
  ])
})
