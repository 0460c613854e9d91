import { spawnSync } from 'node:child_process'
import { chmodSync, mkdirSync, truncateSync, writeFileSync } from 'node:fs'
import { describe, expect, test } from 'vitest'
import { lockDir, storeTree } from '../../../src/host/files/tree.ts'
import { listedHere } from '../listed-here.ts'
import { nodeIn, scratch } from '../locally.ts'

const awks = ['mawk', 'gawk', 'busybox awk', 'original-awk']
const isHere = (awk: string) => spawnSync('sh', ['-c', `${awk} 'BEGIN { exit 0 }'`]).status === 0
const gib = 1024 ** 3
const path = 'data/testapp/000001.vlog'

/**
 * The host's list of a store with one file, made with this awk. `find` reports size and blocks that no test file could
 * have.
 */
function listedBy(awk: string, { size, blocks }: { size: number; blocks?: number }) {
  const dir = scratch()
  const spec = nodeIn(dir)
  mkdirSync(lockDir(spec), { recursive: true })
  writeFileSync(`${spec.home}/${path}`, '')
  const shim = (name: string, text: string) => {
    writeFileSync(`${dir}/${name}`, `#!/bin/sh\n${text}\n`)
    chmodSync(`${dir}/${name}`, 0o755)
  }
  shim('awk', `exec ${awk} "$@"`)
  if (blocks === undefined) truncateSync(`${spec.home}/${path}`, size)
  else shim('find', `printf '7:1.5:1.5:${size}\\t${blocks}\\t${path}\\n'`)
  const { manifest } = listedHere(storeTree(spec), {}, dir)
  return manifest.get(path)
}

describe.each(awks.filter(isHere))('on a host whose awk is %s', (awk) => {
  test.each([2, 2.2, 300])('a file that takes %d GiB is listed with its exact size', (times) => {
    const size = Math.floor(times * gib) + 1
    const full = { size, blocks: Math.ceil(size / 512) }
    const half = { size, blocks: Math.floor(size / 1024) }
    expect(listedBy(awk, full)).toMatchObject({ size, dataBytes: size })
    expect(listedBy(awk, half)).toMatchObject({ size, dataBytes: half.blocks * 512 })
  })

  test.each([2.2, 300])('a sparse file of %d GiB too', (times) => {
    const size = Math.floor(times * gib) + 1
    expect(listedBy(awk, { size })).toMatchObject({ size, dataBytes: 0 })
  })
})
