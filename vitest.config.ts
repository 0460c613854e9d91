import { accessSync, readdirSync } from 'node:fs'
import { defineConfig } from 'vitest/config'
import { durations, LongestFirst } from './test/longest-first.ts'

/** These replace a module, so they cannot share the loaded modules with other files. */
const mocking = ['test/run/start-unproved.test.ts', 'test/sim/another-procedure.test.ts']

/** What stands between a chain and a second signature. Every pull request runs these, however long they take. */
const safety = [
  'test/evnode/guard/decide.test.ts',
  'test/evnode/guard/loop/loop.test.ts',
  'test/host/dead-man/script.test.ts',
  'test/host/fence/member-fence.test.ts',
  'test/journal/crash.test.ts',
  'test/journal/crash-point.test.ts',
  'test/machine/proof/cluster-guard.test.ts',
  'test/remote/ssh-host-keys.test.ts',
  'test/sim/days/gates.test.ts',
  'test/sim/days/harms.test.ts',
  'test/sim/power-cut.test.ts',
  'test/step-kit/contract.test.ts',
  'test/steps/migrate/rollback/dead-man-switch.test.ts',
]
for (const file of safety) accessSync(file)

/** `script/test` answers in four minutes. Beside the safety tests it runs each quick file. */
const quickSecondsMax = 2
const isQuick = process.env['EVHA_TEST_TIER'] === 'default'
const notAtFirst = isQuick
  ? [
      'test/{lab,openssh}/**',
      ...readdirSync('test/sim', { recursive: true }).map((file) => `test/sim/${file}`),
      ...[...durations].flatMap(([file, seconds]) => (seconds > quickSecondsMax ? [file] : [])),
    ].filter((file) => /(\.test\.ts|\*)$/.test(file) && !safety.includes(file))
  : []

const everyProject = {
  // A limit ends a test that hangs; it is no measure. What takes a second on an idle machine has taken forty beside twenty other processes.
  testTimeout: 300_000,
  hookTimeout: 180_000,
  expect: { poll: { timeout: 60_000 } },
  setupFiles: ['test/each-file.ts'],
  // An outermost bash with a socket as its input reads ~/.bashrc, which may take a second each time.
  // The machine's load must not make `check` call a chain slow. A test of the pace removes the second variable.
  env: { SHLVL: '1', EVHA_ANY_PACE: '1' },
}

export default defineConfig({
  test: {
    maxWorkers: 3,
    sequence: { sequencer: LongestFirst },
    projects: [
      {
        test: {
          ...everyProject,
          name: 'unit',
          include: ['test/**/*.test.ts'],
          exclude: [...mocking, ...notAtFirst, 'test/journeys/**'],
          // Loading evha's modules again for each file takes as long as the tests themselves.
          isolate: false,
        },
      },
      { test: { ...everyProject, name: 'mocking', include: mocking, exclude: notAtFirst } },
      {
        test: {
          ...everyProject,
          name: 'journeys',
          include: [`test/journeys/${isQuick ? 'plans-and-stores' : '*'}.test.ts`],
          setupFiles: [...everyProject.setupFiles, 'test/hosts/own-set.ts'],
          isolate: false,
          testTimeout: 900_000,
          expect: { poll: { timeout: 120_000, interval: 500 } },
          // A case of the stand-in is a handful of processes.
          maxConcurrency: 2,
          // A cluster's nodes and guards take half a core even while its journey waits. Three of them leave too little for the work.
          ...(isQuick ? {} : { maxWorkers: 2 }),
          // After the others, which would take the processor from the nodes.
          sequence: { groupOrder: isQuick ? 0 : 1 },
        },
      },
    ],
  },
})
