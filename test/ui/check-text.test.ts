import { expect, test } from 'vitest'
import { startFindings } from '../../src/evm/client-start.ts'
import { shown, warns } from '../../src/step-kit/finding.ts'
import { plain } from '../../src/ui/style.ts'
import { checkText } from '../../src/ui/text/check.ts'

test('findings are listed by host, the worst first, each with its reason and cure', () => {
  const report = {
    version: 1 as const,
    chain: 'lab-chain',
    ok: false,
    isCluster: false,
    facts: [['head', '48213'] as const, ['block time', '1000 ms'] as const],
    findings: [
      {
        id: 'no-ntp' as const,
        level: 'notes' as const,
        host: 'node-2',
        what: 'no ping',
        evidence: '',
        why: 'round trips are not measured',
        cure: 'none',
      },
      {
        id: 'disk-fills' as const,
        level: 'warns' as const,
        host: 'node-3',
        what: 'slow disk',
        evidence: 'dd: 3 MB/s',
        why: 'the window grows',
        cure: 'look at it',
      },
      {
        id: 'port-taken' as const,
        level: 'blocks' as const,
        host: 'node-2',
        what: 'port 5001 is taken',
        evidence: '/proc/net/tcp',
        why: 'Raft needs it',
        cure: 'ss -ltnp | grep 5001',
      },
    ],
  }
  expect(checkText(report, 80)).toBe(`  head        48213
  block time  1000 ms

node-2
  blocks  port 5001 is taken [port-taken]
          seen  /proc/net/tcp
          why   Raft needs it
          fix   ss -ltnp | grep 5001
  notes   no ping [no-ntp]
          why   round trips are not measured
          fix   none

node-3
  warns   slow disk [disk-fills]
          seen  dd: 3 MB/s
          why   the window grows
          fix   look at it

lab-chain cannot be migrated yet: 1 problem to fix; 1 warning
`)
})

test('the text says so when there are no findings', () => {
  expect(
    checkText({ version: 1, chain: 'lab-chain', ok: true, isCluster: false, facts: [], findings: [] }, 80),
  ).toBe('No blockers: lab-chain can be migrated\n')
})

test('a running cluster is reported as one: whether every node votes, and how many findings need somebody now', () => {
  const finding = {
    id: 'member-stopped',
    level: 'blocks',
    host: 'node-1',
    what: 'a',
    evidence: '',
    why: 'b',
    cure: 'c',
  } as const
  const report = {
    version: 1,
    chain: 'lab-chain',
    ok: false,
    isCluster: true,
    facts: [],
    findings: [finding],
  } as const
  expect(checkText({ ...report, cause: finding }, 80)).toContain(
    '\nlab-chain runs as a cluster, 1 problem to fix now\n  cause  node-1: a\n  first  c\n',
  )
  const warned = { ...finding, level: 'warns' } as const
  expect(checkText({ ...report, ok: true, findings: [warned] }, 80)).toContain(
    '\nlab-chain runs as a cluster, and every node votes; 1 warning\n',
  )
})

test('a finding of several hosts stands once, and no word of its cure is broken', () => {
  const findings = ['a', 'b', 'c'].map((host) =>
    warns('no-ntp', host, {
      what: 'no NTP',
      why: 'drift',
      cure: 'some words '.repeat(9).trim(),
      evidence: 'seen',
    }),
  )
  const text = checkText(
    {
      version: 1,
      chain: 'c',
      ok: true,
      isCluster: false,
      facts: [],
      findings: findings.map((one) => shown(one)),
    },
    80,
    plain,
    true,
  )
  expect(text.match(/^a, b, c$|no NTP|drift|.{81}/gm)).toEqual(['a, b, c', 'no NTP'])
})

test.each([
  ['only notes name', true],
  ['a warning names too', false],
])("a terminal shows once the restart for a client's missing flags, which %s", (_, goesBack) => {
  const start = { keepsHead: false, goesBack, hearsAtOnce: false }
  const findings = startFindings({ 'node-1': start }).map((one) => shown(one))
  const report = { version: 1 as const, chain: 'c', ok: true, isCluster: false, facts: [], findings }
  const text = checkText(report, Number.POSITIVE_INFINITY, undefined, true)
  expect(text.match(/^ +fix .*/gm)).toEqual([
    expect.stringMatching(/evha restart RUNBOOK .*sync-state-idle .*persistence-threshold=0/),
  ])
})
