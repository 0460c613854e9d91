import { expect, test } from 'vitest'
import { changesBetween } from '../../src/cli/commands/watch-check.ts'
import type { CheckReport, ShownFinding } from '../../src/run/api.ts'

const report = (...findings: ShownFinding[]): CheckReport => ({
  version: 1,
  chain: 'lab-chain',
  ok: !findings.some(({ level }) => level === 'blocks'),
  isCluster: true,
  facts: [],
  findings,
})
const finding = (level: ShownFinding['level'], what: string): ShownFinding => ({
  id: 'member-stopped',
  level,
  host: 'node-2',
  what,
  evidence: 'seen',
  why: 'why',
  cure: 'cure it',
})

test('a look prints new findings with their cures, and finished ones, and whether something blocks now', () => {
  const [away, behind] = [finding('blocks', 'it is away'), finding('warns', 'it is 40 blocks behind')]
  expect(changesBetween(report(), report(away, behind))).toEqual([
    'blocks  node-2: it is away; fix: cure it',
    'warns   node-2: it is 40 blocks behind; fix: cure it',
    '1 problem to fix now',
  ])
  expect(changesBetween(report(away, behind), report(behind))).toEqual([
    'gone    node-2: it is away',
    'no blockers any more',
  ])
})

test('a finding with only other figures is not new', () => {
  const behind = (blocks: number) => report(finding('warns', `it is ${blocks} blocks behind`))
  expect(changesBetween(behind(40), behind(55))).toEqual([])
})
