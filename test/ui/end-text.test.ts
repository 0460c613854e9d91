import { expect, test } from 'vitest'
import { endLines } from '../../src/ui/text/end.ts'

const failure = {
  kind: 'failed' as const,
  message: 'node-3: disk full',
  changedAnything: 'yes' as const,
  retryable: true,
  hint: 'make room',
}
const end = { outcome: 'waiting' as const, exitCode: 4 as const, failure: null, next: 'evha resume r' }
const next = 'evha resume r --state-dir /s'
const log = '/var/evha/r/evha.log'

test.each([
  [
    'waiting',
    { end: { ...end, next }, log, untouched: false, asks: false, gate: 'cutover' },
    [
      'waiting for your approval at the gate. At a terminal type this command; a script adds --confirm cutover=CHAIN_ID, and the same for each later gate:',
      `  ${next}`,
    ],
  ],
  [
    'waiting, where a person can be asked',
    { end: { ...end, next }, log, untouched: false, asks: true },
    ['waiting for your approval at the gate. To be asked again, type:', '  evha resume r --state-dir /s'],
  ],
  [
    'failed',
    {
      end: { ...end, outcome: 'failed' as const, exitCode: 1 as const, failure },
      log,
      untouched: false,
      asks: false,
    },
    [
      '',
      'node-3: disk full',
      '  changed: yes',
      '  next: make room',
      `log: ${log}`,
      'continue with:',
      '  evha resume r',
    ],
  ],
  [
    'asked for something impossible',
    {
      end: {
        ...end,
        outcome: 'failed' as const,
        exitCode: 3 as const,
        failure: { ...failure, kind: 'blocked' as const, changedAnything: 'no' as const, retryable: false },
      },
      log: null,
      untouched: false,
      asks: true,
    },
    ['', 'node-3: disk full', '  changed: nothing', '  next: make room'],
  ],
  [
    'returned',
    {
      end: { ...end, outcome: 'returned' as const, exitCode: 5 as const },
      log,
      untouched: false,
      asks: false,
    },
    ['the next attempt begins with:', '  evha resume r'],
  ],
  [
    'migrated',
    {
      end: { outcome: 'migrated' as const, exitCode: 0 as const, failure: null, next: 'evha report r' },
      log,
      untouched: false,
      asks: true,
    },
    ['the whole report:', '  evha report r'],
  ],
  [
    'looked at again',
    {
      end: { outcome: 'aborted' as const, exitCode: 0 as const, failure, next: 'evha report r' },
      log: null,
      untouched: true,
      asks: true,
    },
    ['this run is finished already', 'the whole report:', '  evha report r'],
  ],
])('the end of a run that is %s', (_name, facts, lines) => {
  expect(endLines(facts)).toEqual(lines)
})

test.each([
  ['make room; then `evha resume`', ['  next: make room']],
  [
    '`evha abort` ends this recovery; then `evha resume` continues the migration',
    ['  next: `evha resume` continues the migration'],
  ],
  ['make room, then `evha resume`', ['  next: make room']],
  ['type `evha resume` in a session that survives a closed terminal, such as tmux', []],
])('an aborted run keeps only the advice that still holds: %s', (hint, advice) => {
  const aborted = {
    outcome: 'aborted',
    exitCode: 5,
    failure: { ...failure, hint },
    next: 'evha report r',
  } as const
  expect(endLines({ end: aborted, log: null, untouched: false, asks: true }).slice(3)).toEqual([
    ...advice,
    'the whole report:',
    '  evha report r',
  ])
})

test('on a narrow terminal a sentence is broken between words, and a command never', () => {
  const lines = endLines({ end: { ...end, next }, log, untouched: false, asks: true }, undefined, 40)
  expect(lines).toEqual([
    'waiting for your approval at the gate.',
    'To be asked again, type:',
    '  evha resume r --state-dir /s',
  ])
})

test('a run that has changed nothing may begin again with a corrected runbook', () => {
  const stopped = { ...end, outcome: 'failed' as const, exitCode: 3 as const }
  const lines = endLines({ end: stopped, log: null, untouched: false, asks: true, isFresh: true })
  expect(lines.join('\n')).toMatch(
    /if you change the runbook, repeat your first command\. Otherwise continue with:\n {2}evha resume r$/,
  )
})
