import { readFileSync, writeFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { parts } from '../../../src/host/inspect.ts'
import { inspectStopped, parseStopRecord, stopAndRecordArgv } from '../../../src/host/systemd/stop-record.ts'
import { readUnit } from '../../../src/host/systemd/systemd.ts'
import { locally, nodeIn, scratch } from '../locally.ts'

/** A host whose unit stops, without a line in its journal. */
function host() {
  const dir = scratch()
  const shim = (name: string, text: string) =>
    writeFileSync(`${dir}/${name}`, `#!/bin/sh\n${text}\n`, { mode: 0o755 })
  shim('systemctl', '[ "$1" = stop ] || printf "ActiveState=inactive\\nResult=success\\nExecMainStatus=0\\n"')
  shim('journalctl', ':')
  shim('question', `echo asked >> ${dir}/asked\necho 'current height 42' >&2\nexit 1`)
  const spec = nodeIn(dir)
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
  return { dir, spec, run, asked: () => readFileSync(`${dir}/asked`, 'utf8') }
}

test('a stop is seen without any line in the journal', () => {
  const { spec, run } = host()
  run(stopAndRecordArgv(spec, 'abcd', 1, 'systemctl stop'))
  // As it arrives, without the last newline.
  const looked = run(inspectStopped(spec, 'abcd', 1, 'of-the-node').argv).replace(/\n$/, '')
  const [hostTime = '', shown = '', recorded = '', log] = parts(looked, 4)
  expect(Number(hostTime)).toBeGreaterThan(0)
  expect(readUnit(shown)).toMatchObject({ active: 'inactive', result: 'success' })
  expect(parseStopRecord(recorded)).toMatchObject({ storeSaid: '' })
  expect(log).toBe('')
})

test('the answer of the stopped store is kept with the times, and requested only once', () => {
  const { spec, run, asked } = host()
  const stop = () => run(stopAndRecordArgv(spec, 'abcd', 1, 'systemctl stop', ['question']))
  const record = () => parseStopRecord(parts(run(inspectStopped(spec, 'abcd', 1, '').argv), 4)[2] ?? '')
  stop()
  const first = record()
  expect(first).toMatchObject({ storeSaid: 'current height 42' })
  expect(first?.exitAtMs).toBeGreaterThanOrEqual(first?.stopAtMs ?? Number.POSITIVE_INFINITY)
  stop()
  expect(record()).toEqual(first)
  expect(asked()).toBe('asked\n')
})

test('the unit is not stopped if its dead-man has already acted', () => {
  const { spec } = host()
  const argv = stopAndRecordArgv(spec, 'abcd', 1, 'exit 68')
  expect(locally({ argv, says: '', mutates: true, timeoutMs: 1_000 }).code).toBe(68)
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
