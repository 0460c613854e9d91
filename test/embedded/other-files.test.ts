// A store with thousands of files that are no tables, as an application's own database has them.
import { mkdirSync, readFileSync, utimesSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { driveWith, withLab } from './lab.ts'

test('a file that changes on a peer after the stop is found and copied again', { tags: 'shard-1' }, () =>
  withLab(3, async (lab) => {
    const dirOn = (node: string) => join(lab.root, node, 'var/lib/ev-node/data/app')
    const write = (path: string, text: string) => {
      writeFileSync(path, text)
      utimesSync(path, 1e9, 1e9)
    }
    mkdirSync(dirOn('node-1'))
    for (let k = 0; k < 2_100; k++) write(`${dirOn('node-1')}/${k}.ldb`, 'right')
    const spoilt = `${dirOn('node-2')}/7.ldb`
    const finalSync = { precheck: async () => write(spoilt, 'wrong') }
    const end = await driveWith(lab, { finalSync })
    expect(end).toMatchObject({ outcome: 'migrated', failure: null })
    expect(readFileSync(spoilt, 'utf8')).toBe('right')
  }),
)
