import { advice, cited, thenResume } from '../../../base/advice.ts'
import { pauseSubmissions } from '../../../chain/da/before-stop.ts'
import { prepareMarks, renewMarks } from '../../../chain/da/marks.ts'
import { includedAt, setStartHeight } from '../../../chain/da/start-height.ts'
import { refuseSilentDa } from '../../../chain/needs-da.ts'
import { armDeadMan, extendDeadline, fencingToken, readArmed } from '../../../host/dead-man/commands.ts'
import {
  changeDecision,
  parseDecision,
  readDecisionFile,
  readyDecision,
} from '../../../host/fence/decision.ts'
import { bootId } from '../../../host/systemd/systemd.ts'
import { contradiction, onEach, runCommand, runOk, stuck, until } from '../../../step-kit/run-command.ts'
import { done, notYet } from '../../../step-kit/step.ts'
import type { MigrationContext, MigrationStep } from '../facts.ts'
import { watchScript } from './dead-man.ts'
import { firstMembers } from './startable.ts'

/** Opens the window: from here on the hosts go back to the single sequencer by themselves if this workstation falls silent. */
export const arm: MigrationStep<'arm'> = {
  name: 'arm',
  keepsJournal: 'first',
  plan: ({ source, nodes, runbook }) => [
    "let each member begin to read DA where the sequencer's last included block is",
    `note on ${source.spec.name} that a cutover has begun: its decision file says "open"`,
    `arm the dead-man switches on ${nodes.length} nodes: after ${runbook.window.deadManSeconds} s without a heartbeat from this workstation, the hosts start the old sequencer again`,
  ],
  apply: async (context) => {
    await refuseSilentDa(context, firstMembers(context))
    const daPause = await pauseDaSubmissions(context)
    await setStartHeights(context)
    await openDecision(context)
    await armSwitches(context)
    return { daPause }
  },
  verify: async (context, measured) => {
    const { source } = context
    const recorded = parseDecision(await runOk(context, source, readDecisionFile(source.spec)))
    const key = fencingToken(context)
    if (recorded?.decision !== 'open' || recorded.run !== key.run || recorded.attempt !== key.attempt)
      return notYet(`${source.spec.name}: the decision file is not open for this attempt`)
    const unarmed = await unarmedHosts(context)
    if (unarmed.length > 0) return notYet(`${unarmed.join(', ')}: the dead-man switch is not armed`)
    const bootIds = await onEach(context.nodes, (host) => runOk(context, host, bootId()))
    // The height from the gate will do: a rollback then reads from further back, and a silent DA costs the window nothing.
    const daHeight = context.facts.weighCutover?.daHeight ?? null
    return done({ epoch: key.epoch, bootIds, daHeight, ...measured })
  },
}

async function pauseDaSubmissions(context: MigrationContext) {
  const beganMs = context.now()
  const { source } = context
  await prepareMarks(context, source)
  const { atMs } = await pauseSubmissions(context, source, { renewMarks: () => renewMarks(context, source) })
  return { atMs, waitedMs: context.now() - beganMs }
}

/** A sequencer that was just restarted opens its RPC in this time. */
const answerMs = 10_000

/**
 * Lets every member read DA from the sequencer's last included block on. A sequencer that is stopped saves the places of
 * its later submissions in its store, so the copies skip nothing (node.md: DA-included height).
 */
async function setStartHeights(context: MigrationContext): Promise<void> {
  const { source } = context
  const waits = { timeoutMs: answerMs, everyMs: 200, dryRun: 0 }
  const height = await until(context, waits, () => includedAt(context, source))
  if (height === null)
    throw stuck(
      `${source.spec.name}: its RPC does not report its DA-included height`,
      advice`check that the chain runs, ${thenResume}`,
    )
  await onEach(context.nodes, (host) => runOk(context, host, setStartHeight(host.spec, height)))
}

/** Writes "open" into the decision file. Throws when the file has another decision that still counts. */
async function openDecision(context: MigrationContext): Promise<void> {
  const { source } = context
  // If this attempt has gone back already, it stays so: the process that did it may still be at work.
  const before = ['absent', 'other:returned']
  const key = fencingToken(context)
  await runOk(context, source, readyDecision(source.spec, 'returned', key))
  const written = await source.remote.run(changeDecision(source.spec, before, 'open', key), context.signal)
  if (written.kind !== 'finished' || written.exitCode === 0) return
  const recorded = parseDecision(written.stdout)
  if (recorded?.run === key.run && recorded.attempt === key.attempt)
    throw stuck(
      `${source.spec.name} has gone back by itself: its decision file says "${recorded.decision}" for this attempt`,
      advice`${cited('resume')} makes the next attempt`,
    )
  throw contradiction(
    `${source.spec.name}: the decision file says "${written.stdout.trim()}"; another migration is running there, or was committed`,
  )
}

async function armSwitches(context: MigrationContext): Promise<void> {
  const key = fencingToken(context)
  const { deadManSeconds } = context.runbook.window
  await onEach(context.nodes, async (host) => {
    const watch = watchScript(context, host, key)
    await runOk(context, host, armDeadMan(host.spec, key, deadManSeconds, watch))
    // The first beat shows that the host hears it, before the chain stops; the next ones come from the run's heartbeat.
    await runOk(context, host, extendDeadline(host.spec, key, deadManSeconds))
  })
}

/** Hosts whose dead-man switch is not armed for this attempt, or does not run. */
async function unarmedHosts(context: MigrationContext): Promise<string[]> {
  const armed = await onEach(
    context.nodes,
    async (host) =>
      (await runCommand(context, host, readArmed(host.spec, fencingToken(context)))).exitCode === 0,
  )
  return Object.keys(armed).filter((name) => armed[name] !== true)
}
