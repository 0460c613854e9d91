import { join } from 'node:path'
import { ChainStore } from './chain/chain-store.ts'
import { KvState } from './chain/kv-state.ts'
import type { StandinEnvironment } from './environment.ts'
import { clientFlags } from './execution/client-flags.ts'
import { EngineClient } from './execution/engine-client.ts'
import { doing, NodeFailure, textOf } from './failure.ts'
import type { Flags } from './flags.ts'
import { Logger } from './logger.ts'
import { loadSettings } from './settings.ts'

/**
 * `rollback`: removes blocks; without `--height` one block. It refuses a height that is not below the store's before
 * any write, and reports the store's height, which evha uses for a stopped store (node.md: Offline height). Throws
 * NodeFailure.
 */
export async function rollback(flags: Flags, environment: StandinEnvironment): Promise<void> {
  const { dataDir } = loadSettings(flags, environment)
  const store = new ChainStore(join(dataDir, environment.db))
  try {
    const current = BigInt(store.head.height)
    const asked = BigInt(flags.given.get('height') ?? '0')
    const target = asked === 0n ? current - 1n : asked
    const failed = (why: string) => new NodeFailure(`failed to rollback ev-node state: ${why}`)
    if (current <= target)
      throw failed(`current height ${current} is already less than or equal to rollback height ${target}`)
    if (target < 0n) throw failed('there is no block to take back')
    if (target < BigInt(store.counter('d') ?? 0) && flags.given.get('sync-node') !== 'true')
      throw failed(
        'DA included height is greater than the rollback height: cannot rollback a finalized height',
      )
    store.rollBackTo(Number(target))
    if (environment.app === 'evm') await rollBackClient(flags, environment, Number(target))
    else rollBackState(dataDir, Number(target))
    process.stdout.write(`Rolled back ev-node state to height ${target}\n`)
  } finally {
    store.close()
  }
}

function rollBackState(dataDir: string, target: number): void {
  if (target === 0)
    throw new NodeFailure('failed to rollback executor state: cannot rollback to height 0: invalid height')
  const state = new KvState(dataDir, true)
  state.rollBackTo(target)
  state.end()
}

/**
 * The evm application also takes its client back if it has the client's flags, otherwise only the store (its
 * cmd/rollback.go).
 */
async function rollBackClient(flags: Flags, { speed }: StandinEnvironment, target: number): Promise<void> {
  let client: EngineClient
  try {
    const write = (line: string) => process.stderr.write(line)
    client = new EngineClient(clientFlags(flags), new Logger({ format: 'text', level: 'info', write }), speed)
  } catch (thrown) {
    const why = textOf(thrown)
    process.stderr.write(`Warning: failed to create engine client, skipping EL rollback: ${why}\n`)
    return
  }
  await doing('failed to rollback execution layer', client.rollBackTo(target))
  process.stderr.write(`Rolled back execution layer to height ${target}\n`)
}
