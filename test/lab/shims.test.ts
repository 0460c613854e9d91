import { spawnSync } from 'node:child_process'
import { expect, test } from 'vitest'
import { hostFiles } from '../../lab/layout.ts'
import { writeShims } from '../../lab/shims.ts'
import { loginText } from '../../src/remote/process-group.ts'
import { scratch } from '../host/locally.ts'

test("a lab host never reaches the workstation's systemd, which a reboot or a drill would strike", () => {
  const dir = scratch()
  writeShims({ name: 'node-1', dir }, `${dir}/socket`, { built: dir, evm: false })
  expect(spawnSync(`${hostFiles(dir).bin}/systemd-run`, ['true'], { encoding: 'utf8' })).toMatchObject({
    status: 1,
    stderr: expect.stringContaining('a host of the lab'),
  })
})

// Only a lab without root uses sudo, so no journey as root would notice.
test.each(['-n', '-n -k'])("a lab host's sudo runs a command with %s, and wants no password", (options) => {
  const dir = scratch()
  writeShims({ name: 'node-1', dir }, `${dir}/socket`, { built: dir, evm: false })
  const env = { PATH: `${hostFiles(dir).bin}:/usr/bin:/bin` }
  const ran = spawnSync('sh', ['-c', loginText(['echo', 'ran'], options)], { encoding: 'utf8', env })
  expect(ran).toMatchObject({ status: 0, stdout: 'ran\n' })
})
