// The choice of a donor among processes of the stand-in client, with the real shell programs.

import { hash } from 'node:crypto'
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, onTestFinished, test } from 'vitest'
import { withDonor } from '../../../src/check/preflight/clients/client-copy-findings.ts'
import { findDonor, whyTooLarge } from '../../../src/evm/client-copy/donor.ts'
import { type Layout, layoutOfTaker, whySnapshotUnfit, whyUnfit } from '../../../src/evm/client-copy/fit.ts'
import { usualClient } from '../../../src/evnode/execution.ts'
import { runLocal } from '../../../src/remote/local.ts'
import type { Host, StepContext } from '../../../src/step-kit/step.ts'
import { nodeIn, scratch } from '../../host/locally.ts'
import { ClientProcess } from '../../lab/execution/client.ts'
import { recording } from '../../remote/recording.ts'

const pruned = '[prune.segments.account_history]\ndistance = 20000\n'
const byFlag = ['--prune.account-history.distance', '20000']

async function hostWith(name: string, flags: readonly string[] = [], toml = ''): Promise<Host> {
  const client = await ClientProcess.started(scratch(), undefined, flags)
  onTestFinished(() => client.kill())
  appendFileSync(`${client.dir}/data/reth.toml`, toml)
  const { ethUrl, engineUrl } = client
  return {
    spec: {
      ...nodeIn('/d'),
      name,
      address: new URL(ethUrl).hostname,
      execution: { ethUrl, engineUrl, warmUp: 'copy' },
    },
    remote: { ...recording(name), run: runLocal, tunnel: async ({ host, port }) => connect(port, host) },
  }
}

const contextOf = (source: Host, others: readonly Host[]) =>
  ({
    nodes: [source],
    source,
    others,
    quorum: 2,
    runbook: { copy: {}, traffic: { fullNodes: others.map(({ spec }) => spec.name) } },
    rpc: () => ({
      raftNode: async () => ({ kind: 'ok', value: { isLeader: false } }),
      state: async () => ({ kind: 'ok', value: { lastBlockHeight: 0 } }),
    }),
    run: '',
    signal: new AbortController().signal,
    now: Date.now,
    sleep,
  }) as unknown as StepContext

test('a donor has the version and the pruning of the client that gets its data', async () => {
  const [member, taker, flagged, filed, newer, archive] = await Promise.all([
    hostWith('member'),
    hostWith('taker'),
    hostWith('flagged', byFlag),
    hostWith('filed', [], pruned),
    hostWith('newer', ['--client.version', 'ev-reth-stand-in/v2.0.0/x86_64']),
    hostWith('archive', ['--client.version', 'ev-reth-stand-in/v1.0.0/aarch64']),
  ])
  const search = async (one: Host, ...fullNodes: Host[]) => {
    const found = await findDonor(
      contextOf(member, fullNodes),
      { taker: one, members: [member] },
      usualClient,
    )
    return [found.donor?.host.spec.name, ...found.refused]
  }
  expect(await search(taker, flagged, filed, newer, archive)).toEqual([
    'archive',
    'the client of flagged prunes account_history (distance 20000), and the client of taker prunes nothing',
    'the client of filed prunes account_history (distance 20000), and the client of taker prunes nothing',
    'the client of newer is ev-reth-stand-in/v2.0.0, and that of taker is ev-reth-stand-in/v1.0.0',
  ])
  expect((await search(taker, flagged))[0]).toBe('member')
  expect((await search(flagged, archive, filed))[0]).toBe('filed')

  const context = contextOf(member, [flagged])
  expect(await withDonor(context, { peers: [taker], members: [] }, usualClient, [])).toMatchObject([
    {
      id: 'client-copy-unusable',
      level: 'blocks',
      what: expect.stringContaining('flagged prunes account_history'),
      cure: expect.stringContaining('execution.copyFrom'),
    },
  ])
})

const usual: Layout = {
  name: 'a',
  version: 'reth/v2',
  program: { platform: 'x86', sha256: 'aa' },
  pruning: {},
  splitBy: '',
}

test.each<[Partial<Layout>, RegExp]>([
  [{ version: null }, /b does not name its version/],
  [{ program: { platform: 'x86', sha256: 'bb' } }, /is another build than that of/],
  [{ pruning: null }, /reth.toml of b cannot be read/],
  [{ splitBy: '--datadir.static-files' }, /b keeps a part of its data elsewhere/],
])('a client with %o is neither donor nor taker', (own, why) => {
  const other = { ...usual, ...own, name: 'b' }
  expect(whyUnfit(usual, other)?.why).toMatch(why)
  expect(whyUnfit(other, usual)?.why).toMatch(why)
})

test('builds for two platforms are compared by their versions alone', () => {
  expect(whyUnfit(usual, { ...usual, program: { platform: 'arm', sha256: 'bb' } })).toBeNull()
})

test("a client's program is the one that its process runs", async () => {
  const host = await hostWith('a')
  const layout = await layoutOfTaker(contextOf(host, []), host, usualClient)
  expect(layout?.program?.sha256).toBe(hash('sha256', readFileSync(process.execPath)))
})

test('a snapshot of a client that prunes otherwise is refused too', async () => {
  const dir = scratch()
  const host = { spec: nodeIn(dir), remote: { ...recording('a'), run: runLocal } }
  const why = () => whySnapshotUnfit(contextOf(host, []), host, dir, usual)
  expect(await why()).toBeNull()
  writeFileSync(`${dir}/reth.toml`, pruned)
  expect((await why())?.why).toMatch(/prunes account_history .* of a prunes nothing$/)
})

test('a state that no host reads within the pause is refused before the copy', () => {
  const host = { spec: nodeIn('/d') } as Host
  expect([100e9, 500e9].map((stateBytes) => whyTooLarge({ host, stateBytes })?.why)).toEqual([
    undefined,
    expect.stringContaining('within a pause of 1 min'),
  ])
})
