import { expect, test } from 'vitest'
import { executionFindings } from '../../../src/check/preflight/clients/execution-findings.ts'
import { parseUnit } from '../../../src/evnode/unit/unit.ts'
import { backFlag, unwindFlag } from '../../../src/host/client/process.ts'
import type { StepContext } from '../../../src/step-kit/step.ts'
import { nodeIn } from '../../host/locally.ts'
import { recording } from '../../remote/recording.ts'

const unit = parseUnit(
  '[Service]\nExecStart=/bin/evm start --evm.engine-url=http://127.0.0.1:8551 --evm.jwt-secret-file=/jwt\n',
)

test.each([
  [[], ['client-cannot-go-back']],
  [[backFlag, unwindFlag], ['client-unwinds']],
  [[backFlag], []],
])('a client with the flags %j blocks a migration with %j', async (flags, ids) => {
  const stdout = [
    'client',
    'pid=1',
    'program=ev-reth',
    '--authrpc.port=8551',
    ...flags.map((flag) => `${flag}=`),
    '',
  ].join('\n')
  const source = { spec: nodeIn('/d'), remote: recording('node-1', () => ({ stdout })) }
  const context = {
    source,
    nodes: [source],
    peers: [],
    others: [],
    runbook: { nodes: [source.spec], traffic: { route: null, fullNodes: [] } },
    signal: new AbortController().signal,
    rpc: () => ({ state: async () => ({ kind: 'ok', value: { lastBlockHeight: 1 } }) }),
  } as unknown as StepContext
  // Only the client's process is there to inspect.
  const found = await executionFindings(context, unit, { head: 1, p2pPort: 7676 }, (_, look) =>
    look().catch(() => null),
  )
  expect(found.filter(({ level }) => level === 'blocks').map(({ id }) => id)).toEqual(ids)
})
