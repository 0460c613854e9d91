import { advice, thenResume } from '../../base/advice.ts'
import { runOk, stuck } from '../../step-kit/run-command.ts'
import { emptiedIn, takeSnapshot } from '../listing/snapshot.ts'
import { unitStateOn } from '../systemd/unit-state.ts'
import type { Copy } from './store-list.ts'
import { copyPass, type Pass, type PassOptions } from './store-pass.ts'

/** A database merges its tables every few hours at most. */
const takesMax = 5

/**
 * Copies the store of a running node as of one moment. If the database removed a table meanwhile, the copy may lack it, so evha
 * takes the next snapshot and copies the changes.
 */
export async function snapshotPass(
  context: Copy,
  options: Pick<PassOptions, 'tree' | 'ways'>,
): Promise<Pass> {
  const { from } = context
  // Members may run as different users, or some of them in containers.
  const { user } = await unitStateOn(context, from)
  let before: Pass | null = null
  for (let taken = 1; taken <= takesMax; taken++) {
    await runOk(context, from, takeSnapshot(from.spec, user))
    const pass = await copyPass(context, { ...options, source: 'resting', invocation: 'snapshot' })
    const all: Pass = before === null ? pass : converged(before, pass)
    if (context.dryRun || (await runOk(context, from, emptiedIn(from.spec))) === '') return all
    before = all
  }
  throw stuck(
    `${from.spec.name}: its database removed tables during each of ${takesMax} copies`,
    advice`wait until it has merged its tables, ${thenResume}`,
  )
}

const converged = (one: Pass, other: Pass): Pass => ({
  bytes: one.bytes + other.bytes,
  files: one.files + other.files,
  tables: other.tables,
  manifestMs: one.manifestMs + other.manifestMs,
  copyMs: one.copyMs + other.copyMs,
  ms: one.ms + other.ms,
})
