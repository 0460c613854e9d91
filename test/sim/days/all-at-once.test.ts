// All members are stopped at once, and the workstation or a host is lost.

import { expect } from 'vitest'
import { confirm, type Day, unit } from './day.ts'
import { day } from './days.ts'
import { atEnd, atStart } from './parts.ts'

const evha = '/var/lib/evha'
const slower = `restart RUNBOOK --config node.block_time=1500ms ${confirm('restart')}`
const all = ['node-1', 'node-2', 'node-3']
const textOn = (today: Day, name: string, path: string) => today.host(name).files.read(path) ?? ''
const withNewFiles = (today: Day) =>
  all.filter((name) => textOn(today, name, '/var/lib/ev-node/config/evnode.yaml').includes('1500ms'))
const running = (today: Day) => all.filter((name) => today.isUp(name))

async function endsWith(today: Day, code: number, changed: readonly string[]): Promise<void> {
  await today.expectExit(code, 'resume')
  expect([withNewFiles(today), running(today), await today.nextBlock()]).toEqual([
    changed,
    all,
    'the cluster',
  ])
  for (const name of all)
    for (const path of [`evha-dead-man-${unit}`, `${unit}.d/92-evha-halt.conf`])
      expect(textOn(today, name, `/etc/systemd/system/${path}`), `${path} on ${name}`).toBe('')
  await today.check(0)
}

/** Kills evha in a step, as soon as the hosts show this. */
async function killedWhen(today: Day, step: string, isSo: () => boolean): Promise<void> {
  const watch = async () => {
    for (let ms = 0; ms < 60_000 && !isSo(); ms++) await today.wait(1)
    await today.kill()
  }
  const { code } = await today.type(slower, { [step]: atStart(() => void watch()) })
  expect([code, isSo()]).toEqual([null, true])
}

day('without the workstation the hosts end a restart of all with the old files', async (today) => {
  await today.migrated()
  const losses = [
    () => killedWhen(today, 'haltAll', () => textOn(today, 'node-3', `${evha}/dead-man/armed`) !== ''),
    () => today.killed('after', 'haltAll', slower),
    () => killedWhen(today, 'swapAll', () => withNewFiles(today).length > 0),
    () => today.killed('before', 'startAll', slower),
  ]
  for (const lose of losses) {
    await lose()
    await today.wait(20_000)
    expect([withNewFiles(today), running(today), await today.nextBlock()]).toEqual([[], all, 'the cluster'])
    await endsWith(today, 5, [])
  }
})

day('no member starts with the new files beside one whose switch has acted', async (today) => {
  await today.migrated()
  const mixed: string[] = []
  const cutsOff = atStart(async () => {
    today.cutOff('node-3')
    await today.until('the switch of node-3', () => today.isUp('node-3'))
    today.reconnect()
  })
  await today.expectExit(5, slower, {
    startAll: cutsOff,
    startOld: atStart(() => mixed.push(...running(today))),
  })
  expect([mixed, withNewFiles(today), running(today)]).toEqual([['node-3'], [], all])
  await today.check(0)
})

day('in the moment of the start the peers wait for evha, and follow the decision', async (today) => {
  await today.migrated()
  await killedWhen(today, 'startAll', () =>
    ['node-2', 'node-3'].every((name) => textOn(today, name, `${evha}/dead-man/disarmed`) !== ''),
  )
  await today.wait(20_000)
  expect([running(today), withNewFiles(today)]).toEqual([['node-1'], ['node-2', 'node-3']])
  await endsWith(today, 5, [])

  await killedWhen(today, 'startAll', () =>
    /^committed/.test(textOn(today, 'node-1', `${evha}/restart/decision`)),
  )
  await today.wait(20_000)
  expect([running(today), withNewFiles(today)]).toEqual([['node-1'], all])
  await endsWith(today, 0, all)
})

day('the peers go back while the source is lost, as its switch does', async (today) => {
  await today.migrated()
  await today.expectExit(5, slower, { swapAll: atEnd(() => today.cutOff('node-1')) })
  await today.wait(20_000)
  expect([withNewFiles(today), running(today), await today.nextBlock()]).toEqual([[], all, 'the cluster'])
})

day('a replacement holds its members down with the same hold', { hosts: 5 }, async (today) => {
  today.names(1, 2, 3)
  await today.migrated()
  today.names(1, 2, 3, 4, 5)
  const codes: (number | null)[] = []
  const startsByHand = atEnd(async () => {
    for (const name of all) codes.push((await today.on(name, `systemctl start ${unit}`)).code)
  })
  await today.expectExit(0, `replace RUNBOOK ${confirm('replace')}`, { stopMembers: startsByHand })
  expect(codes).toEqual([1, 1, 1])
  for (const name of all)
    expect(textOn(today, name, `/etc/systemd/system/${unit}.d/92-evha-halt.conf`)).toBe('')
})
