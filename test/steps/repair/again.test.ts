// A repair whose client has crashed on its copy, with real files and the real shell programs.

import { expect, onTestFinished, test } from 'vitest'
import { clientCopy } from '../../../src/evm/client-copy/copy.ts'
import { warmUpUnit } from '../../../src/evm/warm-up/place.ts'
import { Following } from '../../../src/evm/warm-up/progress.ts'
import { restartStalled } from '../../../src/evm/warm-up/stall-detection.ts'
import { usualClient } from '../../../src/evnode/execution.ts'
import type { ClientContext, Host } from '../../../src/step-kit/step.ts'
import { diagnoseClient } from '../../../src/steps/repair/client-diagnosis.ts'
import type { RepairFacts } from '../../../src/steps/repair/facts.ts'
import { inspectClient } from '../../../src/steps/repair/inspect-client.ts'
import { leadClient } from '../../../src/steps/repair/led-client.ts'
import type { RepairContext } from '../../../src/steps/repair/sides.ts'
import { shimmedHost } from '../../evm/shimmed-host.ts'
import { startExecutionClient } from '../../execution-client.ts'
import { nodeIn } from '../../host/locally.ts'
import { recording } from '../../remote/recording.ts'

/** As the failed attempt has left it: the copy is in place, and evha's full node still runs. */
async function afterCopy() {
  const here = shimmedHost()
  const { dir, host, put } = here
  const client = await startExecutionClient({
    secret: 'ab'.repeat(32),
    head: () => 105,
    stateRoot: () => '0x00',
  })
  onTestFinished(() => client.close())
  const fullNode = warmUpUnit(host.spec)
  put({
    'client/db/data': 'copied',
    'client/evha-old/r/db/data': 'old',
    'evha/runs/r/client-chosen': `el.service\n${dir}/client`,
    'evha/runs/r/client-copied-el.service': '',
    'el.service.state': 'active',
    [`${fullNode}.state`]: 'active',
  })
  const good: Host = {
    spec: nodeIn('/d'),
    remote: recording('node-1', () => {
      throw new Error('the warm-up begins')
    }),
  }
  const found = {
    execution: { ...usualClient, ethUrl: client.ethUrl },
    installedClient: { unit: 'el.service', dataDir: `${dir}/client` },
    blockTimeMs: 1_000,
  } as unknown as RepairFacts['check']
  const context = {
    run: 'r',
    asked: { node: 'node-3', without: [] },
    nodes: [good, host],
    source: good,
    peers: [host],
    others: [],
    quorum: 2,
    seen: [],
    facts: { check: found },
    runbook: { traffic: { fullNodes: [] } },
    rpc: () => ({
      state: async () => ({ kind: 'ok', value: { lastBlockHeight: 105 } }),
      raftNode: async () => ({ kind: 'ok', value: { isLeader: true } }),
    }),
    signal: new AbortController().signal,
    now: () => 60_000,
    tell: () => undefined,
  } as unknown as RepairContext & ClientContext
  /** The warm-up's look at a full node that has ended twice more. */
  const judge = () => {
    const following = new Following(0)
    following.endedSince(0)
    put({ [`${fullNode}.ends`]: '2' })
    return restartStalled(context, [host], { following: new Map([['node-3', following]]), filled: new Set() })
  }
  return { ...here, context, found, good, fullNode, judge }
}

test.each(['copy', 'fromStart'] as const)(
  'a resumed repair (%s) first stops its own full node',
  async (need) => {
    const { context, found, good, fullNode, read } = await afterCopy()
    const resumed = leadClient(context, found, { need, good })
    await expect(resumed).rejects.toThrow('the warm-up begins')
    expect([read(`${fullNode}.state`), read('client/db/data')]).toEqual(['inactive', 'copied'])
  },
)

test('a client that crashes on its copy is named, and neither `resume` nor a new repair keeps that copy', async () => {
  const { context, found, host, put, judge } = await afterCopy()
  await expect(judge()).rejects.toThrow(/the full node .* exits at each start/)
  put({ 'el.service.ends': '3', journal: 'Error: UnexpectedStaticFileBlockNumber(Receipts, 0, 9)' })
  await expect(judge()).rejects.toThrow(/client crashes on the copied data: Error: UnexpectedStaticFile/)
  // The client answers at the head, and still evha looks for a donor.
  await expect(clientCopy.begin(context)).rejects.toThrow(/no follower or full node can give the data/)
  const look = await inspectClient({ ...context, run: 'later' }, host, found)
  expect(look && diagnoseClient(look, 105, 100, false)).toMatchObject({ need: 'fromStart' })
})
