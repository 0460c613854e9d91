import { spawn, spawnSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { gzipSync } from 'node:zlib'
import { beforeAll, expect, test } from 'vitest'
import type { LogStory } from '../../src/evnode/log/story.ts'
import { recipe } from '../documented.ts'
import { outputOf } from '../output-of.ts'
import { peakMbIn, tellsPeak } from '../peak-memory.ts'
import { built as build } from './built.ts'

const fixtures = join(import.meta.dirname, '..', 'fixtures', 'evnode', 'logs')
const built = join(import.meta.dirname, '..', '..', 'dist', 'cli', 'main.js')

beforeAll(build, 60_000)

const evha = (args: readonly string[], input: string | Buffer = '') =>
  spawnSync(process.execPath, [built, ...args], { input, encoding: 'utf8', timeout: 30_000 })

test('explains a log in plain words, and says what to do', () => {
  const told = evha(['explain-log', join(fixtures, 'raft-late-joiner-crash-loop.log')])
  expect(told.status).toBe(0)
  expect(told.stdout).toContain('the Raft directory was not bootstrapped before a leader existed')
  expect(told.stdout.trimEnd().split('\n').at(-1)).toMatch(/^next: `evha repair RUNBOOK NODE`/)
  expect(told.stderr).toBe('')
})

test('reads stdin, and has the same content for a program', () => {
  const line = '{"level":"info","height":7,"message":"produced block"}\n'
  const told = evha([...recipe('evha explain-log -'), '--json'], line)
  expect(JSON.parse(told.stdout)).toMatchObject({ lines: 1, produced: { from: 7, to: 7, count: 1 } })
})

const nextFor = (log: string) => evha(['explain-log', '-'], log).stdout.trimEnd().split('\n').at(-1)
const cleanStop = readFileSync(join(fixtures, 'single-start-to-clean-stop.jsonl'), 'utf8')

test.each([
  ['docker logs --timestamps', '2026-12-26T03:00:00.123456789Z '],
  ['docker compose logs', 'sequencer-1  | '],
])('reads what %s prints', (_, prefix) => {
  expect(nextFor(cleanStop.replaceAll(/^(?=.)/gm, prefix))).toContain('the node was stopped cleanly')
})

test('a log of refused blocks from the future names the clock', () => {
  const refused =
    '3:04AM ERR failed to validate block error="invalid header: timestamp too far in future (header: 03:07, max allowed: 03:05)" component=syncer'
  expect(nextFor(`${refused}\n`.repeat(56))).toContain('set the wrong clock right')
})

test('a log that ends with halted block production does not say that the node works', () => {
  const [block = ''] = cleanStop.match(/^.*produced block.*$/m) ?? []
  const halt =
    '3:04AM ERR CRITICAL: Permanent block validation error - halting block production component=executor'
  expect(nextFor(`${block}\n${halt}`)).toMatch(/^next: the node has halted block production: set the clock/)
  expect(nextFor(`${halt}\n${block}`)).toMatch(/^next: it works at the end/)
})

test.each([
  ['a file that is not there', 'nope.log', 'there is no such file'],
  ['a directory', fixtures, 'it is a directory'],
])('%s is a usage error', (_name, path, why) => {
  const told = evha(['explain-log', path])
  expect(told.status).toBe(2)
  expect(told.stderr).toContain(why)
  expect(told.stderr).toContain('changed: nothing')
})

test('a compressed log is a usage error that names its format, and the command that reads it', () => {
  const { status, stderr } = evha(['explain-log', '-'], gzipSync(cleanStop))
  expect(status).toBe(2)
  expect(stderr).toContain('the input is compressed with gzip')
  expect(stderr).toContain('zcat FILE | evha explain-log -')
})

/** Parts of an endless log, each different: the content that costs a reader memory. */
const endless: Readonly<Record<string, (turn: number) => Buffer | string>> = {
  'binary garbage': () => randomBytes(1 << 20),
  'a line that never ends': () => 'x'.repeat(1 << 20),
  'blocks, in JSON': (turn) =>
    many(10_000, (k) => ({ level: 'info', height: turn * 10_000 + k, message: 'produced block' })),
  'errors of 60 kB, no two alike': (turn) =>
    many(10, (k) => ({ level: 'error', message: `${words(turn * 10 + k)} ${'本z'.repeat(15_000)}` })),
  'a node that goes up and down': (turn) =>
    many(200, (k) => ({
      level: 'info',
      message: 'initialized raft node',
      node_id: `n${turn}-${k}-${'y'.repeat(5_000)}`,
    })),
  'the journal in JSON': (turn) =>
    many(2_000, (k) => ({
      __REALTIME_TIMESTAMP: String(1_764_000_000_000_000 + turn * 2_000 + k),
      _SYSTEMD_UNIT: 'ev-node.service',
      MESSAGE: JSON.stringify({
        level: 'error',
        error: 'leader lock lost',
        message: 'Error during shutdown',
      }),
    })),
}

const many = (count: number, one: (k: number) => object) =>
  Array.from({ length: count }, (_, k) => `${JSON.stringify(one(k))}\n`).join('')
/** Only letters, because different numbers count as the same line. */
const words = (n: number) => n.toString(2).replaceAll('0', 'o').replaceAll('1', 'i')

function* pieces(turns: (turn: number) => Buffer | string, bytesMax: number): Generator<Buffer> {
  for (let turn = 0, bytes = 0; bytes < bytesMax; turn += 1) {
    const piece = Buffer.from(turns(turn))
    bytes += piece.length
    yield piece
  }
}

// A heap limit near evha's own size cannot measure this: there V8 aborts or not by the timing of its collections.
// The second collection waits until the buffers of the first are freed.
// `external` would count the 16 MiB of ssh2's WebAssembly, which may load before or after a short log ends.
const tellsKept = `process.stdin.on('end', () => {
  gc()
  gc()
  const { heapUsed, arrayBuffers } = process.memoryUsage()
  console.error('kept', heapUsed + arrayBuffers)
})`

/** Explains a log, and measures what evha holds in its heap and in buffers when the log ends. */
async function measured(log: Iterable<Buffer>): Promise<{ keptMb: number; peakMb: number }> {
  const flags = ['--expose-gc', `--import=data:text/javascript,${encodeURIComponent(tellsKept)}`]
  const child = spawn(process.execPath, [...flags, built, 'explain-log', '-', '--json'], {
    env: { ...process.env, ...tellsPeak },
  })
  const ended = outputOf(child)
  // If evha stops reading early, its exit code gives the reason.
  await pipeline(Readable.from(log), child.stdin).catch(() => undefined)
  const { code, stdout, stderr } = await ended
  expect(code, stderr.slice(-500)).toBe(0)
  expect((JSON.parse(stdout) as LogStory).lines).toBeGreaterThan(0)
  return { keptMb: Number(/^kept (\d+)$/m.exec(stderr)?.[1]) / 2 ** 20, peakMb: peakMbIn(stderr) }
}

/** The log has 16 MiB, so the test fails if evha keeps a fifth of it. */
const spareMb = 3

test.each(Object.entries(endless))('%s cost no memory', async (_name, turns) => {
  const own = await measured([Buffer.from('one line\n')])
  const { keptMb, peakMb } = await measured(pieces(turns, 16 * 2 ** 20))
  expect(keptMb - own.keptMb).toBeLessThan(spareMb)
  expect(peakMb).toBeLessThan(200)
})
