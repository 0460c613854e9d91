// @module-tag safety
// A real process of evha sleeps inside the window. test/sim/days/workstation.test.ts has the other ways to lose it.

import { spawn } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import type { Report, RunEnd } from '../../src/run/api.ts'
import { signedHeaders } from '../lab/witness.ts'
import { outputOf } from '../output-of.ts'
import { nextBlockOf, setWindow, shownOf } from './chain.ts'
import { type Lab, withLab } from './lab.ts'

/** Shorter than the default of 10 s, to keep the tests short. */
const deadManSeconds = 4
/**
 * From the deadline to the next block: the dead-man acts, the node starts, a block time passes. This is far more than a
 * quiet machine needs.
 */
const thenMs = 30_000

/** A drive in its own process. Its commit gate stays open until a file appears, and is then approved. */
function openGate(lab: Lab, answer: string) {
  const child = spawn(
    process.execPath,
    [
      '--import',
      'tsx',
      join(import.meta.dirname, 'open-gate.ts'),
      lab.runbook,
      lab.stateDir,
      lab.chain,
      answer,
    ],
    { stdio: ['ignore', 'pipe', 'pipe'] },
  )
  const lines: string[] = []
  child.stdout.setEncoding('utf8').on('data', (text: string) => lines.push(...text.split('\n')))
  return { kill: (signal: NodeJS.Signals) => child.kill(signal), ended: outputOf(child), lines }
}

test(
  'asleep at the commit gate until the old sequencer produces again, then awake with an approval: nothing is stopped, nothing commits',
  { tags: 'shard-4' },
  () =>
    withLab(3, async (lab) => {
      setWindow(lab, { deadManSeconds })
      const answer = join(lab.stateDir, 'answer')
      const { kill, ended, lines } = openGate(lab, answer)
      await expect.poll(() => lines, { timeout: 120_000 }).toContain('asked commit')
      kill('SIGSTOP')
      expect(await nextBlockOf(lab, 'node-1', deadManSeconds * 1_000 + thenMs)).not.toBeNull()
      const invocation = await shownOf(lab, 'node-1', 'InvocationID')
      writeFileSync(answer, '')
      kill('SIGCONT')
      const { stdout, stderr } = await ended
      const end = JSON.parse(stdout.trim().split('\n').at(-1) ?? '') as RunEnd
      expect(end, stderr).toMatchObject({ outcome: 'returned', exitCode: 5 })
      // Either the heartbeat or the round before the decision finds it out first.
      const why = /gone back by itself|started again since the stop|guard|permit|dead-man switch has stopped/
      expect(end.failure?.message).toMatch(why)
      // The process that the dead-man started still makes blocks.
      expect(await shownOf(lab, 'node-1', 'InvocationID')).toBe(invocation)
      expect(await nextBlockOf(lab, 'node-1', thenMs)).not.toBeNull()
      expect(new Set(signedHeaders(lab.root).map(({ host }) => host))).toEqual(new Set(['node-1']))
      const report = JSON.parse((await lab.evha('report', '--json')).stdout) as Report
      expect(report).toMatchObject({ outcome: 'returned', firstClusterHeight: null })
      expect(report.failure?.message).toMatch(why)
      expect(lab.signedTwice()).toEqual([])
    }),
)
