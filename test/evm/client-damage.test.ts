// Damage in the data directory of a running ev-reth. Names and sizes are those of a real one.
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { sh } from '../../src/base/command.ts'

const headers = 'static_files/static_file_headers_0_499999'
const changes = 'static_files/static_file_account-change-sets_0_499999'
const intact = String.raw`mkdir db rocksdb static_files
echo pages > db/mdbx.dat; echo MANIFEST-000005 > rocksdb/CURRENT; echo tables > rocksdb/MANIFEST-000005
echo header > ${headers}; printf '%075d' 1 > ${headers}.conf; printf '\10\0\0\0\0\0\0\0\0\7\0\0\0\0\0\0\0' > ${headers}.off`

test.concurrent.each([
  [':', ''],
  ['rm db/mdbx.dat', 'db/mdbx.dat'],
  ['head -c 64 /dev/zero > db/mdbx.dat', 'db/mdbx.dat'],
  ['rm rocksdb/MANIFEST*', 'rocksdb/CURRENT'],
  [`rm ${headers}.conf`, headers],
  [`for end in '' .conf .off; do cp ${headers}$end ${changes}$end; done`, `${changes}.csoff`],
  [`truncate -s 3 ${headers}`, headers],
  [`truncate -s 12 ${headers}.off`, headers],
  [`head -c 17 /dev/zero > ${headers}.off`, headers],
])('after `%s` evha names "%s"', (damage, named) => {
  const dir = mkdtempSync(join(tmpdir(), 'evha-client-'))
  spawnSync('sh', ['-ec', `${intact}\n${damage}`], { cwd: dir })
  const [program = '', ...words] = sh('find-client-damage.sh', { dir })
  const { stdout, status } = spawnSync(program, words.map(String), { encoding: 'utf8' })
  rmSync(dir, { recursive: true })
  expect([status, stdout.trim()]).toEqual([0, named])
})
