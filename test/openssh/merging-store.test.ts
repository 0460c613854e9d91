// A copy of hundreds of gigabytes takes hours, and the database merges and removes files meanwhile.
import { existsSync, rmSync, truncateSync, utimesSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { copyRunning } from '../../src/cluster/copy-running.ts'
import { largeFileBytes } from '../../src/host/transfer/read-parts.ts'
import type { Host } from '../../src/step-kit/step.ts'
import { noSshd } from './openssh.ts'
import { expectEqualStores, ground, seed, useGround, withoutSystemd } from './seeding-ground.ts'

/** Lays a table that its database has finished long ago. */
function table(node: string, number: number, bytes = 100): string {
  const path = join(ground.data(node), 'testapp', `${String(number).padStart(6, '0')}.sst`)
  writeFileSync(path, Buffer.alloc(bytes, 'blocks'))
  utimesSync(path, 1, 1)
  onTestFinished(() => rmSync(path, { force: true }))
  return path
}

/** The hosts, with a source whose database removes a file right after a command. */
function removing(path: string, after: RegExp): [Host, ...Host[]] {
  const { source, peers } = ground.context
  const run: Host['remote']['run'] = async (command, signal) => {
    const outcome = await source.remote.run(withoutSystemd(command), signal)
    if (after.test(command.says) && existsSync(path)) {
      truncateSync(path)
      rmSync(path)
    }
    return outcome
  }
  return [{ ...source, remote: { ...source.remote, run } }, ...peers]
}

describe.skipIf(noSshd !== undefined)('seeding while the database merges its tables', () => {
  useGround()

  test('a pass that copies also removes hundreds of tables that the source no longer has', async () => {
    for (let number = 100; number < 500; number++) table('node-2', number)
    await seed()
    expectEqualStores('node-2', 'node-3')
  })

  test.each([
    ['a table that is removed after the list', 100, /^list/],
    ['a large file that is removed after the list', largeFileBytes, /^list/],
    ['a large file that is removed when its copy has begun', largeFileBytes, /^see where/],
  ])('%s neither ends the pass nor costs the direct ways', async (_what, bytes, after) => {
    const path = table('node-1', 8, bytes)
    await seed(removing(path, after))
    expect(existsSync(path)).toBe(false)
    expect(ground.told).toEqual(['node-1 sends straight to node-2, node-3'])
    await seed()
    expectEqualStores('node-2', 'node-3')
  })

  test('a large file that is emptied in a snapshot during its copy leads to the next snapshot', async () => {
    const [source, ...peers] = removing(table('node-1', 8, largeFileBytes), /^see where/)
    await copyRunning(ground.context, source, peers)
    expectEqualStores('node-2', 'node-3')
  })

  test('a large file that is removed before it is compared does not end the pass', async () => {
    const path = table('node-1', 8, largeFileBytes)
    table('node-2', 8, largeFileBytes)
    const { runbook } = ground.context
    // With this limit the file is read in several parts.
    const copy = { ...runbook.copy, bandwidthKiBps: 20 * 1024 }
    await seed(removing(path, /^list/), { runbook: { ...runbook, copy }, sleep: () => Promise.resolve() })
    expectEqualStores('node-2', 'node-3')
  })
})
