import { expect, test } from 'vitest'
import type { Producing, Report } from '../../src/run/api.ts'
import { pageMark, reportPage } from '../../src/ui/report/html-page.ts'
import { full, migrated, spoiled, waiting } from './examples.ts'
import { elementsOf } from './well-formed.ts'

test.each([
  ['a migrated chain', full],
  [
    'a run that waits',
    { ...full, report: waiting, finished: false, window: null, heights: [], approvals: [] },
  ],
  ['hostile words', spoiled],
])('the page of %s is valid HTML and requests nothing except itself', (_name, given) => {
  const page = reportPage(given)
  expect(page.startsWith(pageMark)).toBe(true)
  const elements = elementsOf(page)
  expect(elements.map((one) => one.name)).toEqual(expect.arrayContaining(['html', 'title', 'body', 'h1']))
  const names = new Set(elements.map((one) => one.name))
  for (const loads of ['script', 'link', 'img', 'iframe', 'object', 'embed', 'base', 'form', 'a'])
    expect(names).not.toContain(loads)
  const attributes = new Set(elements.flatMap((one) => one.attributes))
  const harmless =
    'lang charset name content http-equiv class style viewBox preserveAspectRatio role aria-label x y width height d'
  expect([...attributes].filter((one) => !harmless.split(' ').includes(one))).toEqual([])
  const style = /<style>([\s\S]*?)<\/style>/.exec(page)?.[1] ?? ''
  expect(style.length).toBeGreaterThan(1_000)
  expect(style).not.toMatch(/url\(|@import|<|\/\//)
  expect(page).toContain('default-src &#39;none&#39;'.replaceAll('&#39;', "'"))
})

test('hostile text is shown as text', () => {
  const page = reportPage(spoiled)
  expect(page).toContain(
    '&lt;/style&gt;&lt;script src=//evil&gt;&lt;/script&gt;&lt;img onerror=&quot;x&quot;',
  )
  expect(page).not.toContain('\u001b')
  expect(page).not.toContain('\u202e')
})

test("every node has its lane, and the gap is marked at the blocks' times", () => {
  const page = reportPage(full)
  expect(page).toContain('The chain was down for 5.1 s (marked).')
  const lanes = page.split('<div class="lane">').slice(1)
  expect(lanes).toHaveLength(3)
  const gaps = lanes.map((lane) =>
    /class="gap" x="([\d.]+)" y="0" width="([\d.]+)"/.exec(lane)?.slice(1).map(Number),
  )
  // The lane goes from 2 s before the last block to 5.3 s after it, so the gap begins at 2 of 7.3 and takes 5.12 of
  // them.
  for (const gap of gaps) {
    expect(gap?.[0]).toBeCloseTo((1_000 * 2) / 7.3, 0)
    expect(gap?.[1]).toBeCloseTo((1_000 * 5.12) / 7.3, 0)
  }
  const lines = lanes.map((lane) => /class="line" d="([^"]*)"/.exec(lane)?.[1])
  // No look at node-1 followed its last block, but it has the cluster's first one by that block's time. node-3 does not
  // vote.
  expect(lines[0]).toMatch(/^M0 [\d.]+H137V[\d.]+H274V[\d.]+H975\.3V[\d.]+$/)
  expect(lines[1]).toMatch(/^M[\d.]+ [\d.]+H1000V[\d.]+$/)
  expect(lines[2]).toBe('')
  expect(lanes[2]).toContain('not seen in this span')
})

const gapEndsMs = full.window?.firstBlockTimeMs ?? 0
const sevenNodes = Array.from({ length: 7 }, (_, i) => `node-${i + 1}`)

test.each([
  ['no height was seen', () => []],
  ['each was seen once, long after', (k: number) => [[gapEndsMs + 10_000 * k, 48_300] as const]],
  ['all were seen before the gap alone', () => [[gapEndsMs - 60_000, 48_160] as const]],
])('the chart of seven nodes has its gap in each lane where %s', (_name, seen) => {
  const heights = sevenNodes.map((node, k) => ({ node, points: seen(k + 1) }))
  const window = full.window && { ...full.window, voting: sevenNodes }
  const lanes = reportPage({ ...full, heights, window })
    .split('<div class="lane">')
    .slice(1)
  expect(lanes).toHaveLength(7)
  for (const lane of lanes) {
    const [, x, width] = /class="gap" x="([\d.]+)" y="0" width="([\d.]+)"/.exec(lane) ?? []
    expect(Number(width)).toBeGreaterThan(30)
    expect(Number(x) + Number(width)).toBeLessThanOrEqual(1_000)
    expect(lane).toMatch(/class="line" d="M[^"]*[HVL]/)
  }
})

const single = { ...migrated.producing, by: 'single', node: 'node-1', says: 'node-1 produces' } as Producing
const back = { producing: single, standstills: migrated.standstills }

