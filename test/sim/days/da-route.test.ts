// The runbook's DA reaches the members, also while one of them is down.
import { expect } from 'vitest'
import { readConfig } from '../../../src/evnode/config/config.ts'
import { recipe } from '../../documented.ts'
import { confirm, type Day, toFinishGate, unit } from './day.ts'
import { day } from './days.ts'

const [old, next] = ['http://127.0.0.1:7980', 'http://10.0.0.9:7980']
const addressOn = (today: Day, k: number) =>
  readConfig(today.host(`node-${k}`).files.read('/var/lib/ev-node/config/evnode.yaml') ?? '').daAddress
const differing = async (today: Day, code: number) =>
  (await today.check(code)).findings.filter(({ id }) => id === 'da-differs')

day('check and both gates of a migration say what the loss of a host costs', async (today) => {
  const table = /if a host is lost host blocks finality users' address node-1 continue continues FAILS/
  expect((await today.expectExit(0, 'check RUNBOOK')).said).toMatch(table)
  expect((await today.expectExit(4, 'migrate RUNBOOK')).said).toMatch(table)
  const { said } = await today.expectExit(4, `resume ${toFinishGate}`)
  expect(said.slice(said.lastIndexOf('block hashes'))).toMatch(table)
})

day('the printed restart changes DA without node-1, which gets it when it is back', async (today) => {
  await today.migrated()
  await today.runOnHost('node-1', `systemctl stop ${unit}`)
  today.cutOff('node-1')
  await today.nextBlock()
  today.set('node.da', { address: 'http://10.0.0.9:7980' })
  const [{ cure } = expect.fail('no member differs')] = await differing(today, 3)
  expect(cure).toContain('--without node-1')
  expect((await today.expectExit(4, cure)).said).toContain('PAUSES at each restart')
  await today.expectExit(0, `resume ${confirm('restart')}`)
  expect([1, 2, 3].map((k) => addressOn(today, k))).toEqual([old, next, next])
  expect(await today.nextBlock()).toBe('the cluster')

  today.reconnect()
  await today.runOnHost('node-1', `systemctl start ${unit}`)
  await today.wait(20_000)
  const [late = expect.fail('node-1 is not named')] = await differing(today, 0)
  await today.expectExit(0, `${late.cure} ${confirm('restart')}`)
  expect([addressOn(today, 1), await differing(today, 0)]).toEqual([next, []])
})

day('a restart without a majority, or without its own node, is refused', async (today) => {
  await today.migrated()
  for (const [options, why] of [
    ['--without node-2', 'a majority needs 2'],
    ['--node node-1', 'is the node to restart'],
    ['--reboot', 'cannot be used with'],
  ]) {
    const line = `${recipe('evha restart RUNBOOK --without node-1').join(' ')} ${options}`
    expect((await today.expectExit(2, line)).said).toContain(why)
  }
})

day("a replacement gives the runbook's DA to the members that stay", { hosts: 5 }, async (today) => {
  await today.migrated()
  today.names(2, 3, 4)
  today.set('node.da', { address: 'http://10.0.0.9:7980' })
  for (const name of ['node-1', 'node-5'])
    await today.runOnHost(name, `systemctl disable ${unit}; systemctl stop ${unit}`)
  await today.expectExit(0, `replace RUNBOOK ${confirm('replace')}`)
  expect([2, 3, 4].map((k) => addressOn(today, k))).toEqual([next, next, next])
})

day("check takes the runway of DA's funds from what was spent since the last check", async (today) => {
  await today.migrated()
  const low = async () => (await today.check(0)).findings.filter(({ id }) => id === 'da-funds-low')
  expect(await low()).toEqual([])
  await today.wait(660_000)
  today.sim.daBalance *= 0.99
  expect((await low())[0]?.what).toContain('has funds for about')
})
