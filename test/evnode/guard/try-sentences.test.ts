// The trial of a stopped store, on a scripted `rollback`. The journeys old-cluster and compose run the whole trial.
import { mkdirSync, writeFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { shellFile, withLibraries } from '../../../src/base/shell-files.ts'
import { locally, scratch } from '../../host/locally.ts'

const rollback = `#!/bin/sh
if rm "$3"/data/db/99999.mem 2>/dev/null; then echo 'Error: while opening memtables'; exit 1; fi
[ "$5" != 1 ] || exit 0
echo "Error: current height 4 is already less than or equal to rollback height $5"; exit 1`

function lacksOf(build: string): string[] {
  const dir = scratch()
  mkdirSync(`${dir}/3/data/db`, { recursive: true })
  writeFileSync(`${dir}/3.log`, 'halting full node and its sub services...\n')
  writeFileSync(`${dir}/node`, build, { mode: 0o755 })
  const trial = `dir=$1 homes=$1 program=$1/node node=3 engine= asNode=(env)
. try-sentences.sh
is_running() { false; }
try_stopped_store`
  const argv = ['bash', '-c', withLibraries(trial), 'evha', dir] as const
  const { stdout } = locally({ argv, says: '', mutates: true, timeoutMs: 60_000 })
  return stdout.split('\n').filter((line) => line.startsWith('lacks'))
}

test.each([
  ['nothing', []],
  ['is already', ['lacks current height N is already']],
  ['opening memtables', ['lacks while opening memtables, or a rollback after that error']],
])('a build that rewords %s', (words, lacks) => {
  expect(lacksOf(rollback.replace(words, 'other words'))).toEqual(lacks)
})

test('each sentence is tried, except those that node.md lists', () => {
  const names = shellFile('node-sentences.sh').match(/^says\w+/gm) ?? []
  const untried = names.filter((name) => !shellFile('try-sentences.sh').includes(`$${name}`))
  expect(untried).toEqual(['saysIdle', 'saysSubmitted', 'saysHalted', 'saysNotExecuting'])
})
