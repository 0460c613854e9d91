import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { getPriority } from 'node:os'
import { expect, test } from 'vitest'
import { readAndNoteDigests } from '../../../src/host/copy/store-digests.ts'
import type { Copy, StoreOptions } from '../../../src/host/copy/store-list.ts'
import { lockDir, storeTree } from '../../../src/host/files/tree.ts'
import type { Host } from '../../../src/step-kit/step.ts'
import { recording } from '../../remote/recording.ts'
import { listedHere, withTools } from '../listed-here.ts'
import { locally, nodeIn, scratch } from '../locally.ts'

const kib = 1024
const kibPerSecond = 100

/** Reads a store of 300 KiB with a limit; returns how long evha waited for that, and how nice its program was. */
async function readHere(source: StoreOptions['source'], where: 'source' | 'peer') {
  const dir = scratch()
  const spec = nodeIn(dir)
  mkdirSync(lockDir(spec), { recursive: true })
  for (const name of [1, 2, 3]) writeFileSync(`${lockDir(spec)}/${name}.sst`, Buffer.alloc(100 * kib, name))
  mkdirSync(`${dir}/bin`)
  const shim = `#!/bin/sh\nnice > ${dir}/nice\nexec /usr/bin/sha256sum "$@"\n`
  writeFileSync(`${dir}/bin/sha256sum`, shim, { mode: 0o755 })
  const remote = recording('node-1', (command) => {
    const { code, stdout, stderr } = locally(withTools(command, `${dir}/bin`))
    return { exitCode: code, stdout, stderr }
  })
  const host: Host = { spec, remote }
  let waitedMs = 0
  const context = {
    run: 'run',
    from: where === 'source' ? host : { ...host },
    to: [host],
    runbook: { copy: { bandwidthKiBps: kibPerSecond } },
    now: () => waitedMs,
    sleep: async (ms: number) => {
      waitedMs += ms
    },
  } as unknown as Copy
  const { manifest } = listedHere(storeTree(spec))
  const read = await readAndNoteDigests(context, host, { source }, { manifest, paths: [...manifest.keys()] })
  expect([...read.values()].every(({ digest }) => digest.startsWith('full:'))).toBe(true)
  return { waitedMs: Math.round(waitedMs / 100) * 100, nice: Number(readFileSync(`${dir}/nice`, 'utf8')) }
}

test.each(['hot', 'resting'] as const)(
  'where the chain runs, reading keeps the limit of the runbook and gives way to the node (%s)',
  async (source) => {
    expect(await readHere(source, 'source')).toEqual({ waitedMs: 3_000, nice: 19 })
  },
)

test('on other hosts, and while the chain is down, evha reads as fast as it can', async () => {
  const fast = { waitedMs: 0, nice: getPriority() }
  expect(await readHere('hot', 'peer')).toEqual(fast)
  expect(await readHere('still', 'source')).toEqual(fast)
})
