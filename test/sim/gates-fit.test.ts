// The gates of every procedure on five hosts, on a terminal of 80 x 24.
import { expect, test } from 'vitest'
import { folded, gatePages } from '../../src/ui/text/gate.ts'
import { later } from './later.ts'
import { followPrinted, type PrintedScene } from './printed.ts'

test.each<PrintedScene>([
  ...(['migrate', 'rollback', ...later] as const).map((verb) => ({ verb, lost: [] })),
  { verb: 'recover', lost: ['node-1', 'node-2', 'node-3'] },
  { verb: 'migrate', at: { state: 'smoke', nth: 1 }, lost: ['node-1'] },
])('$verb without $lost', async (scene) => {
  const { questions } = await followPrinted(scene)
  expect(questions).not.toEqual([])
  for (const question of questions.map(folded)) {
    // The prompt takes the last line.
    const inView = gatePages(question, 80, 24).flat().slice(-23)
    expect(inView.find(Boolean)).toBe(`  ${question.asks.title}  sim-chain`)
    expect(inView.filter(({ length }) => length > 80)).toEqual([])
    const { deadlineMs: _, ...waiting } = question
    const tall = { ...waiting, evidence: Array(8).fill(question.evidence).flat() }
    for (const page of gatePages(tall, 80, 24))
      expect(page.slice(-23)[0] || page[1]).toBe(inView.find(Boolean))
    const text = inView.join(' ').replace(/\s+/g, ' ')
    for (const [, value] of question.evidence) expect(text).toContain(value.replace(/\s+/g, ' '))
  }
})
