// The workstation is lost inside the window: killed, asleep or cut off. The hosts return to the old sequencer by
// themselves.

import { spawn } from 'node:child_process'
import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { labControl } from '../../lab/control.ts'
import { EvhaError } from '../../src/base/errors.ts'
import { edges, stateFacts } from '../../src/machine/graph.ts'
import { migrateMachine } from '../../src/machine/migrate/table.ts'
import type { Report, RunEnd } from '../../src/run/api.ts'
import type { StepContext } from '../../src/step/step.ts'
import { steps } from '../../src/steps/migrate/steps.ts'
import { signedHeaders } from '../lab/witness.ts'
import { outputOf } from '../output-of.ts'
import { killedAt, nextBlock, nextBlockOf, setWindow, shownOf } from './chain.ts'
import { andThen, confirm, driveWith, type Lab, pause, type Replaced, withLab } from './lab.ts'

/** Shorter than the default of 10 s, to keep the tests short. */
const deadManSeconds = 4
/** The default, for tests in which a busy machine must send the heartbeat in time. */
const heardSeconds = 10
/**
 * From the deadline to the next block: the dead-man acts, the node starts, a block time passes. This is far more than a
 * quiet machine needs.
 */
const thenMs = 30_000
/** If no block comes within this time, none will. */
const neverMs = (deadManSeconds + 10) * 1_000
const unitOf = 'evha-dead-man-ev-node.service'

async function killedAndBack(lab: Lab, place: string, ...args: string[]): Promise<number> {
  const killed = await killedAt(place, lab, ...args)
  expect(killed.code, `${place}: ${killed.stderr}`).toBeNull()
  const waitMs = heardSeconds * 1_000 + thenMs
  // After the commit the cluster produces, and chance decides which member leads.
  const isCommitted = (await decisionOf(lab)).startsWith('committed')
  const tookMs = await (isCommitted ? nextBlock(lab, waitMs) : nextBlockOf(lab, 'node-1', waitMs))
  expect(tookMs, `${place}: no block after the workstation was killed`).not.toBeNull()
  return tookMs ?? 0
}

test(
  'evha is killed while peers are warm: the old sequencer produces again without a command, and resume migrates in a second attempt',
  { tags: 'shard-4' },
  () =>
    withLab(3, async (lab) => {
      setWindow(lab, { deadManSeconds })
      const tookMs = await killedAndBack(lab, 'step.warmPeers.after', 'migrate', lab.runbook)
      process.stdout.write(
        `from SIGKILL to the next block: ${tookMs} ms, dead-man after ${deadManSeconds} s\n`,
      )
      // The peer's dead-man gets no heartbeat either: it stops the waiting node and takes its permit.
      await expect
        .poll(() => shownOf(lab, 'node-2', 'ActiveState'), { timeout: thenMs })
        .not.toContain('=active')
      expect((await lab.on('node-2', 'systemctl start ev-node.service')).code).not.toBe(0)
      const resumed = await lab.evha('resume', '--json', ...confirm(lab, 'cutover', 'commit', 'finish'))
      expect(JSON.parse(resumed.stdout), resumed.stderr).toMatchObject({
        outcome: 'migrated',
        attempt: 2,
        nodesVoting: 3,
      })
      expect(lab.signedTwice()).toEqual([])
      for (const host of ['node-1', 'node-2'])
        expect(await shownOf(lab, host, 'LoadState', unitOf)).toBe('LoadState=not-found\n')
    }),
)

/** Delays the source's change to a member, so that a late dead-man finds its old unit. */
const sourceStaysOut = (waitMs: number): Replaced => ({
  startRest: {
    apply: async () => {
      await pause(waitMs)
      throw new EvhaError({
        kind: 'failed',
        message: 'the test',
        changedAnything: 'no',
        retryable: false,
        hint: '',
      })
    },
  },
})

/** The source's dead-man, changed to ignore the decision. */
const heedsNobody = (lab: Lab): Replaced => ({
  arm: {
    apply: andThen(steps.arm.apply, async () => {
      const watch = 'var/lib/evha/dead-man/watch'
      const blind = await lab.on(
        'node-1',
        `sed -i 's/^case $? in$/case 0 in/' ${watch} && grep -q '^case 0 in' ${watch} && systemctl restart ${unitOf}`,
      )
      expect(blind.code, blind.stderr).toBe(0)
    }),
  },
})
const afterCommitMs = (deadManSeconds + 6) * 1_000

test(
  'a dead-man that acts after the commit makes node-1 a member, while evha is at work',
  { tags: 'shard-5' },
  () =>
    withLab(3, async (lab) => {
      setWindow(lab, { deadManSeconds })
      await driveWith(lab, sourceStaysOut(afterCommitMs))
      expect(await shownOf(lab, 'node-1', 'ActiveState')).toBe('ActiveState=active\n')
      expect(await shownOf(lab, 'node-1', 'ActiveState', unitOf)).toBe('ActiveState=inactive\n')
      expect(existsSync(join(lab.root, 'node-1/var/lib/evha/dead-man/armed'))).toBe(false)
      const resumed = await lab.evha('resume', '--json', ...confirm(lab, 'finish'))
      expect(JSON.parse(resumed.stdout), resumed.stderr).toMatchObject({
        outcome: 'migrated',
        nodesVoting: 3,
      })
      expect(lab.signedTwice()).toEqual([])
    }),
)

