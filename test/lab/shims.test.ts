import { spawnSync } from 'node:child_process'
import { expect, test } from 'vitest'
import { hostFiles } from '../../lab/layout.ts'
import { writeShims } from '../../lab/shims.ts'
import { scratch } from '../host/locally.ts'

test("a lab host never reaches the workstation's systemd, which a reboot or a drill would strike", () => {
  const dir = scratch()
  writeShims({ name: 'node-1', dir }, `${dir}/socket`, { built: dir, evm: false })
  expect(spawnSync(`${hostFiles(dir).bin}/systemd-run`, ['true'], { encoding: 'utf8' })).toMatchObject({
    status: 1,
    stderr: expect.stringContaining('a host of the lab'),
  })
})
