// The finish gate may have waited for days, so it does not repeat what the soak saw.
import { expect, test } from 'vitest'
import type { Host, StepContext } from '../../../../src/step-kit/step.ts'
import type { MigrationFacts } from '../../../../src/steps/migrate/facts.ts'
import { collectFinishEvidence } from '../../../../src/steps/migrate/gates/finish-evidence.ts'
import { recording } from '../../../remote/recording.ts'
import { executionHosts } from '../../execution-hosts.ts'

const names = ['node-1', 'node-2', 'node-3']
const good = { height: 105, hash: '0x1', why: '' }
const soak = {
  voting: names,
  notVoting: {},
  firstClusterHeight: 105,
  head: 103,
  hashContinuity: true,
  daChecked: true,
  clients: Object.fromEntries(names.map((name) => [name, good])),
}

test('a client that has ended and a member that has forked since the soak are named, and the gate stays shut', async () => {
  const facts = { soak, proveEqual: { equal: names.slice(1) } } as unknown as Partial<MigrationFacts>
  const { context } = await executionHosts([{}, 'down', {}], facts)
  const nodes = context.nodes.map(({ spec, remote }) => ({
    spec,
    remote: {
      ...recording(spec.name, ({ argv }) => ({
        stdout: argv[0] === 'systemctl' ? 'ActiveState=active\n' : '',
      })),
      tunnel: remote.tunnel,
    },
  }))
  const ok = (value: object) => Promise.resolve({ kind: 'ok', value })
  let nowMs = 104_000
  const sleep = async (ms: number) => {
    nowMs += ms
  }
  const rpc = ({ spec: { name } }: Host) => {
    const block = (height: number) =>
      ok({
        hash: name === 'node-3' && height >= 104 ? 'its own' : 'the same',
        header: { height, timeNs: String(height * 1e9) },
      })
    return {
      state: () => ok({ lastBlockHeight: Math.floor(nowMs / 1_000) }),
      raftNode: () => ok({ isLeader: name === 'node-1' }),
      block,
      blocks: (heights: readonly number[]) => Promise.all(heights.map(block)),
    }
  }
  const runbook = { nodes: nodes.map(({ spec }) => spec), window: {}, traffic: { route: null } }
  const [source, ...peers] = nodes
  const seen = await collectFinishEvidence.verify({
    ...context,
    nodes,
    source,
    peers,
    rpc,
    sleep,
    now: () => nowMs,
    runbook,
  } as unknown as StepContext)
  expect(seen).toMatchObject({
    output: {
      digest: '',
      evidence: expect.arrayContaining([
        ['clients', "2 of 3 have the cluster's first block and advance"],
        ['blocks', expect.stringMatching(/^node-3: .*block 104/)],
        ['', expect.stringContaining('evha repair')],
      ]),
    },
  })
})
