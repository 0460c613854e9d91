import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { reads, sh } from '../../../../src/base/command.ts'
import { locally, scratch } from '../host/locally.ts'

test.each([
  ['/dev/vdb /mnt/vol ext4 defaults,nofail 0 2', '/mnt/vol\n'],
  ['/dev/vdb /mnt/vol/ ext4 defaults 0 2', '/mnt/vol\n'],
  ['/dev/vdb /mnt/vol/chain/data ext4 defaults 0 2', '/mnt/vol/chain/data\n'],
  ['/dev/vdb /srv/my\\040raft ext4 defaults 0 2', '/srv/my raft\n'],
  ['/dev/vdb /mnt/vo ext4 defaults 0 2', ''],
  ['#/dev/vdb /mnt/vol ext4 defaults 0 2', ''],
  ['/dev/vdc /mnt ext4 defaults 0 2\n/dev/vda / ext4 defaults 0 1\n/swap none swap sw 0 0', ''],
])('with %j in fstab these volumes are missing: %j', (line, missing) => {
  const dir = scratch()
  const [table, mounted] = [join(dir, 'fstab'), join(dir, 'mounts')]
  writeFileSync(table, `${line}\n`)
  writeFileSync(mounted, '/dev/vdc /mnt ext4 rw 0 0\n')
  const find = sh('find-missing-mounts.sh', { table, mounted }, '/mnt/vol/chain/data', '/srv/my raft')
  expect(locally(reads('find', find))).toEqual({ code: 0, stdout: missing, stderr: '' })
})
