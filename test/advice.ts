import { expect } from 'vitest'
import { LogReader } from '../src/evnode/log/story.ts'

/** Holds `evha explain-log` to these words for the log of a fault. The test then does what they say. */
export function advises(words: string, log: string): void {
  const reader = new LogReader()
  for (const line of log.split('\n')) reader.add(line)
  expect(reader.story().next, log.slice(-2_000)).toContain(words)
}
