import { expect, test } from 'vitest'
import { answeringPeer } from '../../../src/check/preflight/answering-peer.ts'
import type { NodeRpc } from '../../../src/evnode/rpc/rpc.ts'
import type { StepContext } from '../../../src/step-kit/step.ts'
import { nodeIn } from '../../host/locally.ts'
import { recording } from '../../remote/recording.ts'

type Peers = Awaited<ReturnType<NodeRpc['peerAddresses']>>

const peer = '/ip4/192.0.2.40/tcp/7676/p2p/12D3KooWLqKXq6LMCqoZhkfvTNbqxHg3YB9QTKMtCLrE4oXbkbQa'

function look(peers: Peers, fullNodes: readonly string[] = []) {
  const source = { spec: nodeIn('/d'), remote: recording('node-1') }
  const rpc = () => ({ peerAddresses: () => Promise.resolve(peers) }) as Partial<NodeRpc> as NodeRpc
  const runbook = { p2p: { fullNodes }, nodes: [] as readonly unknown[] } as StepContext['runbook']
  return answeringPeer({ source, runbook, rpc } as Partial<StepContext> as StepContext)
}

test("a full node beside the sequencer is named in the runbook's form", async () => {
  const [found, ...rest] = await look({ kind: 'ok', value: [peer, peer.replace('.40', '.41')] })
  expect(rest).toEqual([])
  expect(found).toMatchObject({ level: 'notes', what: expect.stringMatching(/^2 P2P peers run/) })
  expect(found?.cure).toContain(`p2p: { fullNodes: ["${peer}"] }`)
})

test('there is no finding when the runbook has one, when none runs, and when the node does not show any', async () => {
  expect(await look({ kind: 'ok', value: [peer] }, [peer])).toEqual([])
  expect(await look({ kind: 'ok', value: [] })).toEqual([])
  expect(await look({ kind: 'timeout', afterMs: 3_000 })).toEqual([])
})
