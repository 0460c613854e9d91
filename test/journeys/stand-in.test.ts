// The stand-in against the records of the real node: docs/dev/stand-in.md. Then what only the stand-in can show.

import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { releaseIn } from '../../lab/standin/release.ts'
import { built } from '../cli/built.ts'
import type { Case } from '../conformance/case.ts'
import { groups } from '../conformance/cases/all.ts'
import { clusterCases } from '../conformance/cases/cluster.ts'
import { daMemberCases } from '../conformance/cases/da-members.ts'
import { guardCases } from '../conformance/cases/guard.ts'
import { harmCases } from '../conformance/cases/harms.ts'
import { replaceCases } from '../conformance/cases/replace.ts'
import { outcomeOf } from '../conformance/ground.ts'
import { knownDifferences } from '../conformance/known-differences.ts'
import { compare } from '../conformance/observation.ts'
import { isChanged, type Recorded, readRecords, recordFor } from '../conformance/recorded.ts'
import { standInAs } from '../conformance/subject.ts'
import { countsOf, type Row, tableOf } from '../conformance/table.ts'

const records = readRecords()
const usual = recordFor(records, releaseIn(process.env).name)

/** CI leaves out the slow cases that only a change of the stand-in can break. Each of these runs Raft. */
const isCi = process.env['EVHA_TEST_TIER'] === 'all'
const leftOutOfCi = [...clusterCases, ...replaceCases, ...daMemberCases, ...harmCases, ...guardCases]
/** Another release gets only the cases in which it differs from the usual one. */
const isWanted = (one: Case, record: Recorded) =>
  (!isCi || !leftOutOfCi.includes(one)) && (record === usual || isChanged(one.name, record, usual))

beforeAll(built)

for (const record of records) {
  const { release, node, day } = record
  const wanted = Object.entries(groups).flatMap(([group, cases]) =>
    cases.filter((one) => isWanted(one, record)).map((one) => ({ group, one })),
  )
  const rows = new Map<Case, Row>()
  afterAll(() => {
    const ordered = wanted.flatMap(({ one }) => rows.get(one) ?? [])
    process.stdout.write(
      `\nThe stand-in held against ${release} as recorded (${node}, ${day})\n\n${tableOf(ordered)}\n\n${countsOf(ordered)}\n`,
    )
  })
  for (const { group, one } of wanted)
    test.concurrent(`${release}: ${group}: ${one.name}`, async () => {
      const recorded = record.cases[one.name] ?? { kind: 'failed', why: 'this case was never recorded' }
      const verdict = compare(await outcomeOf(standInAs(release), one), recorded)
      rows.set(one, { group, name: one.name, verdict })
      const known = knownDifferences[one.name]
      if (verdict.kind === 'failed') expect.fail(verdict.why)
      const found = verdict.kind === 'differs' ? verdict.differences : []
      if (known === undefined) expect(found).toEqual([])
      else expect(found.map(({ at }) => at)).toEqual(known.at)
    })
}

describe('the stand-in alone', async () => {
  await import('../lab/standin/advice.cases.ts')
  await import('../lab/standin/harms-lead.cases.ts')
  await import('../lab/standin/harms-config.cases.ts')
  if (isCi) return
  await import('../lab/standin/execution.cases.ts')
  await import('../lab/standin/timing.cases.ts')
})
