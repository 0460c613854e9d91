// The dead-man's script as a host runs it, in dash and bash, with a systemctl that only notes its calls.

import { spawn, spawnSync } from 'node:child_process'
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { expect, onTestFinished, test } from 'vitest'
import { script } from '../../../src/base/command.ts'
import {
  armDeadMan,
  disarmDeadMan,
  endDeadMan,
  extendDeadline,
  readArmed,
} from '../../../src/host/dead-man/commands.ts'
import { deadManFiles } from '../../../src/host/dead-man/place.ts'
import { givePermit } from '../../../src/host/fence/permits.ts'
import { configPath } from '../../../src/host/systemd/unit-files.ts'
import { storeIsFree } from '../../../src/host/transfer/store.ts'
import { watchScript } from '../../../src/steps/migrate/cutover/dead-man.ts'
import { Ground, key, shells } from './ground.ts'

const startsAgain = ['is-active ev-node.service', 'start ev-node.service']

test.each(shells)(
  '%s: past its deadline it returns the decision, releases the store lock, puts the key back, unfences and starts',
  async (shell) => {
    const ground = new Ground()
    await ground.lockStore()
    ground.arm('source', 0)
    const { code, said } = await ground.watch(shell)
    expect(code, said).toBe(0)
    expect(said).toContain('evha was not heard in time')
    expect(ground.file('decision')).toBe(`returned ${key.run} 1 1\n`)
    expect(ground.key).toBe('inPlace')
    expect(ground.file('permits/single')).toBe('')
    expect(ground.run(storeIsFree(ground.spec)).code).toBe(0)
    expect(ground.asked).toEqual(startsAgain)
    expect(ground.file('dead-man/armed')).toBeNull()
  },
)

test.each(shells)('%s: while it is put off, it does nothing', async (shell) => {
  const ground = new Ground()
  ground.arm('source', 1)
  expect(ground.run(extendDeadline(ground.spec, key, 600)).stdout).toBe('ok\n')
  expect((await ground.watch(shell, '', 2_500)).code).toBeNull()
  expect(ground.key).toBe('aside')
  expect(ground.file('decision')).toBe(`open ${key.run} 1 1\n`)
  expect(ground.asked).toEqual([])
})

test('only its own key delays it, and nothing does after it has acted', async () => {
  const ground = new Ground()
  ground.arm('source', 0)
  for (const other of [
    { ...key, attempt: 2 },
    { ...key, epoch: 2 },
    { ...key, run: 'demo-x' },
  ])
    expect(ground.run(extendDeadline(ground.spec, other, 60)).stdout).toBe('gone\n')
  expect((await ground.watch()).code).toBe(0)
  expect(ground.run(extendDeadline(ground.spec, key, 60)).stdout).toBe('gone\n')
})

test('it leaves a decision of another attempt alone', async () => {
  const later = new Ground()
  later.arm('source', 0)
  writeFileSync(`${later.spec.paths.evha}/decision`, `open ${key.run} 2 1\n`)
  expect((await later.watch()).code).toBe(0)
  expect(later.file('decision')).toBe(`open ${key.run} 2 1\n`)
  expect(later.file('permits/single')).toBeNull()
})

test('a reboot counts as expired, but a host without a boot id does not', async () => {
  const ground = new Ground()
  ground.arm('source', 600)
  ground.boots('')
  expect((await ground.watch()).code).toBe(1)
  expect(ground.file('decision')).toMatch(/^open/)
  ground.boots('2222')
  expect(ground.run(readArmed(ground.spec, key)).code).not.toBe(0)
  expect((await ground.watch()).code).toBe(0)
  expect(ground.file('decision')).toMatch(/^returned/)
  expect(ground.asked.slice(-3)).toEqual(startsAgain)
})

test('a deadline that is lost with the volatile directory counts as expired', async () => {
  const ground = new Ground()
  ground.arm('source', 600)
  rmSync(ground.spec.paths.run, { recursive: true })
  expect((await ground.watch()).code).toBe(0)
  expect(ground.file('permits/single')).toBe('')
})

test('interrupted halfway and started again, it continues; two at once do no harm', async () => {
  const ground = new Ground()
  await ground.lockStore()
  ground.arm('source', 0)
  ground.systemctlFails(true)
  expect((await ground.watch()).code).toBe(1)
  expect(ground.file('dead-man/armed')).not.toBeNull()
  expect(ground.file('decision')).toMatch(/^returned/)
  ground.systemctlFails(false)
  const both = await Promise.all([ground.watch('dash'), ground.watch('bash')])
  expect(both.map(({ code }) => code)).toEqual([0, 0])
  expect(ground.file('permits/single')).toBe('')
  expect(ground.file('dead-man/armed')).toBeNull()
})

