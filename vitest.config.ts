import { defineConfig } from 'vitest/config'
import { durations, LongestFirst } from './test/longest-first.ts'

/** What the stand-in does wrong as the real node does: it changes with the stand-in alone, as the cases of the conformance suite. */
const harms = 'test/lab/standin/{harms-*,cluster,killed-leaders}.test.ts'
/** These replace a module, so they cannot share the loaded modules with other files. */
const mocking = ['test/run/start-unproved.test.ts', 'test/sim/another-procedure.test.ts']
const lab = ['test/embedded/**/*.test.ts', 'test/crash/**/*.test.ts', 'test/openssh/**/*.test.ts']

/**
 * A test with the tag `shard-N` runs when the commit chooses that shard; a test without one is of the core and always
 * runs. Vitest refuses any other tag. These tests take minutes, so they have a longer limit.
 */
const shards = 13
const tags = [
  ...Array.from({ length: shards }, (_, k) => ({ name: `shard-${k + 1}`, timeout: 600_000 })),
  { name: 'safety', description: 'holds a safety law, and so is never run a second time' },
]

/** `script/test` answers in three minutes. It leaves the simulation, the stand-in and each slow file to `script/test all`. */
const quickSecondsMax = 2
const isQuick = process.env['EVHA_TEST_TIER'] === 'default'
const notAtFirst = isQuick
  ? [
      'test/{sim,lab}/**',
      ...[...durations].flatMap(([file, seconds]) => (seconds > quickSecondsMax ? [file] : [])),
    ]
  : []

const everyProject = {
  // A limit ends a test that hangs; it is no measure. What takes a second on an idle machine has taken forty beside twenty other processes.
  testTimeout: 300_000,
  tags,
  hookTimeout: 120_000,
  expect: { poll: { timeout: 60_000 } },
  setupFiles: ['test/tidy.ts'],
  // An outermost bash with a socket as its input reads ~/.bashrc, which may take a second each time.
  env: { SHLVL: '1' },
}
const withProcesses = { ...everyProject, setupFiles: [...everyProject.setupFiles, 'test/at-work.ts'] }

export default defineConfig({
  test: {
    // A lab makes ten blocks a second. Three of them saturate two slow cores, and their nodes then miss heartbeats.
    maxWorkers: 2,
    sequence: { sequencer: LongestFirst },
    projects: [
      {
        test: {
          ...everyProject,
          name: 'unit',
          include: ['test/**/*.test.ts'],
          exclude: [...lab, ...mocking, harms, ...notAtFirst, 'test/hosts/**', 'test/conformance/**'],
          // Loading evha's modules again for each file takes as long as the tests themselves.
          isolate: false,
        },
      },
      { test: { ...everyProject, name: 'mocking', include: mocking, exclude: notAtFirst } },
      {
        test: {
          ...withProcesses,
          name: 'lab',
          include: isQuick ? ['test/embedded/migrate.test.ts'] : lab,
          isolate: false,
        },
      },
      {
        test: {
          ...withProcesses,
          name: 'hosts',
          include: ['test/hosts/**/*.test.ts'],
          setupFiles: [...withProcesses.setupFiles, 'test/hosts/own-set.ts'],
          sequence: { groupOrder: 1 },
        },
      },
      {
        test: {
          ...everyProject,
          name: 'conformance',
          include: ['test/conformance/**/*.test.ts', harms],
          // A case is a handful of processes.
          maxConcurrency: 2,
        },
      },
    ],
  },
})
