// When a guard takes its leader for too slow. The clock is the test's.
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { withLibraries } from '../../../src/base/shell-files.ts'

/** Each phase is `[seconds, ms between blocks, what the member does]`. Returns the first second at which it is too slow, or null. */
function tooSlowAt(phases: readonly (readonly [number, number, 'leads' | 'follows'])[], settings = '') {
  const dir = mkdtempSync(join(tmpdir(), 'evha-pace-'))
  const program = withLibraries(`unit=u raftHost=h raftPort=1 volatile=$1
. guard-settings.sh
. guard-notes.sh
. guard-observe.sh
. guard-decide.sh
ask_height() { stored=$((made / 1000)) blockTime=9; }
phase() {
  for ((until = now + $1; now < until; now++)); do
    made=$((made + 1000000 / $2)) hold=$3
    observe_store
    [ "$hold" != none ] || ! is_too_slow || { echo "$now"; exit; }
  done
}
initial_facts
now=0 made=5000 rises=0 beganTime=0
${settings}
read_pace
begin_pace
${phases.map(([seconds, ms, does]) => `phase ${seconds} ${ms} ${does === 'leads' ? 'none' : 'all'}`).join('\n')}`)
  const env = { PATH: process.env['PATH'] }
  const { stdout, stderr } = spawnSync('bash', ['--norc', '-uc', program, 'bash', dir], {
    encoding: 'utf8',
    env,
  })
  rmSync(dir, { recursive: true })
  expect(stderr).toBe('')
  return stdout === '' ? null : Number(stdout)
}

const stalled = 1e9

test.each([1_700, 3_000, 7_000, 15_000])(
  'a leader with a block every %i ms is too slow after one to two minutes',
  (ms) => {
    const at = tooSlowAt([
      [100, 1_000, 'leads'],
      [300, ms, 'leads'],
    ])
    expect((at ?? 0) - 100).toSatisfy((seconds: number) => seconds >= 50 && seconds <= 100)
  },
)

test('a slow member that is elected knows the usual pace from its time as a follower', () => {
  const phases = [
    [100, 1_000, 'follows'],
    [200, stalled, 'follows'],
    [100, 4_000, 'leads'],
  ] as const
  expect(tooSlowAt(phases)).not.toBeNull()
})

test.each<[string, Parameters<typeof tooSlowAt>[0], string?]>([
  [
    'a little slower',
    [
      [100, 1_000, 'leads'],
      [600, 1_300, 'leads'],
    ],
  ],
  ['always slow', [[900, 3_000, 'leads']]],
  [
    'slow for half a minute',
    [
      [100, 1_000, 'leads'],
      [30, 5_000, 'leads'],
      [100, 1_000, 'leads'],
    ],
  ],
  [
    'down for minutes',
    [
      [100, 1_000, 'leads'],
      [300, stalled, 'leads'],
      [100, 1_000, 'leads'],
    ],
  ],
  [
    'fast while the member caught up',
    [
      [60, 20, 'follows'],
      [300, 1_000, 'leads'],
    ],
  ],
  [
    'lazy',
    [
      [100, 1_000, 'leads'],
      [900, 60_000, 'leads'],
    ],
    'setting[node.lazy_mode]=true',
  ],
  ['as slow as its block time', [[900, 12_000, 'leads']], 'setting[node.block_time]=12s'],
])('a chain that is %s keeps its leader', (_, phases, settings) => {
  expect(tooSlowAt(phases, settings)).toBeNull()
})

test('the lead does not circle when the next leader is as slow', () => {
  const shared = [
    [100, 1_000, 'follows'],
    [80, 4_000, 'follows'],
    [3_600, 4_000, 'leads'],
  ] as const
  expect(tooSlowAt(shared)).toBeNull()
  expect(tooSlowAt(shared, 'fault=disk')).not.toBeNull()
})
