import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { Service } from '../../lab/systemd/service.ts'
import { loadUnit } from '../../lab/systemd/unit-text.ts'
import { scratch } from '../host/locally.ts'

/** A service whose `ExecStartPost=` runs `afterStart` until `mend` is called, and succeeds at once afterwards. */
function serviceWith(afterStart: string) {
  const dir = scratch()
  writeFileSync(join(dir, 'post'), afterStart)
  writeFileSync(
    join(dir, 'one.service'),
    `[Service]\nExecStart=/bin/sleep 600\nExecStartPost=/bin/sh ${dir}/post\n`,
  )
  const service = new Service('one.service', loadUnit(dir, 'one.service') ?? expect.fail(), {
    env: { PATH: '/usr/bin:/bin' },
    cwd: dir,
    log: () => {},
  })
  onTestFinished(() => service.powerOff())
  return { service, mend: () => writeFileSync(join(dir, 'post'), '') }
}

// evha stops a node that systemd restarts every second, so the stop can fall into any part of a start.
test("the lab's systemd starts a unit again that was stopped during its ExecStartPost=", async () => {
  const { service, mend } = serviceWith('exec sleep 600')
  const interrupted = service.start()
  await expect.poll(() => service.mainPid).not.toBe(0)
  await service.stop()
  mend()
  expect(await service.start()).toBe('started')
  expect(await interrupted).toBe('failed')
  expect(service.active).toBe('active')
}, 30_000)

test('a failed ExecStartPost= ends the main process, and the unit can be started again', async () => {
  const { service, mend } = serviceWith('exit 1')
  expect(await service.start()).toBe('failed')
  expect(service).toMatchObject({ active: 'failed', mainPid: 0 })
  mend()
  expect(await service.start()).toBe('started')
}, 30_000)
