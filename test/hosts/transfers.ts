import { expect, onTestFinished } from 'vitest'
import { labGenesis } from '../../lab/genesis.ts'
import type { TrafficEnd } from '../go-ethereum/traffic.ts'
import { run, script } from './hosts.ts'

/** Sends a transfer a second from a machine beside the hosts. The result ends that, and expects each in one block. */
export function transfersTo(urls: readonly string[]): () => Promise<void> {
  const program = ['--import', 'tsx', 'test/go-ethereum/traffic-main.ts']
  const args = ['1000', String(labGenesis.config.chainId), ...urls]
  const traffic = run(script, ['within', process.execPath, ...program, ...args])
  onTestFinished(() => traffic.kill('SIGKILL'))
  return async () => {
    traffic.kill('SIGTERM')
    const { stdout, stderr } = await traffic.ended
    const end = JSON.parse(stdout || '{}') as TrafficEnd
    expect(end, stderr).toMatchObject({ missing: [], twice: [] })
    expect(end.taken).toBeGreaterThan(0)
  }
}
