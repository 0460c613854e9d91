import { heightOf } from '../../../chain/head.ts'
import { runbookRoute, whileDaAnswers } from '../../../chain/needs-da.ts'
import { offlineHeight } from '../../../chain/offline-height.ts'
import { holdMembers } from '../../../cluster/stop/all.ts'
import { deadManWasFirst, fencingToken, whileArmed } from '../../../host/dead-man/commands.ts'
import { storeTree } from '../../../host/files/tree.ts'
import { highestInRaftLogOf, isRaftLogReadable } from '../../../host/raft-heights.ts'
import { isUnitUp } from '../../../host/systemd/unit-state.ts'
import { syncStore } from '../../../host/transfer/store.ts'
import { onEach, runCommand, runOk, stuck, until } from '../../../step-kit/run-command.ts'
import { done, fact, type Host, notYet, type Step } from '../../../step-kit/step.ts'
import { holdInWords, withoutIntake } from '../../../traffic/intake.ts'
import type { ReplaceFacts } from '../facts.ts'
import { hostsThat, type ReplaceContext, waitingIn } from './sides.ts'
import { runsAgain, setAside } from './swap.ts'

/** How long to wait for a block on a slow chain. */
const freshWaitMaxMs = 3_000

/**
 * Stops all members at once, right after a block, so that none has begun the next one. A block in a Raft log but in no
 * store would be signed a second time; the old members, which have that log, then continue. After this step only evha
 * or its dead-man can start any of them.
 */
export const stopMembers: Step<'stopMembers', ReplaceFacts> = {
  name: 'stopMembers',
  plan: ({ runbook }) => [
    'on each member that stays: refuse every start of its unit',
    ...holdInWords(runbook),
    'right after a block stop all members that stay, check that they have stopped, and read the last block of each store and each Raft log',
    'set their Raft directories aside: none of them can start until the old or the new member list is chosen',
  ],
  // A member with a damaged log does not start again, and the old cluster may need it.
  precheck: async (context) => {
    if (context.dryRun) return
    await onEach(hostsThat(context, 'stays'), async (host) => {
      if (!(await isRaftLogReadable(context, host))) throw logUnread(host)
    })
  },
  apply: async (context) => {
    const staying = hostsThat(context, 'stays')
    const key = fencingToken(context)
    const pace = fact(context, 'check')
    const starters = { hosts: staying, routeOf: runbookRoute, answerMs: pace.daAnswerMs }
    const stop = await holdMembers(context, staying, 'replace', { key, hosts: staying })
    await whileDaAnswers(context, starters, (confirmDa) =>
      withoutIntake(context, { who: staying, pace, until: 'empty' }, async () => {
        await freshBlock(context, staying)
        await confirmDa()
        await stop()
      }),
    )
    const [stores, logs] = await Promise.all([
      onEach(staying, (host) => offlineHeight(context, host)),
      onEach(staying, (host) => lastLogged(context, host)),
      // The new Raft logs are empty, so nothing could give back what a power cut takes from these stores.
      onEach(staying, (host) => runOk(context, host, syncStore(storeTree(host.spec)))),
    ])
    const height = Math.max(...Object.values(stores))
    const ahead = Object.entries(logs).find(([, logged]) => logged > height)
    if (ahead !== undefined)
      throw stuck(`block ${ahead[1]} is in the Raft log of ${ahead[0]} and in no store yet`)
    const full = Object.keys(stores).filter((name) => context.dryRun || stores[name] === height)
    const needed = waitingIn(context).count + 1
    if (full.length < needed || !full.includes(context.source.spec.name))
      throw stuck(
        `only ${full.join(', ')} had block ${height}; the new cluster needs ${needed} members with that block, ${context.source.spec.name} among them`,
      )
    await onEach(staying, async (host) => {
      const { spec } = host
      const { exitCode, stderr } = await runCommand(context, host, whileArmed(spec, key, setAside(spec)))
      if (exitCode === deadManWasFirst || exitCode === runsAgain)
        throw stuck(`${spec.name} was started again as it was, before it could switch to the new member list`)
      if (exitCode !== 0)
        throw stuck(
          `${spec.name}: its Raft directory could not be set aside: ${stderr.trim().split('\n').at(-1) ?? ''}`,
        )
    })
    return { height, full }
  },
  verify: async (context, measured) => {
    const up = await stillUp(context, hostsThat(context, 'stays'))
    if (up.length > 0) return notYet(`${up.join(', ')}: the node still runs`)
    const { height, full } = measured ?? {}
    return height === undefined || full === undefined
      ? notYet('the last block was not read')
      : done({ height, full })
  },
  keepsJournal: 'first',
}

const logUnread = ({ spec: { name } }: Host) =>
  stuck(
    `the Raft log of ${name} cannot be read, and may have a block that is in no store; repair that member first`,
  )

async function lastLogged(context: ReplaceContext, host: Host): Promise<number> {
  const logged = await highestInRaftLogOf(context, host)
  // A dry run has stopped no node, so the log may be written meanwhile.
  if (logged === null && !context.dryRun) throw logUnread(host)
  return logged ?? Number.NaN
}

async function stillUp(context: ReplaceContext, hosts: readonly Host[]): Promise<readonly string[]> {
  const up = await onEach(hosts, (host) => isUnitUp(context, host))
  return Object.keys(up).filter((name) => up[name] === true)
}

/**
 * Waits for a new block until each of them has it, because a member without the last block cannot start with the
 * others.
 */
async function freshBlock(context: ReplaceContext, staying: readonly Host[]): Promise<void> {
  const first = await heightOf(context, context.source)
  const waitMs = Math.min(freshWaitMaxMs, 2 * fact(context, 'check').blockTimeMs)
  await until(context, { timeoutMs: waitMs, everyMs: 20 }, async () => {
    const heights = Object.values(await onEach(staying, (host) => heightOf(context, host)))
    const height = Math.max(...heights.map((one) => one ?? 0))
    return height > (first ?? 0) && heights.every((one) => one === height) ? true : null
  })
}