test.each<[string, Partial<Report>, string]>([
  [
    'migrated',
    {},
    'The chain lab-chain went from one sequencer to a cluster of 5 nodes; it was down for 5.1 s.',
  ],
  [
    'migrated but for one node',
    { nodesVoting: 4 },
    'The chain lab-chain went from one sequencer to a cluster of 5 nodes, of which 4 vote; it was down for 5.1 s.',
  ],
  [
    'rolled back',
    { ...back, outcome: 'rolledBack' },
    'The chain lab-chain was rolled back and was down for 5.1 s: node-1 is the single sequencer again.',
  ],
  [
    'returned',
    { ...back, outcome: 'returned' },
    'The chain lab-chain was not migrated yet; it was down for 5.1 s, and node-1 is the single sequencer again.',
  ],
  [
    'aborted in time',
    { ...back, outcome: 'aborted', standstills: [] },
    'The chain lab-chain was not migrated: the run was aborted before the chain was stopped.',
  ],
  [
    'signed twice',
    { forks: [48_214] },
    'The chain lab-chain went from one sequencer to a cluster of 5 nodes; it was down for 5.1 s. Blocks were signed twice, at 48214: this must be investigated.',
  ],
  [
    'a drill',
    { procedure: 'drill', outcome: 'drilled' },
    'Every node of lab-chain was back after every round.',
  ],
  [
    'a new chain that was given up',
    { procedure: 'bootstrap', outcome: 'aborted', standstills: [] },
    'lab-chain was not started: the run was aborted, and the hosts are as they were.',
  ],
])('the page begins with the result: %s', (_name, changed, sentence) => {
  expect(reportPage({ ...full, report: { ...migrated, ...changed } })).toContain(`<h1>${sentence}</h1>`)
})

test('then come chain, date, run, operator and workstation, hosts and version', () => {
  const [head = ''] = reportPage(full).split('<dl class="tiles">')
  for (const [label, value] of [
    ['chain', 'lab-chain'],
    ['date', '2026-01-31 12:00:00 UTC to 2026-01-31 12:03:04 UTC'],
    ['run', 'lab-chain-20260131T120000-a1b2'],
    ['run by', 'ops@workstation'],
    ['hosts', 'node-1 (192.0.2.11), node-2 (192.0.2.12), node-3 (192.0.2.13)'],
    ['evha', '0.1.0'],
  ])
    expect(head).toContain(`<dt>${label}</dt><dd>${value}</dd>`)
  const resumed = [{ at: migrated.startedAt, who: 'x@y', evhaVersion: '0.2.0' }]
  expect(reportPage({ ...full, resumed })).toContain('<dt>evha</dt><dd>0.1.0, then 0.2.0</dd>')
})

test("a hook's call is shown with its end, or with the note that nobody saw it", () => {
  const at = '2026-01-31T12:01:00.000Z'
  const page = reportPage({
    ...full,
    hooks: [
      { hook: 'prepared', at, attempt: 1, exit: 0, durationMs: 40 },
      { hook: 'chainStopped', at, attempt: 1, exit: null, durationMs: null },
    ],
  })
  expect(page).toContain('<dt>prepared</dt><dd>2026-01-31 12:01:00 UTC: exit 0, 40 ms</dd>')
  expect(page).toContain('<dt>chainStopped</dt><dd>2026-01-31 12:01:00 UTC: its end was not seen</dd>')
})

test('an unfinished run shows its state, and the command to type', () => {
  const page = reportPage({ ...full, report: waiting, finished: false })
  expect(page).toContain(
    '<strong>This run is not finished.</strong> Its state is gate.cutover: ready to cut over',
  )
  expect(page).toContain(`<pre>${waiting.next}</pre>`)
  expect(reportPage(full)).not.toContain('not finished')
})

test('a page is readable on a phone, in the dark and in a dry run', () => {
  const page = reportPage(full)
  expect(page).toContain('name="viewport" content="width=device-width, initial-scale=1"')
  for (const rule of ['@media print', '@media (max-width: 40rem)', '(prefers-color-scheme: dark)'])
    expect(page).toContain(rule)
})

test('a failure has its fix under the label that the terminal uses', () => {
  const failure = {
    kind: 'blocked',
    message: 'no room',
    changedAnything: 'no',
    retryable: true,
    hint: 'make room',
  } as const
  expect(reportPage({ ...full, report: { ...waiting, failure } })).toContain('<dt>fix</dt><dd>make room</dd>')
})

test('every downtime is marked, and every tile has a label', () => {
  const at = (ms: number) => new Date((full.window?.lastBlockTimeMs ?? 0) + ms).toISOString()
  const one = migrated.standstills[0] ?? expect.fail()
  const standstills = [-90_000, 0, 90_000].map((ms) => ({
    ...one,
    lastBlockAt: at(ms),
    firstBlockAt: at(ms + 5_000),
  }))
  const page = reportPage({ ...full, report: { ...full.report, standstills, notes: ['a', 'b'] } })
  expect(page.split('<div class="lane">')[1]?.match(/class="gap" x="\d{1,3}[."]/g)).toHaveLength(3)
  expect(page).not.toContain('<dt></dt>')
})
