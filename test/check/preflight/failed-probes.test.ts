// A program that a probe needs fails. evha must say so, and conclude nothing about clock, disk or key.
import { mkdirSync, writeFileSync } from 'node:fs'
import { userInfo } from 'node:os'
import { expect, test } from 'vitest'
import type { Command } from '../../../src/base/command.ts'
import { inspectUpkeep, readUpkeep } from '../../../src/check/inspect/settings.ts'
import { dataRoom } from '../../../src/check/preflight/data-findings.ts'
import { hostFindings } from '../../../src/check/preflight/findings.ts'
import { findNeeds } from '../../../src/check/preflight/need-findings.ts'
import { keyFindings, roomFindings } from '../../../src/check/preflight/resource-findings.ts'
import { readSurvey, surveyHost } from '../../../src/check/preflight/survey.ts'
import { takeSnapshot } from '../../../src/host/listing/snapshot.ts'
import { readResources, surveyResources } from '../../../src/host/resources.ts'
import type { runbookFromText } from '../../../src/runbook/load.ts'
import { inspectReturn, whyStaysAway } from '../../../src/steps/drill/strike.ts'
import { locally, nodeIn, scratch } from '../../host/locally.ts'

/** A host with a store and a passphrase, on which these programs fail. */
function hostWithBroken(...programs: string[]) {
  const dir = scratch()
  for (const one of ['bin', 'home/data/testapp']) mkdirSync(`${dir}/${one}`, { recursive: true })
  for (const one of ['passphrase', 'home/data/testapp/MANIFEST'])
    writeFileSync(`${dir}/${one}`, 'x', { mode: 0o600 })
  writeFileSync(`${dir}/bin/systemctl`, '#!/bin/sh\necho systemd 252\n', { mode: 0o755 })
  for (const name of programs)
    writeFileSync(
      `${dir}/bin/${name}`,
      `#!/bin/sh\necho '${name}: out of order' >&2\nexit ${name === 'cmp' ? 2 : 1}\n`,
      {
        mode: 0o755,
      },
    )
  const run = (command: Command) =>
    locally({ ...command, argv: ['env', `PATH=${dir}/bin:${process.env['PATH']}`, ...command.argv] })
  return { spec: { ...nodeIn(dir), passphraseFile: `${dir}/passphrase` }, run }
}

const said = (findings: readonly { readonly what: string }[]) =>
  findings.map(({ what }) => what).filter((what) => !/ is missing$|lacks options/.test(what))

test('a clock that cannot be read is not off', () => {
  const { spec, run } = hostWithBroken('date', 'bash')
  const survey = readSurvey(run(surveyHost(spec)).stdout)
  expect(said(hostFindings(spec, survey, survey.clockMs - Date.now()))).toEqual([
    'evha could not measure its clock: date: out of order',
  ])
  expect(readUpkeep(run(inspectUpkeep(spec)).stdout)).toMatchObject({
    clockMs: Number.NaN,
    unmeasured: [{ what: 'its clock' }],
  })
})

test('a disk that cannot be measured is not full', () => {
  const { spec, run } = hostWithBroken('df')
  const survey = readSurvey(run(surveyHost(spec)).stdout)
  const runbook = { source: spec } as ReturnType<typeof runbookFromText>
  expect(said([...hostFindings(spec, survey, 0), ...dataRoom(spec, survey, survey, runbook, false)])).toEqual(
    ['evha could not measure the free space for its data: df: out of order'],
  )
  const room = said(roomFindings(spec, readResources(run(surveyResources(spec, '')).stdout)))
  expect(room).toHaveLength(4)
  for (const what of room) expect(what).toMatch(/^evha could not measure the free space at /)
})

test('a store that cannot be measured is not empty', () => {
  const { spec, run } = hostWithBroken('du')
  expect(said(hostFindings(spec, readSurvey(run(surveyHost(spec)).stdout), 0))).toContain(
    'evha could not measure the size of its data: du: out of order',
  )
})

test('a key is not unreadable because runuser fails', () => {
  const { spec, run } = hostWithBroken('runuser')
  const { username } = userInfo()
  const resources = readResources(run(surveyResources(spec, username)).stdout)
  expect(said(keyFindings(spec, resources, username, false))).toEqual([
    "evha could not measure whether the node's user can read its key: runuser: out of order",
  ])
})

test('a snapshot that cannot be copied does not blame the node', () => {
  const { spec, run } = hostWithBroken('cp')
  expect(run(takeSnapshot(spec))).toMatchObject({ code: 1, stderr: 'cp: out of order\n' })
})

test('a snapshot that cannot be compared does not blame the node', () => {
  const { spec, run } = hostWithBroken('cmp')
  expect(run(takeSnapshot(spec))).toMatchObject({ code: 1, stderr: 'cmp: out of order\n' })
})

test.each([
  ['unit', 'systemctl'],
  ['group', 'getent'],
] as const)('a %s is not missing because %s fails', (kind, program) => {
  expect(hostWithBroken(program).run(findNeeds([{ kind, name: 'da', written: '' }]))).toEqual({
    code: 1,
    stdout: '',
    stderr: `evha could not measure whether da exists: ${program}: out of order\n`,
  })
})

test('a network does not lack routing rules because ip fails', () => {
  const { spec, run } = hostWithBroken('ip')
  const { code, stdout } = run(inspectReturn(spec))
  expect([code, whyStaysAway(spec, 'kill', stdout)]).toEqual([0, null])
  expect(whyStaysAway(spec, 'cut', stdout)?.[0]).toBe(
    'evha could not read its routing rules: ip rule show fails: ip: out of order',
  )
})

test('a key and a store are not absent because they cannot be read', () => {
  const { spec, run } = hostWithBroken('sha256sum', 'find')
  mkdirSync(`${spec.home}/config`)
  writeFileSync(`${spec.home}/config/signer.json`, '{}')
  expect(said(hostFindings(spec, readSurvey(run(surveyHost(spec)).stdout), 0))).toEqual(
    expect.arrayContaining([
      `evha could not measure the digest of ${spec.home}/config/signer.json: sha256sum: out of order`,
      'evha could not measure whether it has data: find: out of order',
    ]),
  )
})