test(
  'evha is killed right after the commit: the cluster produces without a command, and resume starts the others',
  { tags: 'shard-8' },
  () =>
    withLab(5, async (lab) => {
      setWindow(lab, { deadManSeconds })
      const killed = await killedAt('step.decide.after', lab, 'migrate', lab.runbook)
      expect(killed.code, killed.stderr).toBeNull()
      expect(await decisionOf(lab)).toMatch(/^committed/)
      const tookMs = await nextBlock(lab, deadManSeconds * 1_000 + thenMs)
      process.stdout.write(`from SIGKILL after the commit to the next block: ${tookMs} ms\n`)
      expect(tookMs).not.toBeNull()
      const resumed = await lab.evha('resume', '--json', ...confirm(lab, 'finish'))
      expect(JSON.parse(resumed.stdout), resumed.stderr).toMatchObject({
        outcome: 'migrated',
        attempt: 1,
        nodesVoting: 5,
      })
      expect(lab.signedTwice()).toEqual([])
    }),
)

test('without the compare-and-set of the dead-man, heights are signed twice', { tags: 'shard-2' }, () =>
  withLab(3, async (lab) => {
    setWindow(lab, { deadManSeconds })
    await driveWith(lab, { ...heedsNobody(lab), ...sourceStaysOut(afterCommitMs) })
    expect(lab.signedTwice()).not.toEqual([])
  }),
)

test('without the dead-man the chain stays stopped until somebody resumes', { tags: 'shard-5' }, () =>
  withLab(3, async (lab) => {
    setWindow(lab, { deadManSeconds })
    const stopped = new AbortController()
    const end = await driveWith(
      lab,
      {
        finalSync: {
          apply: async () => {
            // The dead-man's unit is stopped without evha, so nobody acts.
            await lab.on('node-1', `systemctl stop ${unitOf}`)
            stopped.abort()
            throw new EvhaError({
              kind: 'interrupted',
              message: 'cut',
              changedAnything: 'no',
              retryable: true,
              hint: '',
            })
          },
        },
      },
      undefined,
      ['cutover', 'commit'],
      stopped.signal,
    )
    expect(end.exitCode).toBe(130)
    expect(await nextBlockOf(lab, 'node-1', neverMs)).toBeNull()
    expect((await lab.evha('abort', '--json')).code).toBe(5)
    expect(await nextBlockOf(lab, 'node-1', thenMs)).not.toBeNull()
  }),
)

/** A drive in its own process. Its commit gate stays open until a file appears, and is then approved. */
function openGate(lab: Lab, answer: string) {
  const child = spawn(
    process.execPath,
    [
      '--import',
      'tsx',
      join(import.meta.dirname, 'open-gate.ts'),
      lab.runbook,
      lab.stateDir,
      lab.chain,
      answer,
    ],
    { stdio: ['ignore', 'pipe', 'pipe'] },
  )
  const lines: string[] = []
  child.stdout.setEncoding('utf8').on('data', (text: string) => lines.push(...text.split('\n')))
  return { kill: (signal: NodeJS.Signals) => child.kill(signal), ended: outputOf(child), lines }
}

test(
  'asleep at the commit gate until the old sequencer produces again, then awake with an approval: nothing is stopped, nothing commits',
  { tags: 'shard-4' },
  () =>
    withLab(3, async (lab) => {
      setWindow(lab, { deadManSeconds })
      const answer = join(lab.stateDir, 'answer')
      const { kill, ended, lines } = openGate(lab, answer)
      await expect.poll(() => lines, { timeout: 120_000 }).toContain('asked commit')
      kill('SIGSTOP')
      expect(await nextBlockOf(lab, 'node-1', deadManSeconds * 1_000 + thenMs)).not.toBeNull()
      const invocation = await shownOf(lab, 'node-1', 'InvocationID')
      writeFileSync(answer, '')
      kill('SIGCONT')
      const { stdout, stderr } = await ended
      const end = JSON.parse(stdout.trim().split('\n').at(-1) ?? '') as RunEnd
      expect(end, stderr).toMatchObject({ outcome: 'returned', exitCode: 5 })
      // Either the heartbeat or the round before the decision finds it out first.
      const why = /gone back by itself|started again since the stop|guard|permit|dead-man switch has stopped/
      expect(end.failure?.message).toMatch(why)
      // The process that the dead-man started still makes blocks.
      expect(await shownOf(lab, 'node-1', 'InvocationID')).toBe(invocation)
      expect(await nextBlockOf(lab, 'node-1', thenMs)).not.toBeNull()
      expect(new Set(signedHeaders(lab.root).map(({ host }) => host))).toEqual(new Set(['node-1']))
      const report = JSON.parse((await lab.evha('report', '--json')).stdout) as Report
      expect(report).toMatchObject({ outcome: 'returned', firstClusterHeight: null })
      expect(report.failure?.message).toMatch(why)
      expect(lab.signedTwice()).toEqual([])
    }),
)

