import { expect, test } from 'vitest'
import { lastWordsIn } from '../../src/evnode/log/last-words.ts'

const inJournal = (...lines: string[]) =>
  lines.map((line) => `1799389220.602000 node-1 testapp[7]: ${line}`).join('\n')

test("the node's error stays in view behind the usage that follows it", () => {
  const log = inJournal(
    '{"level":"error","error":"refused by http://da.example/?key=0123456789abcdef0123","message":"DA layer submission failed"}',
    'Error: shutdown timeout exceeded',
    'Usage:',
    '  testapp start [flags]',
    'Flags:',
    ...Array.from({ length: 90 }, (_, k) => `      --flag-${k} string   what it does`),
    'shutdown timeout exceeded',
  )
  const said = lastWordsIn(log)
  expect(said).toMatch(
    /^its last lines: "DA layer submission failed: .*", "Error: shutdown timeout exceeded", "shutdown/,
  )
  expect(said).not.toContain('0123456789abcdef')
  expect(lastWordsIn('')).toBe('it logged nothing')
})
