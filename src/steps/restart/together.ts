// A change that all members make at once: they stop at one height, get their files, and start.

import { advice, cited } from '../../base/advice.ts'
import { changes, reads, script } from '../../base/command.ts'
import { WhyNot } from '../../base/why-not.ts'
import { refuseChanged } from '../../check/preflight/starts/changes.ts'
import { beforeLeaderLeaves, beforeNewBuild } from '../../cluster/da-turns.ts'
import { healthyWithin, type RunningCluster, waitUntilHealthy } from '../../cluster/healthy.ts'
import { clusterIn } from '../../cluster/in-turn.ts'
import { renewRecords } from '../../cluster/member/namespaces.ts'
import { highestHead, isIn, type MemberStatus, probeMembers } from '../../cluster/members.ts'
import { proveHold } from '../../cluster/prove-hold.ts'
import { backTimeoutMs, daWaitMs } from '../../cluster/start.ts'
import { type Armed, carefulOn, holdMembers } from '../../cluster/stop/all.ts'
import { stopAtOneHeight } from '../../cluster/stop/one-height.ts'
import { gapSince } from '../../cluster/turn.ts'
import { endDeadMan } from '../../host/dead-man/commands.ts'
import { highestInRaftLogOf } from '../../host/raft-heights.ts'
import {
  editedIn,
  endRestoring,
  type FileSide,
  keepIfEdited,
  listStartFiles,
} from '../../host/start-files/start-files.ts'
import { configOn } from '../../host/systemd/started-node.ts'
import { enableUnit } from '../../host/systemd/systemd.ts'
import { isUnitUp } from '../../host/systemd/unit-state.ts'
import { boundDigest } from '../../step-kit/approval-digest.ts'
import { onEach, runOk, stuck } from '../../step-kit/run-command.ts'
import {
  done,
  fact,
  type Host,
  notYet,
  onlyNodes,
  readsOnly,
  type Step,
  type StepContext,
} from '../../step-kit/step.ts'
import { holdInWords, withoutIntake } from '../../traffic/intake.ts'
import { seenUsers } from '../../traffic/users.ts'
import { restartMemberClient, seeMemberClient } from './clients.ts'
import { armedIn, armSwitches, chooseNew, giveFiles, hasChosenOld, returnAll, startWith } from './dead-man.ts'
import { askedOf, hasNewBuild, type RestartFacts } from './facts.ts'
import { mustPassFences } from './namespaces.ts'
import { holdNewImages, stoppingOf } from './new-files.ts'
import { whileStartable } from './startable.ts'
import { needsLiveTest } from './test-guard.ts'
import { refusing } from './verify-rejoin.ts'

type Context = StepContext<RestartFacts>

/** The last block in any member's Raft log. */
async function lastLogged(context: Context): Promise<number> {
  const heights = await onEach(context.nodes, async (host) => {
    const height = await highestInRaftLogOf(context, host)
    if (height === null) throw stuck(`${host.spec.name}: its Raft log cannot be read`)
    return height
  })
  return Math.max(...Object.values(heights))
}

/** The run that has stopped the members last. No other run changes their files, or starts them. */
const ownerPath = ({ spec }: Host) => `${spec.paths.evha}/halted-by`

async function isOwner(context: Context): Promise<boolean> {
  const read = (host: Host) =>
    reads(
      'see which run has stopped the member',
      script('if [ -e "$1" ]; then cat "$1"; fi', ownerPath(host)),
    )
  const owners = await onEach(context.nodes, (host) => runOk(context, host, read(host)))
  return context.dryRun || Object.values(owners).every((run) => run === context.run)
}

async function mustOwn(context: Context): Promise<void> {
  if (!(await isOwner(context)))
    throw stuck('another run has stopped the members since', advice`${cited('check')} shows their state`)
}

const noteOwner = (context: Context, host: Host) =>
  changes(
    'note which run stops the member',
    script('. atomic-write.sh\nmkdir -p "${1%/*}"\nwrite_atomic "$1" "$2"', ownerPath(host), context.run),
  )

const holderIn = (context: Context) => (askedOf(context).halt ? 'halt' : 'restart')

