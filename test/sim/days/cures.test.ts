// A command that check has printed looks at its finding again.

import { expect } from 'vitest'
import { withAnswers } from './answers.ts'
import { confirm, type Day, unit } from './day.ts'
import { day } from './days.ts'
import { atEnd } from './parts.ts'

const config = '/var/lib/ev-node/config/evnode.yaml'
const repair = `repair RUNBOOK node-3 ${confirm('repair')}`
const stop = (today: Day, node = 'node-3') => today.runOnHost(node, `systemctl stop ${unit}`)
const start = (today: Day) => today.runOnHost('node-3', `systemctl start ${unit}`)

/** Configuration management writes a short Raft log into the file of node-2. */
async function shortensLog(today: Day): Promise<void> {
  const text = today.host('node-2').files.read(config) ?? ''
  await today.runOnHost(
    'node-2',
    `printf %s '${text.replace(/trailing_logs: \d+/, 'trailing_logs: 30')}' > ${config}`,
  )
}

async function printedRestart(today: Day): Promise<string> {
  await today.migrated()
  await shortensLog(today)
  const cure = (await today.check(0)).findings.find(({ id }) => id === 'trailing-logs-few')?.cure ?? ''
  return `${/evha restart [^`]*/.exec(cure)?.[0] ?? expect.fail(cure)} ${confirm('restart')}`
}

day('a restart fails while the finding stands for which check has printed it', async (today) => {
  const restart = await printedRestart(today)
  const report = await today.run(1, restart, { clearUp: atEnd(() => shortensLog(today)) })
  expect(report).toMatchObject({
    outcome: 'restarted',
    ok: false,
    cure: { state: 'stands', findings: [{ id: 'trailing-logs-few', host: 'node-2' }] },
    failure: { changedAnything: 'yes', hint: expect.stringContaining(`on node-2: journalctl -u ${unit}`) },
  })
  expect(report.failure?.hint).not.toContain('evha restart')
  const { said } = await today.expectExit(1, 'resume')
  expect(said).toMatch(
    /the problem that it should fix is still there.*is done, but the finding trailing-logs-few remains/,
  )
  expect(await today.run(0, restart)).toMatchObject({ ok: true, cure: { state: 'cured' }, failure: null })
})

day('the printed restart of one member fails when its old DA comes back meanwhile', async (today) => {
  await today.migrated()
  const text = today.host('node-2').files.read(config) ?? ''
  const revert = () => today.runOnHost('node-2', `printf %s '${text}' > ${config}`)
  today.set('node.da', { address: 'http://10.0.0.9:7980' })
  await today.expectExit(0, `restart RUNBOOK ${confirm('restart')}`)
  await revert()
  const cure = (await today.check(0)).findings.find(({ id }) => id === 'da-differs')?.cure
  expect(cure).toContain('--node node-2')
  const restart = `${cure} ${confirm('restart')}`
  expect(await today.run(1, restart, { clearUp: atEnd(revert) })).toMatchObject({
    ok: false,
    cure: { state: 'stands', findings: [{ id: 'da-differs', host: 'node-2' }] },
  })
  expect(await today.run(0, restart)).toMatchObject({ ok: true, cure: { state: 'cured' } })
})

day('a finding with another cure fails no restart, and a chore takes no verdict', async (today) => {
  await printedRestart(today)
  const restart = `restart RUNBOOK ${confirm('restart')}`
  expect((await today.run(0, restart)).cure?.state).toBe('cured')
  expect((await today.run(0, `${restart} --config log.level=warn`)).cure).toBeUndefined()
})

day('a resumed repair fails while its member is out, and succeeds once it is in', async (today) => {
  await today.migrated()
  await stop(today)
  await today.killed('before', 'letGo', repair)
  const { cure } = await today.run(1, `resume ${confirm('repair')}`, { letGo: atEnd(() => stop(today)) })
  expect(cure?.findings).toMatchObject([{ id: 'member-stopped', host: 'node-3' }])
  expect(await today.run(0, 'report')).toMatchObject({ ok: false, cure: { state: 'stands' } })
  await start(today)
  expect(await today.run(0, 'resume')).toMatchObject({ ok: true, cure: { state: 'cured' } })
})

day(
  'a repair waits for a member that needs a moment, and ignores another one',
  { hosts: 5 },
  async (today) => {
    await today.migrated()
    await stop(today)
    let isBack = Promise.resolve()
    const pauses = atEnd(async () => {
      await stop(today)
      await stop(today, 'node-5')
      isBack = today.wait(15_000).then(() => start(today))
    })
    const { cure, said } = await today.run(0, repair, { letGo: pauses })
    await isBack
    expect(said).toContain('evha waits up to 30 s')
    expect(cure?.state).toBe('cured')
  },
)

day('a repair says that it does not know, when its host no longer answers', async (today) => {
  await today.migrated()
  await stop(today)
  const { said } = await today.expectExit(0, repair, { letGo: atEnd(() => today.cutOff('node-3')) })
  expect(said).toMatch(/does not know whether this command has fixed its findings.*node-3.*Type: evha check/)
})

day('check --fix fails while a warning stands that it has fixed', async (today) => {
  await today.migrated()
  await today.runOnHost('node-2', `systemctl disable ${unit}`)
  let isOver = false
  const playbook = async () => {
    while (!isOver) await today.runOnHost('node-2', `systemctl disable ${unit}`).then(() => today.wait(5))
  }
  const running = playbook()
  const { stdout, stderr } = await today.expectExit(1, 'check RUNBOOK --fix --yes --json')
  isOver = true
  await running
  expect(JSON.parse(stdout).cure).toMatchObject({ state: 'stands', findings: [{ id: 'unit-disabled' }] })
  expect(stderr).not.toContain('evha can fix 1 of these')
  expect((await today.expectExit(0, 'check RUNBOOK --fix --yes')).said).toContain('fixed 1 of 1')
})

day('the repair of a healthy member names no failed step', async (today) => {
  await today.migrated()
  const { said } = await today.expectExit(3, repair)
  expect(said).toContain('The repair of sim-chain did not begin, and nothing was changed.')
})

day('no command advises a repair for a member that a block too large has ended', async (today) => {
  await today.migrated()
  await stop(today)
  const givesUp = JSON.stringify({
    error: 'single item exceeds DA blob size limit: item size 5243012 exceeds max 5242880',
    message: 'CRITICAL: Data exceeds DA blob size limit - halting to prevent live lock',
  })
  const { said } = await withAnswers(
    (host, command, outcome) => {
      const isLog = host === 'node-3' && command.argv.join().includes('journalctl')
      return isLog ? { ...outcome, stdout: `4000000000.000000 node testapp[1]: ${givesUp}\n` } : outcome
    },
    () => today.expectExit(3, 'drill RUNBOOK'),
  )
  expect(said).toContain('no blob can hold a block: it needs 5243012 bytes')
  expect(said).not.toContain('evha repair')
})
