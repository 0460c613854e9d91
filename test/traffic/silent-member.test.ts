import { expect, test } from 'vitest'
import type { MigrationContext } from '../../src/steps/migrate/facts.ts'
import { holdDown } from '../../src/steps/migrate/rollback/hold-down.ts'
import { stopMembers } from '../../src/steps/recover/hold.ts'
import type { RecoverContext } from '../../src/steps/recover/survey.ts'
import { holdVariable } from '../../src/traffic/proxy-config.ts'
import { nodeIn } from '../host/locally.ts'
import { recording } from '../remote/recording.ts'

const names = ['node-1', 'node-2', 'node-3']

/** The members that `stop` holds at the proxy while node-1 restarts, and so does not answer. The run ends at that hold. */
async function heldBy(stop: (context: MigrationContext & RecoverContext) => Promise<unknown>) {
  const hold = new Error('the hold')
  let order = ''
  const nodes = names.map((name) => ({
    spec: { ...nodeIn('/d'), name },
    remote: recording(name, ({ says, argv }) => {
      if (says === 'hold new requests at the proxy') {
        order = argv.join(' ')
        throw hold
      }
      return says.includes('proxy')
        ? { stdout: '# pxname,svname,scur,status\nchain,node-2,0,UP\nchain,BACKEND,0,UP\n' }
        : { stdout: 'LoadState=loaded\nActiveState=inactive\n' }
    }),
  }))
  let nowMs = 0
  const context = {
    run: 'run',
    runbook: { chain: 'c', nodes, traffic: { route: { proxies: ['node-3'] } } },
    facts: {
      check: { blockTimeMs: 1_000 },
      stopWriters: {},
      weighRecover: { roles: Object.fromEntries(names.map((name) => [name, 'member'])) },
    },
    source: nodes[0],
    nodes,
    others: [],
    quorum: 2,
    rpc: (host: unknown) => ({
      raftNode: async () => ({ kind: 'down' }),
      state: async () =>
        host === nodes[0] ? { kind: 'down' } : { kind: 'ok', value: { lastBlockHeight: 7 } },
    }),
    signal: new AbortController().signal,
    now: () => nowMs,
    sleep: async (ms: number) => {
      nowMs += ms
    },
  } as unknown as MigrationContext & RecoverContext
  await expect(stop(context)).rejects.toBe(hold)
  return names.filter((name) => order.includes(`${holdVariable(name)} date(0,ms)`))
}

test('a rollback holds the requests of a member that is silent now, and may be elected at the stop', async () => {
  expect(await heldBy((context) => holdDown(context, 'again'))).toEqual(names)
})

test('a recovery holds the requests of such a member too', async () => {
  expect(await heldBy((context) => stopMembers.apply(context))).toEqual(names)
})
