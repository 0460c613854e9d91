// After the commit the hosts continue by themselves: node-1 joins the cluster, and a rebooted member joins again.
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { changes } from '../../../src/base/command.ts'
import {
  deadManWasFirst,
  disarmDeadMan,
  endDeadMan,
  whileArmed,
} from '../../../src/host/dead-man/commands.ts'
import { changeDecision } from '../../../src/host/fence/decision.ts'
import { takePermit } from '../../../src/host/fence/permits.ts'
import { writeStamp } from '../../../src/host/files/stamp.ts'
import { storeIsFree } from '../../../src/host/transfer/store.ts'
import { Ground, key, shells } from './ground.ts'

const member = { config: 'raft: true', unit: '[Service]\n# of a member', dropIn: '# raft', own: null }
const startsMember = ['daemon-reload', 'enable ev-node.service', 'start ev-node.service']

/** Armed and past its deadline, after the commit has won. */
async function committed(): Promise<Ground> {
  const ground = new Ground()
  await ground.lockStore()
  ground.arm('source', 0)
  expect(ground.run(changeDecision(ground.spec, ['open'], 'committed', key)).code).toBe(0)
  return ground
}

test.each(shells)('%s: once the commit fell it makes node-1 a member, and never unfences', async (shell) => {
  const ground = await committed()
  const { code, said } = await ground.watch(shell)
  expect(code, said).toBe(0)
  expect(said).toContain('started as a member of the cluster')
  expect(ground.laid).toEqual(member)
  expect([ground.key, ground.file('permits/raft'), ground.file('permits/single')]).toEqual([
    'inPlace',
    '',
    null,
  ])
  expect(ground.run(storeIsFree(ground.spec)).code).toBe(0)
  expect(ground.file('decision')).toBe(`committed ${key.run} 1 1\n`)
  expect(ground.asked).toEqual(startsMember)
  expect(ground.file('dead-man/armed')).toBeNull()
  expect(readFileSync(`${ground.spec.paths.evha}/old/evnode.yaml`, 'utf8')).toBe('aggregator: true\n')
  expect(await ground.watch(shell)).toMatchObject({ code: 0, said: '' })
})

test('killed at any write of its way to the cluster it continues, and the old sequencer can never start', async () => {
  const ground = await committed()
  const count = join(ground.dir, 'syncs')
  let kills = 0
  for (; ; kills++) {
    writeFileSync(count, `${kills}`)
    // Each of these programs writes to the disk, and the whole group dies there, one write later each time.
    ground.program(
      'sync',
      `read -r left < ${count}\nif [ "$left" = 0 ]; then kill -9 0; fi\necho $((left - 1)) > ${count}`,
    )
    const { code } = await ground.watch()
    const { config, unit } = ground.laid
    if (ground.key === 'inPlace') expect(config).toBe(member.config)
    if (ground.file('permits/raft') !== null) expect(unit).toBe(member.unit)
    expect(ground.file('permits/single')).toBeNull()
    if (code !== null) break
  }
  expect(kills).toBeGreaterThan(5)
  expect(ground.laid).toEqual(member)
  expect(ground.asked.slice(-3)).toEqual(startsMember)
  expect(ground.file('dead-man/armed')).toBeNull()
})

test('it only joins for its own attempt, and never on another Raft directory', async () => {
  const other = await committed()
  writeFileSync(`${other.spec.paths.evha}/decision`, `committed ${key.run} 2 1\n`)
  expect((await other.watch()).code).toBe(0)
  expect([other.laid.config, other.key, other.asked]).toEqual(['aggregator: true', 'aside', []])

  const ground = await committed()
  expect(ground.run(writeStamp(ground.spec, 'of another run')).code).toBe(0)
  expect((await ground.watch()).code).toBe(1)
  expect(ground.asked).not.toContain('start ev-node.service')
})

test('a disarmed peer starts its member again after a reboot, as long as that has a durable permit', async () => {
  const ground = new Ground()
  ground.arm('peer', 0)
  expect(ground.run(disarmDeadMan(ground.spec, key, 'member')).stdout).toBe('armed\n')
  ground.boots('2222')
  expect((await ground.watch()).said).toContain('the member was started again')
  expect(ground.asked).toEqual(['start ev-node.service'])

  expect(ground.run(takePermit(ground.spec, 'raft')).code).toBe(0)
  expect(await ground.watch()).toMatchObject({ code: 0, said: '' })

  const resting = new Ground()
  resting.arm('peer', 0)
  expect(resting.run(disarmDeadMan(resting.spec, key, 'nothing')).stdout).toBe('armed\n')
  expect(await resting.watch()).toMatchObject({ code: 0, said: '' })
  expect(resting.asked).toEqual([])
  resting.systemctlFails(true)
  expect(resting.run(endDeadMan(resting.spec)).code).toBe(0)
  expect(existsSync(`${resting.spec.paths.evha}/dead-man/disarmed`)).toBe(false)
})

test('a change that stops the chain is only made while the dead-man would restore the old sequencer', async () => {
  const ground = new Ground()
  ground.arm('source', 0)
  const stop = whileArmed(ground.spec, key, changes('test', ['echo', 'stopped']))
  expect(ground.run(stop)).toMatchObject({ code: 0, stdout: 'stopped\n' })
  const later = whileArmed(ground.spec, { ...key, attempt: 2 }, changes('test', ['echo', 'stopped']))
  expect(ground.run(later)).toMatchObject({ code: deadManWasFirst, stdout: '' })
  expect((await ground.watch()).code).toBe(0)
  expect(ground.run(stop)).toMatchObject({ code: deadManWasFirst, stdout: '' })
})