const stepDone = 'xstate.done.actor.'
/**
 * The moments after the steps of all states in which the chain may be down, in order. The hosts are the same before the
 * next step.
 */
const moments = stateFacts(migrateMachine)
  .filter(({ path, phase }) => phase === 'window' || path === 'gate.commit' || path === 'commit.decide')
  .sort((one, other) => Number(one.path === 'commit.decide') - Number(other.path === 'commit.decide'))
  .flatMap(({ path }) => {
    const done = edges(migrateMachine).find(({ from, event }) => from === path && event.startsWith(stepDone))
    const step = done?.event.slice(stepDone.length)
    return step === undefined ? [] : [`step.${step}.after`]
  })

test(
  'evha is killed in every state of the window: before the commit the old sequencer produces again, after it the cluster does',
  { tags: 'shard-1', timeout: 30 * 60_000 },
  () =>
    withLab(3, async (lab) => {
      setWindow(lab, { deadManSeconds: heardSeconds })
      const took: string[] = []
      let args = ['migrate', lab.runbook]
      for (const moment of moments) {
        took.push(`${moment} ${await killedAndBack(lab, moment, ...args)}`)
        args = ['resume']
      }
      process.stdout.write(`from SIGKILL to the next block, ms: ${took.join(', ')}\n`)
      const forward = await lab.evha('resume', '--json', ...confirm(lab, 'cutover', 'commit', 'finish'))
      expect(JSON.parse(forward.stdout), forward.stderr).toMatchObject({
        outcome: 'migrated',
        nodesVoting: 3,
      })
      expect(lab.signedTwice()).toEqual([])
    }),
)

test(
  'node-1 reboots in the window: it produces again without a command, with evha alive and with evha dead',
  { tags: 'shard-8' },
  () =>
    withLab(3, async (lab) => {
      setWindow(lab, { deadManSeconds: 30 })
      const reboots: Replaced = {
        warmPeers: {
          apply: andThen(
            steps.warmPeers.apply,
            async () => void (await labControl(lab.stateDir, 'reboot', 'node-1')),
          ),
        },
      }
      const end = await driveWith(lab, reboots)
      expect(end).toMatchObject({ outcome: 'returned', exitCode: 5 })
      expect(await nextBlockOf(lab, 'node-1', thenMs)).not.toBeNull()

      await killedAt('step.proveEqual.after', lab, 'resume')
      await labControl(lab.stateDir, 'reboot', 'node-1')
      // The deadline is 30 s away, so only the reboot can be the cause.
      expect(await nextBlockOf(lab, 'node-1', thenMs)).not.toBeNull()
      const resumed = await lab.evha('resume', '--json', ...confirm(lab, 'cutover', 'commit', 'finish'))
      expect(JSON.parse(resumed.stdout), resumed.stderr).toMatchObject({ outcome: 'migrated' })
      expect(lab.signedTwice()).toEqual([])
    }),
)

/**
 * Commit and dead-man at the same instant: node-1 gets no more heartbeats, its deadline is set to now, and the decision
 * is made a moment later, or after the dead-man has made its own.
 */
const atOnce = (lab: Lab, laterMs: number | 'when it has acted'): Replaced => ({
  decide: {
    apply: async (context: StepContext) => {
      const files = 'run/evha/dead-man.deadline'
      const due = await lab.on('node-1', `rm -f ${files}.new && mkdir ${files}.new && echo 0 > ${files}`)
      expect(due.code, due.stderr).toBe(0)
      if (laterMs === 'when it has acted')
        await expect.poll(() => decisionOf(lab), { timeout: thenMs }).toMatch(/^returned/)
      else await pause(laterMs)
      return steps.decide.apply(context)
    },
  },
})

const decisionOf = async (lab: Lab) => (await lab.on('node-1', 'cat var/lib/evha/decision')).stdout

test('the dead-man races the commit: one of the two wins, and nothing is signed twice', {
  tags: 'shard-4',
  timeout: 15 * 60_000,
}, async () => {
  const won: string[] = []
  for (const laterMs of [0, 150, 300, 450, 'when it has acted'] as const)
    await withLab(3, async (lab) => {
      setWindow(lab, { deadManSeconds: heardSeconds })
      const end = await driveWith(lab, atOnce(lab, laterMs))
      won.push(`${laterMs}: ${end.outcome}`)
      expect(['migrated', 'returned'], end.failure?.message).toContain(end.outcome)
      if (laterMs === 'when it has acted') expect(end.outcome).toBe('returned')
      // There is one arbiter: the side that won there produces.
      expect(await decisionOf(lab)).toMatch(end.outcome === 'migrated' ? /^committed/ : /^returned/)
      if (end.outcome === 'returned') expect(await nextBlockOf(lab, 'node-1', thenMs)).not.toBeNull()
      expect(lab.signedTwice()).toEqual([])
    })
  process.stdout.write(`the race was won by: ${won.join(', ')}\n`)
})