export const haltAll: Step<'haltAll', RestartFacts> = {
  name: 'haltAll',
  plan: (context) => [
    ...(askedOf(context).halt
      ? []
      : [
          `arm a dead-man switch on each member: after ${context.runbook.window.deadManSeconds} s without a heartbeat of this workstation it starts its member with the old files`,
        ]),
    'on each member: refuse every start of its unit',
    ...holdInWords(context.runbook),
    'stop all members at one height',
  ],
  precheck: async (context) => {
    const { leader } = await waitUntilHealthy(context, clusterIn(context), { timeoutMs: backTimeoutMs })
    const cluster = { members: context.nodes, leader }
    if (hasNewBuild(context)) await beforeNewBuild(context, cluster)
    await beforeLeaderLeaves(context, cluster)
    await refuseChanged(context, context.nodes, 'the same command')
  },
  apply: async (context) => {
    await mustPassFences(context, context.nodes)
    await onEach(context.nodes, (host) => holdNewImages(context, host))
    await onEach(context.nodes, (host) => runOk(context, host, noteOwner(context, host)))
    const armed = armedIn(context)
    if (armed !== undefined) await armSwitches(context)
    const stop = await holdMembers(context, context.nodes, holderIn(context), armed)
    return whileStartable(context, context.nodes, async (confirmDa) => {
      const seen = await probeMembers(context, context.nodes)
      const leader = seen.find(({ isLeader }) => isLeader)?.host
      if (leader === undefined || !seen.every(isIn))
        throw stuck(
          'not every member runs, so evha cannot stop them at one height',
          'type the command again when all members are healthy',
        )
      await confirmDa()
      return { height: await stopAtOneHeight(context, leader, stop), leader: leader.spec.name }
    })
  },
  verify: async (context, { height, leader = '' } = {}) => {
    if (height === undefined) return notYet('evha has not seen the members stop at one height')
    const logged = await lastLogged(context)
    const { binary, image, client } = askedOf(context)
    if (logged > height && (binary ?? image ?? client) !== undefined)
      throw stuck(
        `the leader made block ${logged} while the members stopped at ${height}`,
        advice`${cited('check', { fix: true })} installs the guards, which prevent that; then type the command again`,
      )
    return done({ height: Math.max(height, logged), leader })
  },
  keepsJournal: 'first',
}

/** Wallets leave a client before its restart. */
const besideClients = (context: Context, work: () => Promise<unknown>) =>
  askedOf(context).client === undefined
    ? work()
    : withoutIntake(context, { ...stoppingOf(context, context.nodes), insists: true }, work)

async function giveAll(context: Context, files: 'new' | 'old', armed?: Armed): Promise<void> {
  await onEach(context.nodes, (host) =>
    runOk(context, host, carefulOn(host, armed)(giveFiles(context, host, files))),
  )
  await besideClients(context, () =>
    onEach(context.nodes, (host) => restartMemberClient(context, host, 'stay')),
  )
}

export const swapAll: Step<'swapAll', RestartFacts> = {
  name: 'swapAll',
  plan: () => ['put the new files in place on every member'],
  precheck: async (context) => {
    await mustOwn(context)
    for (const host of context.nodes)
      if (await isUnitUp(context, host))
        throw stuck(
          `${armedIn(context) ? 'its dead-man switch or ' : ''}somebody has started ${host.spec.name}`,
          'type the command again when all members are healthy',
        )
  },
  apply: async (context) => {
    await giveAll(context, 'new', armedIn(context))
    await onEach(context.nodes, (host) => seeMemberClient(context, host))
    // The operator halts a chain in order to change its hosts.
    if (askedOf(context).halt) await endRestoring(context, context.nodes, 'keep')
    return {}
  },
  verify: (context, measured) =>
    Promise.resolve(
      measured === undefined
        ? notYet('some members may not have their new files yet')
        : done({ halts: askedOf(context).halt === true }),
    ),
  keepsJournal: 'first',
}

export const weighStart: Step<'weighStart', RestartFacts> = {
  name: 'weighStart',
  plan: () => ['show the height at which the chain is halted'],
  ...readsOnly,
  verify: (context) => {
    const { height } = fact(context, 'haltAll')
    return Promise.resolve(
      done({
        digest: boundDigest({ run: context.run, height }),
        evidence: [
          [
            'the chain',
            `is halted after block ${height}; systemd refuses to start a member, also after a reboot`,
          ],
          ['to go back', '`evha abort` starts the members with their old files'],
        ],
      }),
    )
  },
}

async function startEach(context: Context, side: FileSide): Promise<void> {
  await onEach(context.nodes, async (host) => {
    // Up to 0.8.0 the stop has disabled the unit.
    if (armedIn(context) === undefined) await runOk(context, host, enableUnit(host.spec.unit))
    await runOk(context, host, startWith(context, host, side))
  })
}

/** After the commit the source's switch would start its member with whatever files it finds. */
async function endSourceSwitch(context: Context): Promise<void> {
  if (armedIn(context)?.hosts.includes(context.source))
    await runOk(context, context.source, endDeadMan(context.source.spec))
}

/** The cluster at the pace that its files have now, and the time that its start may take. */
async function asStarted(context: Context): Promise<[RunningCluster, { timeoutMs: number }]> {
  const cluster = clusterIn(context)
  const { blockTimeMs, lazyMode, lazyIntervalMs } = await configOn(context, context.source)
  return [
    { ...cluster, chain: { ...cluster.chain, blockTimeMs, lazyIntervalMs: lazyMode ? lazyIntervalMs : 0 } },
    { timeoutMs: backTimeoutMs + daWaitMs(context.facts.weighRestart?.daAnswerMs) },
  ]
}

