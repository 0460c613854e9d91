import { expect, test } from 'vitest'
import { statusText } from '../../src/ui/text/status.ts'
import { status } from './examples.ts'

test('the state of a waiting run, and the command to type', () => {
  expect(statusText(status)).toBe(`The migration of lab-chain waits for your approval.
  run        lab-chain-20260131T120000-a1b2
  state      gate.cutover: ready to cut over; the chain runs on node-1 until you approve
  attempt    1
  active     no evha process is working on it
  directory  /var/evha/runs/lab-chain-20260131T120000-a1b2

continue with:
  evha resume lab-chain-20260131T120000-a1b2 --state-dir /var/evha
`)
})

test('the text fits the width, and the command to copy is never broken', () => {
  const lines = statusText(status, undefined, 60).split('\n')
  expect(lines.filter((line) => line.length > 60)).toEqual([
    '  evha resume lab-chain-20260131T120000-a1b2 --state-dir /var/evha',
  ])
  expect(lines).toContain('continue with:')
})

test('a run that was left after the commit says that the cluster continues', () => {
  const left = { ...status, state: 'verifyElection', phase: 'after', outcome: 'interrupted' } as const
  const told = 'needs no evha to continue; `evha resume` checks every node'
  expect(statusText(left)).toContain(told)
  for (const other of [
    { ...left, running: true },
    { ...left, state: 'commit.rest', phase: 'commit' as const },
  ])
    expect(statusText(other)).not.toContain(told)
})

test('a state whose sentence has its name is not named twice', () => {
  const says = 'aborted: the migration was cancelled, and everything that it had prepared is removed'
  const text = statusText({ ...status, state: 'aborted', says, phase: 'end', outcome: 'aborted' })
  expect(text).toContain(`  state      ${says}\n`)
})

test('a run in progress offers no resume', () => {
  const text = statusText({ ...status, running: true })
  expect(text).toContain('active     yes')
  expect(text).not.toContain('continue with')
})

test('a finished run offers no resume, only its report', () => {
  const next = 'evha report lab-chain-20260131T120000-a1b2 --state-dir /var/evha'
  const text = statusText({ ...status, outcome: 'migrated', state: 'done', phase: 'end', next })
  expect(text).toContain(`\nthe whole report:\n  ${next}\n`)
  expect(text).not.toContain('continue with')
})

test('a run that was left in its window says that the hosts return by themselves', () => {
  const left = { ...status, state: 'window.sync', phase: 'window', outcome: 'interrupted' } as const
  const told = 'the dead-man switch of the source starts it again as the single sequencer'
  expect(statusText(left)).toContain(told)
  for (const other of [
    { ...left, running: true },
    { ...left, state: 'window.arm' },
    { ...left, state: 'window.returned', phase: 'end' },
    status,
  ])
    expect(statusText(other)).not.toContain(told)
})
