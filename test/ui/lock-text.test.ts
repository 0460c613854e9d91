import { expect, test } from 'vitest'
import type { LockReport } from '../../src/run/hold/lock-of.ts'
import { lockNext } from '../../src/ui/text/lock.ts'

const held: LockReport = {
  chain: 'c',
  state: 'held',
  run: 'r',
  by: 'ann@laptop',
  since: null,
  epoch: 1,
  silentSeconds: 3,
  leaseSeconds: 15,
  says: null,
  unfinished: null,
  hosts: [],
  here: null,
}
const here = { pid: 7, user: 'ann', since: '', alive: false }
const resume = 'evha resume r'

test.each<[string, LockReport, string | null, string | null, string]>([
  ['a process elsewhere', held, 'a.yaml', null, 'evha lock release a.yaml'],
  ['the same without a runbook', held, null, null, 'evha lock release'],
  ['a process of this workstation that is gone', { ...held, here }, null, resume, 'evha resume r'],
  [
    'a run of this workstation that was given back',
    { ...held, state: 'released' },
    'a.yaml',
    resume,
    'evha resume r',
  ],
  ['a silent holder elsewhere', { ...held, state: 'silent' }, 'a.yaml', null, 'evha adopt a.yaml r'],
])('the next command after %s', (_name, report, runbook, resume, command) => {
  expect(lockNext(report, runbook, resume).join('')).toMatch(new RegExp(`: ${command}$`))
})
