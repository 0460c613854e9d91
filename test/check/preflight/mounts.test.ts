import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { type Command, reads, script } from '../../../src/base/command.ts'
import { bareHostFindings } from '../../../src/check/preflight/bare-host.ts'
import { hostFindings } from '../../../src/check/preflight/findings.ts'
import { mountFindings, readUnmounted } from '../../../src/check/preflight/mounts.ts'
import { readSurvey, surveyHost } from '../../../src/check/preflight/survey.ts'
import type { CommonContext, Host } from '../../../src/step-kit/step.ts'
import { locally, nodeIn, scratch } from '../../host/locally.ts'

const find = (...words: string[]) =>
  locally(reads('find', script('. find-missing-mounts.sh\nmissing_mounts "$@"', ...words)))

test.each([
  ['/dev/vdb /mnt/vol ext4 defaults,nofail 0 2', '/mnt/vol\n'],
  ['/dev/vdb /mnt/vol/ ext4 defaults 0 2', '/mnt/vol\n'],
  ['/dev/vdb /mnt/vol/chain/data ext4 defaults 0 2', '/mnt/vol/chain/data\n'],
  ['/dev/vdb /srv/my\\040raft ext4 defaults 0 2', '/srv/my raft\n'],
  ['/dev/vdb /mnt/vol/chain/data/testapp ext4 defaults 0 2', '/mnt/vol/chain/data/testapp\n'],
  ['/dev/vdb /mnt/vo ext4 defaults 0 2', ''],
  ['#/dev/vdb /mnt/vol ext4 defaults 0 2', ''],
  ['/dev/vdc /mnt ext4 defaults 0 2\n/dev/vda / ext4 defaults 0 1\n/swap none swap sw 0 0', ''],
])('with %j in fstab these volumes are missing: %j', (line, missing) => {
  const dir = scratch()
  const [table, mounted] = [join(dir, 'fstab'), join(dir, 'mounts')]
  writeFileSync(table, `${line}\n`)
  writeFileSync(mounted, '/dev/vdc /mnt ext4 rw 0 0\n')
  const { code, stdout, stderr } = find(table, mounted, dir, '/mnt/vol/chain/data', '/srv/my raft')
  expect({ code, stderr }).toEqual({ code: 0, stderr: '' })
  expect(
    readUnmounted(stdout)
      .map(({ at }) => `${at}\n`)
      .join(''),
  ).toBe(missing)
})

test('a mount point behind a link is mounted under its real name; an unread list of mounts says nothing', () => {
  const dir = scratch()
  symlinkSync('real', `${dir}/short`)
  writeFileSync(`${dir}/fstab`, `/dev/vdb ${dir}/short ext4 defaults 0 2\n`)
  const look = () => find(`${dir}/fstab`, `${dir}/mounts`, dir, `${dir}/short/data`)
  expect(look()).toMatchObject({ code: 1, stdout: '', stderr: expect.stringContaining('could not measure') })
  writeFileSync(`${dir}/mounts`, `/dev/vdb ${dir}/real ext4 rw 0 0\n`)
  expect(look()).toEqual({ code: 0, stdout: '', stderr: '' })
})

test.each(['home', 'home/config', 'home/data', 'home/data/testapp'])(
  'every procedure finds the volume of an enabled mount unit when %s is a link into it',
  async (link) => {
    const dir = scratch()
    const spec = nodeIn(dir)
    for (const one of ['bin', 'vol', 'units/local-fs.target.wants', join(link, '..')])
      mkdirSync(join(dir, one), { recursive: true })
    symlinkSync(`${dir}/vol/chain`, join(dir, link))
    writeFileSync(`${dir}/units/vol.mount`, `[Mount]\nWhat=/dev/vdb\nWhere=${dir}/vol\n`)
    for (const name of ['systemctl', 'timedatectl'])
      writeFileSync(`${dir}/bin/${name}`, '#!/bin/sh\n', { mode: 0o755 })
    const run = (command: Command) =>
      locally({ ...command, argv: ['env', `PATH=${dir}/bin:${process.env['PATH']}`, ...command.argv] })
    const remote = {
      run: async (command: Command) => {
        const { code, ...printed } = run(command)
        return { kind: 'finished', exitCode: code, ...printed }
      },
    }
    const host = { spec, remote } as unknown as Host
    const context = {} as CommonContext
    expect(await mountFindings(context, host)).toEqual([])

    symlinkSync('../vol.mount', `${dir}/units/local-fs.target.wants/vol.mount`)
    const missing = expect.objectContaining({
      level: 'blocks',
      what: `the volume at ${dir}/vol is not mounted`,
      cure: `attach the volume, then on node-1: systemctl start ${dir}/vol`,
    })
    // Those of repair, of migrate and bootstrap, and of replace.
    expect(await mountFindings(context, host)).toEqual([missing])
    expect(hostFindings(spec, readSurvey(run(surveyHost(spec)).stdout), 0)).toContainEqual(missing)
    expect(await bareHostFindings(context, host, '')).toContainEqual(missing)
  },
)
