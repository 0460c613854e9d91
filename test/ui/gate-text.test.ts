import { expect, test } from 'vitest'
import { askLines, gateLines } from '../../src/ui/text/gate.ts'
import { asksAt } from '../machine/view-in.ts'

const question = {
  gate: 'cutover' as const,
  chain: 'lab-chain',
  evidence: [
    ['head', '48213  0x9f3c…a1  by node-1'],
    ['downtime', 'predicted 5.1 s (p95 6.8 s), budget 30 s'],
    ['', 'stop 0.9 s (measured), sync 0.3 s (measured), last start to first block 3.4 s (measured)'],
  ] as const,
  asks: asksAt('cutover'),
}

test('a gate shows the question, the evidence, the irreversible part and the text to type', () => {
  expect([...gateLines(question, 80), ...askLines(question.asks, 80)].join('\n')).toBe(`
  Ready to cut over  lab-chain

  head      48213  0x9f3c…a1  by node-1
  downtime  predicted 5.1 s (p95 6.8 s), budget 30 s
            stop 0.9 s (measured), sync 0.3 s (measured), last start to first
            block 3.4 s (measured)

  if you approve  the chain stops; before the commit, any failure brings the old
                  sequencer back by itself

  Type the chain id to stop the sequencer and continue, or press Enter to decide
  later.`)
})

test.each(['cutover', 'commit', 'rollback', 'finish'] as const)(
  '%s fits the screen and says what to type',
  (gate) => {
    const asks = asksAt(gate)
    const lines = [...gateLines({ ...question, gate, asks }, 80), ...askLines(asks, 80)]
    expect(Math.max(...lines.map((line) => line.length))).toBeLessThanOrEqual(80)
    expect(lines.join(' ')).toContain('Type the chain id')
  },
)

test('evidence cannot move the cursor over the question', () => {
  const lines = gateLines({ ...question, evidence: [['head', '1\u001b[1A\u001b[2K']] }, 80)
  expect(lines.join('\n')).not.toContain('\u001b')
})
