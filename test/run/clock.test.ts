// A simulated run has its own time, which works only if no code that drives a run reads the real clock.

import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { describing } from '../rooms.ts'

const src = join(import.meta.dirname, '..', '..', 'src')
const rooms = ['machine', ...describing, 'run']
/** The clock itself, and the limit for a real process of the operator's. */
const mayLook = ['run/clock.ts', 'run/hooks/hook-process.ts']

test('code that drives a run takes the time from its clock: Clock of src/run/clock.ts, now and sleep of the step context', () => {
  const looks = rooms
    .flatMap((room) =>
      readdirSync(join(src, room), { recursive: true, encoding: 'utf8' }).map((file) => `${room}/${file}`),
    )
    .filter((file) => file.endsWith('.ts') && !mayLook.includes(file))
    .flatMap((file) =>
      readFileSync(join(src, file), 'utf8')
        .split('\n')
        .filter((line) =>
          /\bDate\.now\b|\bnew Date\(\)|\bset(Timeout|Interval)\(|timers\/promises|performance\.now/.test(
            line,
          ),
        )
        .map((line) => `${file}: ${line.trim()}`),
    )
  expect(looks).toEqual([])
})
