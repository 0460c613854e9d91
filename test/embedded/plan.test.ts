import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { Plan } from '../../src/run/plan/plan.ts'
import { planFileText } from '../../src/run/plan/plan-file.ts'
import { onTerminal } from '../on-terminal.ts'
import { purposes, purposesOfRun } from './as-planned.ts'
import { confirm, filesOf, type Lab, labForAll } from './lab.ts'

let lab: Lab
let down: () => Promise<void>
beforeAll(async () => {
  ;[lab, down] = await labForAll(3)
}, 120_000)
afterAll(() => down())

test('a saved plan that no longer holds is refused, with the differences', { tags: 'shard-4' }, async () => {
  const file = join(lab.stateDir, 'moved.json')
  const made = await lab.evha('plan', lab.runbook, '--out', file, '--json')
  const { plan } = JSON.parse(made.stdout) as { plan: Plan }
  const gate = confirm(lab, 'cutover')
  const refused = async (sentence: string) => {
    const ended = await lab.evha('migrate', file, ...gate)
    expect(ended.stderr).toContain(sentence)
    expect(ended.stderr).toContain('changed: nothing')
    expect(ended.stderr).toContain('evha plan')
    expect(ended.code).toBe(2)
  }
  const { head } = plan.world
  const hash = `${head.hash.startsWith('A') ? 'B' : 'A'}${head.hash.slice(1)}`
  writeFileSync(file, planFileText({ ...plan, world: { ...plan.world, head: { ...head, hash } } }))
  await refused(`block ${head.height} of the chain is not the block`)
  writeFileSync(
    file,
    planFileText({ ...plan, world: { ...plan.world, head: { ...head, height: head.height + 1_000_000 } } }),
  )
  await refused('below the planned')
  writeFileSync(file, planFileText({ ...plan, world: { ...plan.world, binarySha256: '00' } }))
  await refused('the binary of the node has changed')
  writeFileSync(file, planFileText({ ...plan, evha: { ...plan.evha, graph: '00' } }))
  await refused('it was made by evha')
  writeFileSync(file, planFileText(plan))
  writeFileSync(file, readFileSync(file, 'utf8').replace('"node-2"', '"node-3"'))
  await refused('was edited: its digest does not match')
  writeFileSync(file, readFileSync(file, 'utf8').slice(0, 900))
  await refused('cannot be read as a plan')
  writeFileSync(file, planFileText(plan))
  const runbook = readFileSync(lab.runbook, 'utf8')
  appendFileSync(lab.runbook, '# a word more\n')
  await refused('the runbook')
  writeFileSync(lab.runbook, runbook)
  expect((await lab.evha('status')).code).not.toBe(0)
})

test('a blocking finding is reported instead of a plan', async () => {
  const file = join(lab.stateDir, 'blocked.json')
  const runbook = readFileSync(lab.runbook, 'utf8')
  writeFileSync(lab.runbook, runbook.replace(`chain: ${lab.chain}`, 'chain: another-chain'))
  const ended = await lab.evha('plan', lab.runbook, '--commands', '--out', file)
  writeFileSync(lab.runbook, runbook)
  expect(ended.code).toBe(3)
  expect(ended.stdout).toContain('another-chain')
  expect(ended.stderr).toContain('no plan was made')
  expect(existsSync(file)).toBe(false)
})

test('a plan fits one screen of 80 columns, with its settings as a diff', async () => {
  const main = join(import.meta.dirname, '../../dist/cli/main.js')
  const shown = onTerminal([process.execPath, main, 'plan', lab.runbook, '--no-color'], 60_000)
  expect(await shown.ended()).toBe(0)
  expect(shown.screen()).toMatch(/raft.enable.*true/)
  expect(shown.screen().trim().split('\n').length).toBeLessThanOrEqual(40)
})

test('a plan changes nothing, and names exactly what the migration after it does', async () => {
  const file = join(lab.stateDir, 'plan.json')
  const before = filesOf(lab)
  const planned = await lab.evha('plan', lab.runbook, '--out', file, '--json')
  expect(planned.stderr).toContain('nothing was changed')
  expect(planned.stderr).toContain(`evha migrate ${file} --state-dir ${lab.stateDir}`)
  expect(planned.code).toBe(0)
  const { plan, ok } = JSON.parse(planned.stdout) as { plan: Plan; ok: boolean }
  expect(ok).toBe(true)
  const dry = await lab.evha('migrate', lab.runbook, '--dry-run')
  expect(dry.code).toBe(0)
  expect(dry.stdout).toContain('Step by step, with the commands')
  expect(dry.stdout).toContain(`Plan: ${lab.chain}`)
  expect(filesOf(lab)).toEqual(before)

  const told = plan.states.map((state) => state.state)
  expect(told[0]).toBe('check')
  expect(told.at(-1)).toBe('finish')
  expect(plan.states.filter((state) => state.gate !== null).map((state) => state.gate)).toEqual([
    'cutover',
    'commit',
    'finish',
  ])
  expect(plan.diff['node-2']?.join('\n')).toContain('<peer id of node-3>')

  const gates = confirm(lab, 'cutover', 'commit', 'finish')
  const ended = await lab.evha('migrate', file, '--json', ...gates)
  const { run, outcome } = JSON.parse(ended.stdout) as { run: string; outcome: string }
  expect(outcome).toBe('migrated')
  const dryRun = purposes(
    `${lab.chain}-RUN`,
    plan.states.flatMap((state) => state.commands),
  )
  expect(dryRun.length).toBeGreaterThan(50)
  expect(dryRun).toEqual(purposesOfRun(lab, run))
})
