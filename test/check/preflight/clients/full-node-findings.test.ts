import { spawnSync } from 'node:child_process'
import { chmodSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import type { Command } from '../../../../src/base/command.ts'
import { fullNodeFindings } from '../../../../src/check/preflight/clients/full-node-findings.ts'
import { fullNodeOf } from '../../../../src/evm/warm-up/place.ts'
import { render } from '../../../../src/remote/render.ts'
import type { Host, StepContext } from '../../../../src/step-kit/step.ts'
import { nodeIn, scratch } from '../../../host/locally.ts'
import { recording } from '../../../remote/recording.ts'

/** This machine as a peer with a warm-up unit in `state`; `rpcPort` is the member's. */
function peer(state: string, rpcPort: number): Host {
  const dir = scratch()
  writeFileSync(join(dir, 'systemctl'), `#!/bin/sh\necho ActiveState=${state}\n`)
  chmodSync(join(dir, 'systemctl'), 0o755)
  const run = (command: Command) => {
    const { status, stdout, stderr } = spawnSync('dash', ['-c', `PATH=${dir}:$PATH\n${render(command)}`], {
      encoding: 'utf8',
    })
    const exitCode = status ?? 1
    return Promise.resolve({
      kind: 'finished' as const,
      exitCode,
      stdout,
      stderr,
      truncated: false,
      durationMs: 1,
    })
  }
  const spec = { ...nodeIn(dir), address: '127.0.0.1', rpc: { host: '127.0.0.1', port: rpcPort } }
  return { spec, remote: { ...recording('node-2'), run } }
}

/** The member's RPC port for which the full node would use the busy port. */
async function memberBesideTaken(): Promise<number> {
  const server = createServer()
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  onTestFinished(() => void server.close())
  const address = server.address()
  const taken = typeof address === 'object' && address !== null ? address.port : 0
  for (const port of [taken - 20_000, taken + 12_500])
    if (fullNodeOf(peer('inactive', port)).spec.rpc.port === taken) return port
  throw new Error(`no member has a full node on ${taken}`)
}

const context = { signal: new AbortController().signal } as StepContext

test("reports a full node's port on which something else listens; its own ports do not count", async () => {
  const port = await memberBesideTaken()
  const found = await fullNodeFindings(context, peer('inactive', port), 7676)
  // This machine may have a listener on the P2P port, which is not tested here.
  expect(found.filter(({ why }) => why.includes('RPC'))).toMatchObject([
    {
      level: 'blocks',
      what: expect.stringMatching(/^another process already listens on 127\.0\.0\.1:\d+$/),
      why: expect.stringContaining('the node needs it for RPC of the full node'),
    },
  ])
  expect(await fullNodeFindings(context, peer('active', port), 7676)).toEqual([])
})
