// The stand-in against the real node, or against its recording: docs/dev/stand-in.md. Then what only the stand-in can show.

import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { built } from '../cli/built.ts'
import type { Case } from '../conformance/case.ts'
import { groups } from '../conformance/cases/all.ts'
import { clusterCases } from '../conformance/cases/cluster.ts'
import { daMemberCases } from '../conformance/cases/da-members.ts'
import { replaceCases } from '../conformance/cases/replace.ts'
import { onGround } from '../conformance/ground.ts'
import { knownDifferences } from '../conformance/known-differences.ts'
import { compare, NotReachable, type Outcome, type Verdict } from '../conformance/observation.ts'
import { type Recorded, readRecorded, writeRecorded } from '../conformance/recorded.ts'
import { realNode, type Subject, standIn } from '../conformance/subject.ts'
import { countsOf, type Row, tableOf } from '../conformance/table.ts'

const real = realNode(process.env)
/** With EVHA_NODE_BIN, records the real node's behaviour as the reference for the stand-in. */
const recording = process.env['EVHA_CONFORMANCE_RECORD'] === '1'
const label = process.env['EVHA_NODE_LABEL'] ?? 'version not named'
const recorded = readRecorded()
const rows = new Map<string, Row>()
const seen: Record<string, Outcome> = {}

async function outcomeOf(subject: Subject, one: Case): Promise<Outcome> {
  const outcome = await onGround(subject, one.see).then(
    (observation): Outcome => ({ kind: 'seen', observation }),
    (thrown: unknown): Outcome => {
      const why = thrown instanceof Error ? thrown.message : String(thrown)
      return { kind: thrown instanceof NotReachable ? 'notReachable' : 'failed', why }
    },
  )
  // A real node is slow, so the test reports its progress.
  if (real !== undefined) process.stderr.write(`${subject.name}: ${one.name}: ${outcome.kind}\n`)
  return outcome
}

function ofRealNode(one: Case): Promise<Outcome> | Outcome {
  if (real !== undefined) return outcomeOf(real, one)
  return recorded.cases[one.name] ?? { kind: 'failed', why: 'this case was never recorded' }
}

async function judge(group: string, one: Case): Promise<Verdict> {
  const shown = await outcomeOf(standIn, one)
  const truth = await ofRealNode(one)
  seen[one.name] = truth
  const verdict = compare(shown, truth)
  rows.set(one.name, { group, name: one.name, verdict })
  return verdict
}

beforeAll(built)

afterAll(() => {
  const ordered = Object.values(groups)
    .flat()
    .flatMap(({ name }) => rows.get(name) ?? [])
  if (real !== undefined && recording) {
    // An earlier recording may have a result that chance hid this time.
    const whole = Object.entries(seen).filter(
      ([name, { kind }]) => kind === 'seen' || recorded.cases[name] === undefined,
    )
    const next: Recorded = {
      node: label,
      day: new Date().toISOString().slice(0, 10),
      cases: { ...recorded.cases, ...Object.fromEntries(whole) },
    }
    writeRecorded(next)
  }
  const against =
    real === undefined
      ? `the real node as recorded (${recorded.node}, ${recorded.day})`
      : `the real node (${label})`
  process.stdout.write(
    `\nThe stand-in held against ${against}\n\n${tableOf(ordered)}\n\n${countsOf(ordered)}\n`,
  )
})

/** Each of their cases starts a cluster to show what the other journeys ask of the stand-in all the time. */
const leftOutOfCi = [...clusterCases, ...replaceCases, ...daMemberCases]
const isWanted = (one: Case) =>
  process.env['EVHA_TEST_TIER'] !== 'all' || real !== undefined || !leftOutOfCi.includes(one)
const wanted = Object.entries(groups)
  .map(([group, cases]) => [group, cases.filter(isWanted)] as const)
  .filter(([, cases]) => cases.length > 0)

describe.each(wanted)('%s', (group, cases) => {
  for (const one of cases) {
    test.concurrent(one.name, async () => {
      const verdict = await judge(group, one)
      const known = knownDifferences[one.name]
      if (verdict.kind === 'failed') expect.fail(verdict.why)
      const found = verdict.kind === 'differs' ? verdict.differences : []
      if (known === undefined) expect(found).toEqual([])
      else expect(found.map(({ at }) => at)).toEqual(known.at)
    })
  }
})

describe('the stand-in alone', async () => {
  await import('../lab/standin/execution.cases.ts')
  await import('../lab/standin/advice.cases.ts')
  await import('../lab/standin/harms-lead.cases.ts')
  await import('../lab/standin/harms-config.cases.ts')
  await import('../lab/standin/timing.cases.ts')
})