export const startAll: Step<'startAll', RestartFacts> = {
  name: 'startAll',
  plan: () => ['start all members, and wait until each is healthy'],
  precheck: mustOwn,
  apply: async (context) => {
    if (askedOf(context).halt) await mustPassFences(context, context.nodes)
    if (armedIn(context) !== undefined) await chooseNew(context)
    await startEach(context, 'next')
    await endSourceSwitch(context)
    if (context.dryRun) return { nodes: [] }
    const startedMs = context.now()
    const [cluster, waits] = await asStarted(context)
    const tends = context.nodes.map((host) => refusing(context, host))
    const healthy = () =>
      waitUntilHealthy(context, cluster, {
        ...waits,
        beside: async (seen) => void (await Promise.all(tends.map((tend) => tend(seen)))),
      })
    const { head } = await healthy()
    const allVotingMs = context.now() - startedMs
    const gapMs = await gapSince(context, context.source, { noted: fact(context, 'haltAll') }, head)
    const users = await seenUsers(context)
    if (hasNewBuild(context) && (await needsLiveTest(context, context.source)))
      await proveHold(context, {
        host: context.source,
        pace: cluster.chain,
        leader: async () => (await healthy()).leader,
      })
    const { leader } = fact(context, 'haltAll')
    return {
      ...users,
      nodes: context.nodes.map(({ spec: { name } }) => ({
        node: name,
        led: name === leader,
        gapMs,
        allVotingMs,
        ok: true,
      })),
    }
  },
  verify: (_context, measured) =>
    Promise.resolve(
      measured?.nodes === undefined
        ? notYet('evha has not seen every member healthy yet')
        : done({ ...measured, nodes: measured.nodes }),
    ),
}

/** The old files replace the new ones, also those that the operator has edited during the halt. */
async function keepEditsOfHalt(context: Context, host: Host): Promise<void> {
  const listing = await listStartFiles(context, host)
  for (const { path, now, next } of listing.kept)
    if (now !== next && editedIn(listing).includes(path))
      await runOk(context, host, keepIfEdited(context, host.spec, path, []))
}

/** Returns why the members keep the files that they have; null when they have the old ones. */
async function goBack(context: Context, seen: readonly MemberStatus[]): Promise<WhyNot | null> {
  const { haltAll: stopped, swapAll: swapped } = context.facts
  if (stopped === undefined) return null
  // That host may have a block of the new files.
  if (swapped !== undefined && context.nodes.length < context.runbook.nodes.length)
    return new WhyNot('a host does not answer')
  if (highestHead(seen) > stopped.height) return new WhyNot('the chain has continued')
  await (await holdMembers(context, context.nodes, holderIn(context)))()
  if ((await lastLogged(context)) > stopped.height) return new WhyNot('the chain has continued')
  if (askedOf(context).halt) await onEach(context.nodes, (host) => keepEditsOfHalt(context, host))
  await giveAll(context, 'old')
  return null
}

/** After a block with the new files the old ones may compute another state, so then the new ones stay. */
export const startOld: Step<'startOld', RestartFacts> = {
  name: 'startOld',
  withoutLost: 'any',
  plan: () => ['give every member its old files, unless the chain has continued; start all'],
  apply: async (context) => {
    const seen = await probeMembers(context, context.nodes)
    const answers = (name: string) => seen.some(({ host, unit }) => host.spec.name === name && unit !== null)
    const lost = context.runbook.nodes.flatMap(({ name }) => (answers(name) ? [] : name))
    const reached = onlyNodes(context, answers)
    if (!(await isOwner(reached))) return { leftBehind: [] }
    if (await hasChosenOld(reached)) {
      await besideClients(reached, () => returnAll(reached))
      const leftBehind = lost.map(
        (name) =>
          `${name} did not answer; unless its dead-man switch has started it: \`evha repair RUNBOOK ${name}\``,
      )
      return { leftBehind }
    }
    await endSourceSwitch(reached)
    const notBack = await goBack(reached, seen)
    if (askedOf(context).halt) await renewRecords(reached, reached.nodes, reached.nodes)
    await startEach(reached, notBack === null || context.facts.swapAll === undefined ? 'now' : 'next')
    return {
      leftBehind: [
        ...(notBack === null
          ? []
          : [
              `the members keep the new files, because ${notBack.why}; \`evha check RUNBOOK\` shows their state`,
            ]),
        ...lost.map(
          (name) => `${name} did not answer, and may stay stopped: \`evha repair RUNBOOK ${name}\``,
        ),
      ],
    }
  },
  verify: async (context, { leftBehind } = {}) => {
    if (leftBehind === undefined) return notYet('some members may not have been started yet')
    // A member that stays out needs `repair`, and that needs this run to be over.
    const healthy =
      leftBehind.length === 0 ? await healthyWithin(context, ...(await asStarted(context))) : null
    return done({
      leftBehind: healthy instanceof WhyNot ? [`${healthy.why}; type \`evha check RUNBOOK\``] : leftBehind,
    })
  },
  keepsJournal: 'first',
}
