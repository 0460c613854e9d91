import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { lockDir } from '../../../src/host/files/tree.ts'
import { parts } from '../../../src/host/inspect.ts'
import {
  inspectStopped,
  parseStopRecord,
  type Stop,
  stopAndRecordArgv,
} from '../../../src/host/systemd/stop-record.ts'
import { readUnit } from '../../../src/host/systemd/systemd.ts'
import { locally, nodeIn, scratch } from '../locally.ts'

/** The unit stops until somebody waits for it or kills it. A node that is not killed closes its store. */
const systemctl = (dir: string, store: string) => `case $1 in
  kill) date +%s%N > ${dir}/killed; echo signal > ${dir}/result ;;
  stop) [ -e ${dir}/result ] || { echo success > ${dir}/result; rm -f ${store}/LOCK; } ;;
  show)
    state=deactivating result=success
    [ ! -e ${dir}/result ] || { state=inactive; read -r result < ${dir}/result; }
    printf 'ActiveState=%s\\nResult=%s\\nInvocationID=one\\n' $state $result | grep -E "^($(echo "\${3#*=}" | tr , '|'))=" ;;
esac`

/** A host whose node logs these lines. */
function host(...logged: string[]) {
  const dir = scratch()
  const spec = nodeIn(dir)
  const store = lockDir(spec)
  const shim = (name: string, text: string) =>
    writeFileSync(`${dir}/${name}`, `#!/bin/sh\n${text}\n`, { mode: 0o755 })
  mkdirSync(store, { recursive: true })
  writeFileSync(`${store}/LOCK`, '1\n')
  shim('systemctl', systemctl(dir, store))
  shim('journalctl', logged.map((line) => `echo '${line}'`).join('\n'))
  shim(
    'question',
    `echo asked $(cat ${store}/*.mem 2>/dev/null) >> ${dir}/asked\necho 'current height 42' >&2\nexit 1`,
  )
  const run = (argv: readonly string[]) => {
    const ended = locally({
      argv: ['env', `PATH=${dir}:${process.env['PATH']}`, ...argv],
      says: '',
      mutates: true,
      timeoutMs: 1_000,
    })
    expect(ended.code, ended.stderr).toBe(0)
    return ended.stdout
  }
  const how: Stop = { asks: ':', marks: `${dir}/marks`, question: ['question'], asksAlways: false }
  return {
    spec,
    store,
    run,
    how,
    stop: (more: Partial<Stop> = {}) => run(stopAndRecordArgv(spec, 'abcd', 1, { ...how, ...more })),
    leaveMarks: () => writeFileSync(how.marks, `${btoa('the marks')}\n${btoa('later ones')}\n`),
    record: () => parseStopRecord(parts(run(inspectStopped(spec, 'abcd', 1, '').argv), 4)[2] ?? ''),
    wasKilled: () => readFileSync(`${dir}/result`, 'utf8') === 'signal\n',
    dir,
    shim,
    asked: () => readFileSync(`${dir}/asked`, 'utf8'),
  }
}

test('a node that only waits for DA is killed, and its store is opened with the marks', () => {
  const { store, stop, leaveMarks, record, wasKilled, asked } = host('produced block', 'reaper stopped')
  writeFileSync(`${store}/00002.mem`, '')
  leaveMarks()
  stop()
  expect(wasKilled()).toBe(true)
  expect(asked()).toBe('asked the marks\n')
  expect(record()).toMatchObject({ storeSaid: 'current height 42' })
  expect(existsSync(`${store}/00002.mem`)).toBe(false)
})

test('the kill waits 50 ms after the node is seen idle, even when it has been watched for longer than its limit', () => {
  const { dir, shim, stop, leaveMarks } = host()
  // This clock passes 5 ms at each reading, so the speed of the machine does not count.
  writeFileSync(`${dir}/ms`, '1000000\n')
  const passes = (ms: number) => `read -r ms < ${dir}/ms; echo $((ms + ${ms})) > ${dir}/ms`
  shim('date', `${passes(5)}; echo \${ms}000000`)
  shim(
    'journalctl',
    `[ -e ${dir}/idle ] || { ${passes(2_000)}; cp ${dir}/ms ${dir}/idle; }; echo 'reaper stopped'`,
  )
  leaveMarks()
  stop()
  const numberIn = (file: string) => Number(readFileSync(`${dir}/${file}`, 'utf8'))
  const marginMs = numberIn('killed') / 1e6 - numberIn('idle')
  expect(marginMs).toBeGreaterThanOrEqual(50)
  expect(marginMs).toBeLessThan(70)
})

test('a node that closes its store is not killed, and keeps its own marks', () => {
  const { store, stop, leaveMarks, record, wasKilled } = host('reaper stopped', 'submitter stopped')
  leaveMarks()
  stop()
  expect(wasKilled()).toBe(false)
  expect(existsSync(`${store}/00000.mem`)).toBe(false)
  expect(record()).toMatchObject({ storeSaid: '' })
})

test('a node without marks is not killed, because it would lose finality', () => {
  const { stop, wasKilled } = host('reaper stopped')
  stop()
  expect(wasKilled()).toBe(false)
})

test('a node without a log is killed too, and its store names the last block', () => {
  const { stop, leaveMarks, record, wasKilled } = host()
  leaveMarks()
  stop()
  expect(wasKilled()).toBe(true)
  expect(record()).toMatchObject({ storeSaid: 'current height 42' })
})

test('a stop is seen without any line in the journal', () => {
  const { spec, run, stop } = host()
  stop()
  // As it arrives, without the last newline.
  const looked = run(inspectStopped(spec, 'abcd', 1, 'of-the-node').argv).replace(/\n$/, '')
  const [hostTime = '', shown = '', recorded = '', log] = parts(looked, 4)
  expect(Number(hostTime)).toBeGreaterThan(0)
  expect(readUnit(shown)).toMatchObject({ active: 'inactive', result: 'success' })
  expect(parseStopRecord(recorded)).toMatchObject({ storeSaid: '' })
  expect(log).toBe('')
})

test('the answer of the stopped store is kept with the times, and requested only once', () => {
  const { stop, record, asked } = host()
  stop({ asksAlways: true })
  const first = record()
  expect(first).toMatchObject({ storeSaid: 'current height 42' })
  expect(first?.exitAtMs).toBeGreaterThanOrEqual(first?.stopAtMs ?? Number.POSITIVE_INFINITY)
  stop({ asksAlways: true })
  expect(record()).toEqual(first)
  expect(asked()).toBe('asked\n')
})

test('the unit is not stopped if its dead-man has already acted', () => {
  const { spec, store, how, leaveMarks } = host()
  leaveMarks()
  const argv = stopAndRecordArgv(spec, 'abcd', 1, { ...how, asks: 'exit 68' })
  expect(locally({ argv, says: '', mutates: true, timeoutMs: 1_000 }).code).toBe(68)
  expect(existsSync(`${store}/00000.mem`)).toBe(false)
  expect(parseStopRecord(locally(inspectStopped(spec, 'abcd', 1, '')).stdout)).toBeNull()
})

test('a record with only two times is valid, because the previous evha wrote such ones', () => {
  expect(parseStopRecord('1700000000123456789 1700000001123456789\n')).toEqual({
    stopAtMs: 1_700_000_000_123,
    exitAtMs: 1_700_000_001_123,
    storeSaid: '',
  })
  expect(parseStopRecord('')).toBeNull()
})
