// What a host does without evha during a rollback: it is a member again, until node-1 continues alone.
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { deadManWasFirst, disarmDeadMan, whileArmed } from '../../../../src/host/dead-man/commands.ts'
import { changeDecision } from '../../../../src/host/fence/decision.ts'
import { setKeyAside } from '../../../../src/host/fence/key-aside.ts'
import { takePermit } from '../../../../src/host/fence/permits.ts'
import { unlessRaftPermitted } from '../../../../src/steps/migrate/rollback/revert-commit.ts'
import { Ground, key, shells } from '../../../host/dead-man/ground.ts'

/** node-1 as a member that was stopped by a rollback. */
async function heldDown(): Promise<Ground> {
  const ground = new Ground()
  ground.arm('source', 0)
  expect(ground.run(changeDecision(ground.spec, ['open'], 'committed', key)).code).toBe(0)
  expect((await ground.watch()).code).toBe(0)
  expect(ground.run(takePermit(ground.spec, 'raft')).code).toBe(0)
  expect(ground.run(setKeyAside(ground.spec)).code).toBe(0)
  ground.keep('source')
  return ground
}

/** The best store beside the own one, as the rollback puts it. */
function bestBeside({ spec }: Ground): (file: string) => string | null {
  const data = join(spec.home, 'data', 'testapp')
  const beside = join(spec.home, 'evha-best-store')
  for (const dir of [data, join(beside, 'data', 'testapp')]) mkdirSync(dir, { recursive: true })
  for (const [path, text] of [
    [join(data, '1.sst'), 'of both'],
    [join(data, 'MANIFEST'), 'its own'],
    [join(data, '2.sst'), 'its own'],
    [join(beside, 'data', 'testapp', 'MANIFEST'), 'the best'],
    [join(beside, 'data', 'testapp', '3.sst'), 'the best'],
    [join(beside, 'too-many'), 'data/testapp/2.sst\n'],
    [join(beside, 'whole'), 'node-2 12\n'],
  ] as const)
    writeFileSync(path, text)
  return (file) => (existsSync(join(data, file)) ? readFileSync(join(data, file), 'utf8') : null)
}

test.each(shells)(
  '%s: until the commit is taken back node-1 is a member again, with its own store',
  async (shell) => {
    const ground = await heldDown()
    const store = bestBeside(ground)
    const { code, said } = await ground.watch(shell)
    expect(code, said).toBe(0)
    expect([ground.key, ground.file('permits/raft'), ground.file('permits/single')]).toEqual([
      'inPlace',
      '',
      null,
    ])
    expect(ground.laid.config).toBe('raft: true')
    expect(store('MANIFEST')).toBe('its own')
    expect(ground.asked.at(-1)).toBe('start ev-node.service')
    expect([ground.file('dead-man/armed'), ground.file('dead-man/went-on')]).toEqual([null, 'rollback 0\n'])
  },
)

test.each(shells)('%s: after that it goes on alone, from the best store', async (shell) => {
  const ground = await heldDown()
  const store = bestBeside(ground)
  expect(ground.run(changeDecision(ground.spec, ['committed'], 'returned', key)).code).toBe(0)
  const { code, said } = await ground.watch(shell)
  expect(code, said).toBe(0)
  isAlone(ground)
  expect(['1.sst', '2.sst', '3.sst', 'MANIFEST'].map(store)).toEqual([
    'of both',
    null,
    'the best',
    'the best',
  ])
  expect(existsSync(join(ground.spec.home, 'evha-best-store'))).toBe(false)
})

function isAlone(ground: Ground): void {
  expect(ground.laid).toEqual({
    config: 'aggregator: true',
    unit: '[Service]',
    dropIn: expect.stringContaining('/single') as string,
    own: '[Service]\n# own',
  })
  expect([ground.key, ground.file('permits/raft'), ground.file('permits/single')]).toEqual([
    'inPlace',
    null,
    '',
  ])
  expect(ground.asked.at(-1)).toBe('start ev-node.service')
  expect(ground.file('dead-man/armed')).toBeNull()
}

test('killed at any write it continues, and starts nothing before the best store is complete', async () => {
  const ground = await heldDown()
  const store = bestBeside(ground)
  expect(ground.run(changeDecision(ground.spec, ['committed'], 'returned', key)).code).toBe(0)
  const count = join(ground.dir, 'syncs')
  let kills = 0
  for (; ; kills++) {
    writeFileSync(count, `${kills}`)
    ground.program(
      'sync',
      `read -r left < ${count}\nif [ "$left" = 0 ]; then kill -9 0; fi\necho $((left - 1)) > ${count}`,
    )
    const { code } = await ground.watch()
    if (ground.file('permits/single') !== null)
      expect([store('MANIFEST'), store('2.sst')]).toEqual(['the best', null])
    if (code !== null) break
  }
  expect(kills).toBeGreaterThan(5)
  isAlone(ground)
})

test.each(shells)(
  '%s: a peer is a member again, and one whose dead-man switch was ended is not',
  async (shell) => {
    const peer = new Ground()
    peer.keep('peer')
    const { code, said } = await peer.watch(shell)
    expect(code, said).toBe(0)
    expect(peer.file('permits/raft')).toBe('')
    expect(peer.asked).toEqual(['enable ev-node.service', 'start ev-node.service'])
    expect(peer.file('dead-man/went-on')).toBe('rollback 0\n')

    const ended = new Ground()
    ended.keep('peer')
    expect(ended.run(disarmDeadMan(ended.spec, key, 'nothing')).stdout).toBe('armed\n')
    expect(await ended.watch(shell)).toMatchObject({ code: 0, said: '' })
    ended.boots('2222')
    expect(await ended.watch(shell)).toMatchObject({ code: 0, said: '' })
    expect([ended.asked, ended.file('permits/raft')]).toEqual([[], null])
  },
)

test('a node-1 that has begun to join does not take the commit back', async () => {
  const ground = await heldDown()
  const takesBack = unlessRaftPermitted(
    ground.spec,
    changeDecision(ground.spec, ['committed'], 'returned', key),
  )
  ground.program('systemctl', 'if [ "$1" = start ]; then kill -9 0; fi')
  expect((await ground.watch()).code).toBeNull()
  expect(ground.file('dead-man/armed')).not.toBeNull()
  expect(ground.run(whileArmed(ground.spec, key, takesBack)).code).toBe(deadManWasFirst)
  expect(ground.file('decision')).toMatch(/^committed /)
  expect(ground.run(takePermit(ground.spec, 'raft')).code).toBe(0)
  expect(ground.run(whileArmed(ground.spec, key, takesBack)).code).toBe(0)
  expect(ground.file('decision')).toMatch(/^returned /)
})