test('it starts only what has passed the trial, and keeps an edited config beside it', async () => {
  const ground = new Ground()
  ground.keepsTriedFiles()
  ground.arm('source', 0)
  ground.changesConfig('raft: true\n')
  ground.program('systemctl', `[ "$2" != is-active ] && echo "$@" >> ${ground.dir}/asked`)
  expect((await ground.watch()).code).toBe(0)
  expect(ground.laid.config).toBe('aggregator: true')
  expect(readFileSync(`${configPath(ground.spec)}.evha-edited`, 'utf8')).toBe('raft: true\n')
  expect(ground.asked).toEqual(['daemon-reload', ...startsAgain])
})

test('on a disk without a free byte it still restores the chain', async () => {
  const ground = new Ground()
  await ground.lockStore()
  ground.arm('source', 0)
  // Files can be created and renamed, but a write of one byte fails.
  const { code, said } = await ground.watch('dash', "trap '' XFSZ; ulimit -f 0")
  expect(code, said).toBe(0)
  expect(ground.run(storeIsFree(ground.spec)).code).toBe(0)
  expect(ground.file('decision')).toBe(`returned ${key.run} 1 1\n`)
  expect(ground.key).toBe('inPlace')
  expect(ground.file('permits/single')).toBe('')
})

test('on a peer it takes the permits and kills the node, whatever the decision; disarmed or ended it does nothing', async () => {
  const ground = new Ground()
  const permit = () => ground.run(givePermit(ground.spec, 'raft', 'volatile'))
  permit()
  ground.arm('peer', 0)
  expect((await ground.watch()).code).toBe(0)
  expect(existsSync(`${ground.spec.paths.run}/permits/raft`)).toBe(false)
  expect(ground.asked).toEqual(['kill --signal=SIGKILL ev-node.service', 'stop ev-node.service'])

  permit()
  ground.arm('peer', 0)
  expect(ground.run(disarmDeadMan(ground.spec, key, 'nothing')).stdout).toBe('armed\n')
  expect(ground.run(disarmDeadMan(ground.spec, key, 'nothing')).stdout).toBe('gone\n')
  expect((await ground.watch()).code).toBe(0)
  expect(existsSync(`${ground.spec.paths.run}/permits/raft`)).toBe(true)
  expect(ground.asked).toEqual([])

  ground.arm('peer', 0)
  // The unit is stopped first, and this systemctl reports every unit as active.
  expect(ground.run(endDeadMan(ground.spec)).code).toBe(1)
  ground.systemctlFails(true)
  expect(ground.run(endDeadMan(ground.spec)).code).toBe(0)
  expect((await ground.watch()).code).toBe(0)
})

test('disarming waits for a dead-man that is acting, and reports that it has acted', async () => {
  const ground = new Ground()
  ground.arm('peer', 0)
  const { lock } = deadManFiles(ground.spec)
  const holder = spawn('flock', [lock, 'sleep', '0.7'], { stdio: 'ignore' })
  onTestFinished(() => void holder.kill())
  while (spawnSync('flock', ['-n', lock, 'true']).status === 0)
    await new Promise((wake) => setTimeout(wake, 10))
  const startedMs = performance.now()
  expect(ground.run(disarmDeadMan(ground.spec, key, 'nothing')).code).toBe(0)
  expect(performance.now() - startedMs).toBeGreaterThan(100)
})

test('the next attempt replaces the whole dead-man of an earlier one', async () => {
  const ground = new Ground()
  ground.arm('source', 0)
  const next = { ...key, attempt: 2 }
  const watch = watchScript({ ...ground.context(true), attempt: 2 }, ground.host, next)
  const old = readFileSync(deadManFiles(ground.spec).watch, 'utf8')
  expect(ground.run(armDeadMan(ground.spec, next, 60, watch)).code).toBe(0)
  expect(ground.run(readArmed(ground.spec, key)).code).not.toBe(0)
  expect(ground.run(readArmed(ground.spec, next)).code).toBe(0)
  // A process that still runs the old text notices that it is replaced.
  writeFileSync(deadManFiles(ground.spec).watch, old)
  expect((await ground.watch()).code).toBe(0)
  expect(ground.file('decision')).toMatch(/^open/)
})

test('heartbeats at the same time all count', () => {
  const ground = new Ground()
  ground.arm('source', 1)
  const beat = extendDeadline(ground.spec, key, 600)
  const many = script('for _ in $(seq 40); do "$@" & done\nwait', ...beat.argv)
  expect(ground.run({ ...beat, argv: many }).stdout).toBe('ok\n'.repeat(40))
})
