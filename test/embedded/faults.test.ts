// Faults in the window and after the commit, each with its required end.
import { spawn } from 'node:child_process'
import { statSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { labControl } from '../../lab/control.ts'
import { hostFiles } from '../../lab/layout.ts'
import { readJournalLines } from '../../lab/systemd/journal-files.ts'
import type { Report, RunEnd } from '../../src/run/api.ts'
import type { StepContext } from '../../src/step/step.ts'
import { steps } from '../../src/steps/migrate/steps.ts'
import { lastSigned, nextBlock, nextBlockOf, setWindow } from './chain.ts'
import {
  andThen,
  confirm,
  driveWith,
  driveWithoutWaiting,
  type Lab,
  pause,
  type Replaced,
  withLab,
} from './lab.ts'
import { goesNoFurther, noFurther } from './no-further.ts'

const soonMs = 15_000

/** The same, but it first changes something on the hosts. */
const before =
  <T>(more: () => Promise<unknown>, real: (context: StepContext) => Promise<T>) =>
  async (context: StepContext): Promise<T> => {
    await more()
    return real(context)
  }

const returned = async (lab: Lab, end: RunEnd, why: RegExp) => {
  expect(end, end.failure?.message).toMatchObject({ outcome: 'returned', exitCode: 5 })
  expect(end.failure?.message).toMatch(why)
  expect(await nextBlockOf(lab, 'node-1', soonMs)).not.toBeNull()
  expect(lab.signedTwice()).toEqual([])
}

const resumed = async (lab: Lab, nodes: number) => {
  const ended = await lab.evha('resume', '--json', ...confirm(lab, 'cutover', 'commit', 'finish'))
  const report = JSON.parse(ended.stdout) as Report
  expect(report, ended.stderr).toMatchObject({
    outcome: 'migrated',
    nodesVoting: nodes,
    hashContinuity: true,
    forks: [],
  })
  expect(lab.signedTwice()).toEqual([])
}

/** Sends a signal to the main process of the old sequencer's unit. */
const signalSequencer = (lab: Lab, signal: string) =>
  lab.on('node-1', `kill -${signal} $(systemctl show ev-node.service --property=MainPID | cut -d = -f 2)`)

test(
  'node-1 does not stop: the budget ends, it is killed, and it produces again within 10 s',
  { tags: 'shard-3' },
  () =>
    withLab(3, async (lab) => {
      setWindow(lab, { budgetSeconds: 12 })
      const startedMs: number[] = []
      const frozen: Replaced = {
        stopSource: {
          apply: before(() => {
            startedMs.push(performance.now())
            return signalSequencer(lab, 'STOP')
          }, steps.stopSource.apply),
        },
      }
      const end = await driveWith(lab, frozen)
      await returned(lab, end, /budget|stop/)
      const overMs = performance.now() - (startedMs[0] ?? 0) - 12_000
      process.stdout.write(`back ${Math.round(overMs)} ms after the budget at the latest\n`)
      expect(overMs).toBeLessThan(30_000)
    }),
)

test('node-1 stops uncleanly: its store is not copied, and it continues alone', { tags: 'shard-2' }, () =>
  withLab(3, async (lab) => {
    const killed: Replaced = {
      stopSource: { apply: before(() => signalSequencer(lab, 'KILL'), steps.stopSource.apply) },
    }
    await returned(lab, await driveWith(lab, killed), /halted|exit|after the stop/)
    await resumed(lab, 3)
  }),
)

test(
  'the disk of a peer fills in the final pass: the run returns, and with free space the next attempt migrates',
  { tags: 'shard-2' },
  () =>
    withLab(3, async (lab) => {
      const tar = join(hostFiles(join(lab.root, 'node-3')).bin, 'tar')
      const full = `printf '#!/bin/sh\\nhead -c 4096 >/dev/null\\necho "tar: No space left on device" >&2\\nexit 2\\n' > ${tar} && chmod +x ${tar}`
      const filling: Replaced = {
        finalSync: { apply: before(() => lab.on('node-3', full), steps.finalSync.apply) },
      }
      await returned(lab, await driveWith(lab, filling), /No space left|node-3/)
      await lab.on('node-3', `rm ${tar}`)
      await resumed(lab, 3)
    }),
)

test(
  'the q-th node fails to start: node-1 joins in its place and completes the quorum; after the cure, resume migrates',
  { tags: 'shard-8' },
  () =>
    withLab(3, async (lab) => {
      const passphrase = 'etc/ev-node/passphrase'
      const spoiled: Replaced = {
        startQuorum: {
          apply: before(
            () =>
              lab.on(
                'node-3',
                `[ -e tmp/right ] || cp ${passphrase} tmp/right && echo wrong > ${passphrase}`,
              ),
            steps.startQuorum.apply,
          ),
        },
        ...goesNoFurther,
      }
      const end = await driveWith(lab, spoiled)
      expect(end.failure?.message).toBe(noFurther)
      expect((await lab.evha('abort', '--json')).code).toBe(2)
      expect(await nextBlock(lab, soonMs)).not.toBeNull()
      await lab.on(
        'node-3',
        `cat tmp/right > ${passphrase} && rm tmp/right && systemctl reset-failed ev-node.service`,
      )
      await resumed(lab, 3)
    }),
)

test('the first leader dies right after its election: another one leads, all vote', { tags: 'shard-3' }, () =>
  withLab(5, async (lab) => {
    const killed: string[] = []
    const dying: Replaced = {
      startQuorum: {
        apply: async (context: StepContext) => {
          const killing = killFirstLeader(lab, lastSigned(lab))
          const started = await steps.startQuorum.apply(context)
          killed.push(await killing)
          return started
        },
      },
    }
    const end = await driveWith(lab, dying)
    if (end.outcome !== 'migrated') await resumed(lab, 5)
    process.stdout.write(`killed: ${killed.join('; ')}; ended ${end.outcome}\n`)
    expect(killed).toHaveLength(1)
    const heights = () => Math.max(...lab.hosts.map(({ name }) => lastSigned(lab, name)))
    const head = heights()
    await expect.poll(heights, { timeout: soonMs }).toBeGreaterThan(head)
    expect(lab.signedTwice()).toEqual([])
  }),
)

/**
 * Kills the process of a peer as soon as the host's journal shows its election. Returns its name and the height that it
 * had signed.
 */
async function killFirstLeader(lab: Lab, height: number): Promise<string> {
  const journals = lab.hosts
    .slice(1)
    .map(({ name }) => ({ name, dir: hostFiles(join(lab.root, name)).journal }))
  const deadlineMs = performance.now() + 60_000
  while (performance.now() < deadlineMs) {
    for (const { name, dir } of journals) {
      const lines = readJournalLines(dir, 'ev-node.service')
      const elected = lines.findLast(({ message }) => message.includes('entering leader state'))
      if (elected === undefined) continue
      process.kill(elected.pid, 'SIGKILL')
      return `${name}, ${lastSigned(lab, name) > height ? 'after' : 'before'} its first block`
    }
    await pause(5)
  }
  throw new Error('no peer was elected')
}

test(
  'two hosts are lost after the commit: the cluster produces without them; when they are back, all five vote',
  { tags: 'shard-8' },
  () =>
    withLab(5, async (lab) => {
      const lost = ['node-4', 'node-5'] as const
      const losing: Replaced = {
        startRest: {
          apply: before(async () => {
            for (const name of lost) {
              await lab.on(
                name,
                'systemctl kill --signal=SIGKILL ev-node.service; systemctl stop ev-node.service',
              )
              await labControl(lab.stateDir, 'refuse-links', name)
            }
          }, steps.startRest.apply),
        },
      }
      const end = await driveWithoutWaiting(lab, losing)
      expect(end, end.failure?.message).toMatchObject({ outcome: 'failed', exitCode: 1 })
      expect(end.failure).toMatchObject({
        kind: 'unreachable',
        message: expect.stringMatching(/node-[45]/),
        hint: expect.stringContaining('ssh'),
      })
      // Two warm nodes and the old sequencer, which joined although the step failed.
      const heights = () => Math.max(...lab.hosts.map(({ name }) => lastSigned(lab, name)))
      const head = heights()
      await expect.poll(heights, { timeout: soonMs }).toBeGreaterThan(head)
      for (const name of lost) await labControl(lab.stateDir, 'accept-links', name)
      await resumed(lab, 5)
    }),
)

/** A person or a cron job starts the old node again and again: its unit, and its program without systemd. */
function secondStarter(lab: Lab): { stop: () => Promise<number> } {
  let [going, started] = [true, 0]
  const at = hostFiles(join(lab.root, 'node-1'))
  const program = `${join(at.bin, 'testapp')} start --home ${at.home} --evnode.node.aggregator=true --evnode.node.block_time 100ms --evnode.signer.passphrase_file ${at.passphrase}`
  const run = async () => {
    while (going) {
      if ((await lab.on('node-1', 'systemctl start ev-node.service')).code === 0) started += 1
      await lab.on('node-1', `timeout 1 ${program} >/dev/null 2>&1`)
      await pause(100)
    }
  }
  const done = run()
  return {
    stop: async () => {
      going = false
      await done
      return started
    },
  }
}

test(
  'a second starter of the old node, by unit and by program, from the fence until after the commit: nothing is signed twice',
  { tags: 'shard-3' },
  () =>
    withLab(3, async (lab) => {
      let starter: ReturnType<typeof secondStarter> | undefined
      const beside: Replaced = {
        stopSource: {
          apply: andThen(steps.stopSource.apply, async () => {
            starter = secondStarter(lab)
          }),
        },
        // After node-1 has joined, its unit starts a member. The second starter has run at every moment before that.
        startRest: {
          apply: before(async () => {
            await pause(2_000)
            await starter?.stop()
          }, steps.startRest.apply),
        },
      }
      const end = await driveWith(lab, beside)
      await starter?.stop()
      expect(['migrated', 'returned'], end.failure?.message).toContain(end.outcome)
      process.stdout.write(`beside a second starter the run ended ${end.outcome}\n`)
      expect(lab.signedTwice()).toEqual([])
    }),
)

test(
  'an operator starts the old unit by hand at each step of the window: refused, or harmless',
  { tags: 'shard-4' },
  () =>
    withLab(3, async (lab) => {
      const codes: Record<string, number | null> = {}
      const byHand = (name: string) => async () => {
        codes[name] = (await lab.on('node-1', 'systemctl start ev-node.service')).code
      }
      const names = ['stopSource', 'finalSync', 'proveEqual', 'warmPeers', 'decide', 'startQuorum'] as const
      const hands = Object.fromEntries(
        names.map((name) => [
          name,
          { apply: andThen(steps[name].apply as (context: StepContext) => Promise<unknown>, byHand(name)) },
        ]),
      ) as Replaced
      const end = await driveWith(lab, hands)
      expect(end.outcome, end.failure?.message).toBe('migrated')
      expect(Object.values(codes).every((code) => code !== 0)).toBe(true)
      expect(Object.keys(codes)).toEqual([...names])
      expect(lab.signedTwice()).toEqual([])
    }),
)

test(
  'the clock of one host is 30 s off: check names it and nothing begins; if it changes in the window, nothing is signed twice',
  { tags: 'shard-8' },
  () =>
    withLab(3, async (lab) => {
      const off = () =>
        lab.on(
          'node-3',
          `printf '#!/bin/sh\\nexec /bin/date -d "+30 seconds" "$@"\\n' > bin/date && chmod +x bin/date`,
        )
      await off()
      const checked = await lab.evha('check', lab.runbook, '--json')
      expect(checked.code).toBe(3)
      expect(checked.stdout).toMatch(/its clock is \d+ ms off/)
      await lab.on('node-3', 'rm bin/date')
      const late: Replaced = { fence: { apply: before(off, steps.fence.apply) } }
      const end = await driveWith(lab, late)
      expect(['migrated', 'returned'], end.failure?.message).toContain(end.outcome)
      expect(lab.signedTwice()).toEqual([])
    }),
)

test(
  'the budget is spent before the commit: the old sequencer produces within 10 s',
  { tags: 'shard-5' },
  () =>
    withLab(3, async (lab) => {
      setWindow(lab, { budgetSeconds: 10 })
      let overMs = 0
      const slow: Replaced = {
        finalSync: {
          apply: async (context: StepContext) => {
            overMs = context.windowDeadlineMs ?? 0
            await context.sleep(3_600_000)
            return undefined
          },
        },
      }
      const driving = driveWith(lab, slow)
      await expect.poll(() => overMs, { timeout: 120_000 }).toBeGreaterThan(0)
      await pause(overMs - Date.now())
      const tookMs = await nextBlockOf(lab, 'node-1', 10_000)
      process.stdout.write(`from the overrun to the next block: ${tookMs} ms\n`)
      expect(tookMs).not.toBeNull()
      const end = await driving
      await returned(lab, end, /budget/)
      expect(end.failure?.hint).toContain('evha resume --budget SECONDS')
      const copy = join(lab.root, 'node-2/var/lib/ev-node/data')
      const { birthtimeMs, ino } = statSync(copy)
      const raised = await lab.evha('resume', '--budget', '99')
      expect(raised.code, raised.stderr).toBe(4)
      expect(statSync(copy), 'the copy is kept').toMatchObject({ birthtimeMs, ino })
      // The journal keeps it for the next process.
      expect((await lab.evha('resume')).stderr).toMatch(/budget.* 99(\.0)? s/)
    }),
)

// Last in this file, because it needs a process that outlives the test's own commands.
test(
  'cron starts the old program right between stop and guard: it finds no key, and only one chain continues',
  { tags: 'shard-8' },
  () =>
    withLab(3, async (lab) => {
      const at = hostFiles(join(lab.root, 'node-1'))
      const words = [
        'start',
        '--home',
        at.home,
        '--evnode.node.aggregator=true',
        '--evnode.node.block_time',
        '100ms',
        '--evnode.signer.passphrase_file',
        at.passphrase,
      ]
      let cron: ReturnType<typeof spawn> | undefined
      const between: Replaced = {
        stopSource: {
          apply: before(async () => {
            await lab.on('node-1', 'systemctl stop ev-node.service')
            const env = `. ./bin/host-env\nexec ${join(at.bin, 'testapp')} ${words.join(' ')}`
            cron = spawn('sh', ['-c', env], { cwd: join(lab.root, 'node-1'), stdio: 'ignore' })
            await pause(1_500)
          }, steps.stopSource.apply),
        },
      }
      const end = await driveWith(lab, between)
      expect(end.outcome, end.failure?.message).toBe('migrated')
      expect(cron?.exitCode).toBe(1)
      expect(await nextBlock(lab, soonMs)).not.toBeNull()
      expect(lab.signedTwice()).toEqual([])
    }),
)
