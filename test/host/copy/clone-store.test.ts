import { execFileSync } from 'node:child_process'
import { mkdirSync, readdirSync, readFileSync, truncateSync, writeFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { sh } from '../../../src/base/command.ts'
import { scratch } from '../../journal/scratch.ts'

test('a database that empties a table of the copy leaves the original as it is', () => {
  const dir = scratch()
  for (const name of ['testapp', 'evha-old']) mkdirSync(`${dir}/data/${name}`, { recursive: true })
  writeFileSync(`${dir}/data/testapp/000001.sst`, 'blocks')
  const [program, ...words] = sh('clone-store.sh', { from: `${dir}/data`, to: `${dir}/copy/data` })
  execFileSync(program, words)
  expect(readdirSync(`${dir}/copy/data`)).toEqual(['testapp'])
  expect(readFileSync(`${dir}/copy/data/testapp/000001.sst`, 'utf8')).toBe('blocks')
  truncateSync(`${dir}/copy/data/testapp/000001.sst`)
  expect(readFileSync(`${dir}/data/testapp/000001.sst`, 'utf8')).toBe('blocks')
})
