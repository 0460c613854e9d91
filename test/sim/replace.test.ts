// A replacement is killed after its gate. A resume must not wait for members that were never started, and at the end
// every member must be able to lead.
import { expect, test } from 'vitest'
import { shrinks } from './later.ts'
import { type Simulated, simulate } from './simulate.ts'

const all = { seed: 1, nodes: 5, quiet: true } as const
/** Without a fault the rest takes some 30 s. */
const resumeMaxSeconds = 60

/** How long the last command took, in simulated time. */
function lastCommand({ story }: Simulated): number {
  const at = (words: string) => Number.parseFloat(story.findLast((line) => line.includes(words)) ?? '')
  return at('evha ends: replaced') - at(' $ evha ')
}

const struck = [
  ['switch.stop', 60],
  ['switch.wait', 8],
  ['switch.over', 9],
  ['cluster.see', 2],
  ['cluster.join', 20],
  ['cluster.join', 90],
  ['cluster.join', 200],
] as const

test.each(struck)('killed in %s at point %i: a resume goes on at once', async (state, nth) => {
  for (const goal of ['replace', shrinks] as const) {
    const ended = await simulate({ ...all, goal, faults: [{ kind: 'kill before it', state, nth }] })
    expect(ended.broken, ended.story.join('\n')).toEqual([])
    expect(lastCommand(ended), ended.story.join('\n')).toBeLessThan(resumeMaxSeconds)
  }
})
