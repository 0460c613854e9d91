import { cpSync, existsSync, mkdirSync, readFileSync, utimesSync, writeFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { hourMs } from '../../src/base/time-words.ts'
import { markPutAway } from '../../src/journal/put-away.ts'
import { readJournal } from '../../src/journal/read-journal.ts'
import { runFiles } from '../../src/journal/runs.ts'
import { putAwayRun } from '../../src/run/hold/put-away.ts'
import { refuseSuperseded } from '../../src/run/hold/suspend.ts'
import { migration } from '../../src/run/procedures/migrate.ts'
import { explainRun } from '../../src/run/report/explain.ts'
import { reportOf, statusOf } from '../../src/run/report/report.ts'
import type { OpenRun } from '../../src/run/state/open-run.ts'
import { beginRun, closeRun, reopenRun } from '../../src/run/state/open-run.ts'
import { realWorld } from '../../src/run/world.ts'
import type { Host } from '../../src/step-kit/step.ts'
import { localHosts } from '../journal/local-host.ts'
import { storedRun } from './recorded-run.ts'

/** A run of the released evha that waits at the cutover gate. Its hosts are directories of this machine. */
function waitingRun() {
  const { stateDir, stored } = storedRun('0.1.0-machine-4', 'waiting')
  const { run, chain } = stored.header
  const locals = localHosts(stored.runbook.nodes.length)
  const hosts = stored.runbook.nodes.map((spec, i) => {
    const { remote, evha } = locals[i] as (typeof locals)[number]
    return { spec: { ...spec, paths: { ...spec.paths, evha } }, remote }
  }) satisfies Host[]
  const putAway = (named: string) =>
    putAwayRun(run, {
      stateDir,
      world: { ...realWorld, openHosts: () => Promise.resolve(hosts) },
      named: () => Promise.resolve(named),
    })
  const begin = () => beginRun(migration, stored.runbook, stateDir, ['migrate'])
  return { stateDir, stored, run, chain, locals, hosts, putAway, begin }
}

test('an unfinished run whose hosts know nothing of it is put away, and a new one may begin', async () => {
  const { stateDir, stored, run, chain, locals, putAway, begin } = waitingRun()
  expect(begin).toThrow(expect.objectContaining({ hint: expect.stringContaining(`evha put-away ${run}`) }))
  const [first] = locals
  if (first !== undefined) first.down = true
  const journal = readFileSync(stored.files.journal, 'utf8')
  const put = await putAway(chain)
  expect(put.hosts.map(({ holds }) => holds)).toEqual([null, ...locals.slice(1).map(() => [])])
  expect(readFileSync(stored.files.journal, 'utf8')).toBe(journal)
  const mark = { at: put.at, by: put.by }
  for (const told of [statusOf(stateDir, run), reportOf(stateDir, run), explainRun(stateDir, run)])
    expect(told).toMatchObject({ putAway: mark })
  // A second call gives the same answer.
  expect(await putAway(chain)).toMatchObject({ ...mark, hosts: [] })
  expect(() => reopenRun(stateDir, undefined)).toThrow(/was put away at/)
  closeRun(begin())
})

test.each([
  ['claim', (run: string) => `${run} ann@laptop now\n`, 'its claim', 'evha abort'],
  ['lease/holder', (run: string) => `3 h ${run} ann@laptop now\n`, 'its lease', 'evha abort'],
  [`decision`, (run: string) => `committed ${run} 1 3\n`, 'its decision: committed', 'evha rollback'],
])('a host that answers and has the %s of the run prevents a put-away', async (file, text, what, cure) => {
  const { stateDir, run, chain, locals, putAway } = waitingRun()
  const { evha } = locals[1] as (typeof locals)[number]
  mkdirSync(`${evha}/lease`, { recursive: true })
  writeFileSync(`${evha}/${file}`, text(run))
  await expect(putAway(chain)).rejects.toMatchObject({
    kind: 'blocked',
    message: expect.stringContaining(`node-2 holds ${what}`),
    hint: expect.stringContaining(`${cure} ${run}`),
  })
  expect(statusOf(stateDir, run).putAway).toBeUndefined()
  // Another run's file does not count.
  writeFileSync(`${evha}/${file}`, text('another-run'))
  await expect(putAway(chain)).resolves.toMatchObject({ run })
})

test('the wrong chain puts nothing away, and a finished run needs no such command', async () => {
  const { stateDir, run, putAway } = waitingRun()
  await expect(putAway('another')).rejects.toMatchObject({ kind: 'usage' })
  expect(statusOf(stateDir, run).putAway).toBeUndefined()
  const done = storedRun('0.1.0-machine-4', 'done')
  const asked = putAwayRun(done.stored.header.run, {
    stateDir: done.stateDir,
    named: () => Promise.resolve(''),
  })
  await expect(asked).rejects.toThrow(/is finished/)
})

test('a run with a damaged journal blocks no more than any other', async () => {
  const { stored, chain, putAway, begin } = waitingRun()
  const { journal, dir } = stored.files
  writeFileSync(journal, readFileSync(journal, 'utf8').replace('"check"', '"chekc"'))
  expect(() => readJournal(dir)).toThrow()
  expect(begin).toThrow(expect.objectContaining({ hint: expect.stringContaining('evha put-away') }))
  await putAway(chain)
  closeRun(begin())
  expect(existsSync(journal)).toBe(true)
})

test.each([
  ['waiting', 'abort'],
  ['migrated', 'rollback'],
])(
  'beside a run that is %s a new one is refused, with `evha %s` as the way to end it',
  (outcome, command) => {
    const { stateDir, stored } = storedRun('0.1.0-machine-4', outcome)
    expect(() => beginRun(migration, stored.runbook, stateDir, ['migrate'])).toThrow(
      expect.objectContaining({ hint: expect.stringMatching(new RegExp(`\`evha ${command} .*\` ends it`)) }),
    )
  },
)

test('a suspended run opens without its name, but not behind a later migration', () => {
  const { stateDir, stored, run } = waitingRun()
  const later = runFiles(stateDir, run.replace(/-\d{4}(?=\d{4}T)/, '-2999'))
  markPutAway(stored.files, { at: 'now', by: 'ops' }, 'abort')
  closeRun(reopenRun(stateDir, undefined))
  cpSync(stored.files.dir, later.dir, { recursive: true, filter: (path) => !path.endsWith('/put-away') })
  expect(() => reopenRun(stateDir, run)).toThrow(`the run ${later.run} of this chain is not finished`)
})

test('a run that was put away stays ended after one that a host has written later, whatever its id and its epoch', async () => {
  const { stateDir, stored, run, locals, hosts, putAway } = waitingRun()
  await putAway(stored.header.chain)
  const other = storedRun('0.1.0-machine-4', 'migrated').stored
  const dir = `${locals[0]?.evha}/runs/${other.header.run}`
  cpSync(other.files.dir, dir, { recursive: true })
  const files = { ...stored.files, run: run.replace(/-\d{4}(?=\d{4}T)/, '-9999') }
  const journal = { header: stored.header, records: [] }
  const open = { files, journal, runbook: stored.runbook, stateDir } as unknown as OpenRun
  const anHourLater = () => refuseSuperseded(open, hosts, Date.parse(stored.header.at) + hourMs)
  const written = (agoMs: number) => utimesSync(`${dir}/journal.jsonl`, 0, new Date(Date.now() - agoMs))
  written(2 * hourMs)
  await anHourLater()
  written(0)
  await expect(anHourLater()).rejects.toThrow('has taken the chain over')
})
