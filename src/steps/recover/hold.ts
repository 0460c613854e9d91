import { advice, cited } from '../../base/advice.ts'
import { type Command, changes, script } from '../../base/command.ts'
import { EvhaError } from '../../base/errors.ts'
import { untilFollowersRead } from '../../chain/da/progress.ts'
import { heightOf } from '../../chain/head.ts'
import { isIn, probeMembers } from '../../cluster/members.ts'
import { dropBest } from '../../cluster/single/best-store.ts'
import { finalityAtStop } from '../../cluster/single/keep-finality.ts'
import { holdMembers } from '../../cluster/stop/all.ts'
import { stopForGood } from '../../cluster/stop/member.ts'
import { afterRelease, heldBy, releaseHolds } from '../../host/fence/hold.ts'
import { endRestoring, restoreTried } from '../../host/start-files/start-files.ts'
import { configOn } from '../../host/systemd/started-node.ts'
import { isUp } from '../../host/systemd/systemd.ts'
import { unitStateOn } from '../../host/systemd/unit-state.ts'
import { onEach, orNull, runOk } from '../../step-kit/run-command.ts'
import { done, fact, type Host, notYet, type Step } from '../../step-kit/step.ts'
import { holdAndSeal, holdInWords, runningFirst } from '../../traffic/intake.ts'
import { soundAmong } from './compare.ts'
import type { RecoverFacts } from './facts.ts'
import { dropCopy } from './recompute.ts'
import { restoreRolledBackBlocks } from './rolled-back-blocks.ts'
import { triedFiles } from './starts.ts'
import { fencedIn, having, isBehindClient, type RecoverContext } from './survey.ts'

const isHeld = async (context: RecoverContext, host: Host) =>
  (await heldBy(context, host, 'recover')) === context.run

/** Throws when another recovery has started the node since: the ranking of this one would be out of date. */
export async function mustHold(context: RecoverContext, host: Host): Promise<void> {
  if (await isHeld(context, host)) return
  throw new EvhaError({
    kind: 'locked',
    message: `${host.spec.name} is no longer fenced by this run, and may have run since`,
    changedAnything: 'no',
    retryable: false,
    hint: advice`${cited('recover')} begins again`,
  })
}

export const stopMembers: Step<'stopMembers', RecoverFacts> = {
  name: 'stopMembers',
  plan: ({ runbook }) => [
    'on each host that answers: refuse every start of its unit',
    ...holdInWords(runbook),
    'stop the members, the leader first',
  ],
  apply: async (context) => {
    const hosts = fencedIn(context)
    for (const single of having(context, fact(context, 'weighRecover'), 'single'))
      if (await isBehindClient(context, single)) await stopForGood(context, single)
    const led = await letReadDa(context, hosts)
    const sound = led === null ? [] : await soundAmong(context, hosts)
    if (led === null)
      await onEach(hosts, (host) => orNull(context, () => restoreRolledBackBlocks(context, host)))
    const scene = { ...context, nodes: hosts }
    const stop = await holdMembers(scene, hosts, 'recover')
    const heads = await onEach(hosts, (host) => heightOf(context, host))
    const running = hosts.filter(({ spec }) => heads[spec.name] !== null)
    const finality =
      led === null ? null : await finalityAtStop({ ...context, nodes: running }, led.leader, led.pace)
    // Without a quorum nobody seals, and the proxies hold requests by themselves.
    if (running.length >= context.quorum)
      await holdAndSeal(scene, {
        who: runningFirst(running, hosts),
        pace: fact(context, 'check'),
        until: 'empty',
        insists: true,
        ...(finality?.lastly && led?.followers.includes(context.source) ? { lastly: finality.lastly } : {}),
      })
    // The store of any other node reads DA later, in the downtime.
    const readDa = (await finality?.readDa()) ?? []
    await stop()
    return { readDa, sound }
  },
  verify: async (context, measured) => {
    const hosts = fencedIn(context)
    for (const host of hosts) {
      const { name, unit } = host.spec
      const state = await unitStateOn(context, host, unit)
      if (!(await isHeld(context, host)) || state.needsReload)
        return notYet(`${name}: ${unit} can still be started`)
      if (isUp(state)) return notYet(`${name}: ${unit} is ${state.active}`)
    }
    const { readDa = [], sound = [] } = measured ?? {}
    return done({ stopped: hosts.map(({ spec }) => spec.name), readDa, sound })
  },
  keepsJournal: 'first',
}

/** A single sequencer never reads DA. While a cluster produces, its followers can do that without downtime. */
async function letReadDa(context: RecoverContext, hosts: readonly Host[]) {
  const members = (await probeMembers(context, hosts)).filter(isIn)
  const leader = members.find(({ isLeader }) => isLeader)?.host
  if (leader === undefined) return null
  const followers = members.flatMap(({ host }) => (host === leader ? [] : [host]))
  const pace = await configOn(context, leader)
  const behind = await untilFollowersRead(context, hosts, followers, pace)
  return { leader, pace, followers: followers.filter(({ spec }) => !behind.includes(spec.name)) }
}

export const startAgain: Step<'startAgain', RecoverFacts> = {
  name: 'startAgain',
  withoutLost: 'any',
  plan: () => ['on each host that this run has fenced: let its unit start again, and start the member'],
  apply: async (context) => {
    const seen = context.facts.weighRecover
    if (seen === undefined) return { started: [] }
    // A node without Raft would sign beside the cluster, so it stays stopped.
    const members = having(context, seen, 'member')
    const started = await onEach(context.nodes, async (host) => {
      const { spec } = host
      if (!(await isHeld(context, host))) return false
      // It may still run as a full node.
      if (context.facts.rankStores !== undefined) await stopForGood(context, host)
      await dropCopy(context, host)
      if (!members.includes(host) && seen.roles[spec.name] !== undefined) {
        await runOk(context, host, releaseHolds(spec, 'recover'))
        return false
      }
      await runOk(context, host, dropBest(spec))
      await runOk(context, host, restoreTried(context, spec, triedFiles, releaseAndStart(spec)))
      return true
    })
    return {
      started: Object.keys(started).filter((name) => started[name] === true),
      ...(await endRestoring(context, context.nodes, 'remove')),
    }
  },
  verify: async (context, measured) => {
    const held = await onEach(context.nodes, (host) => isHeld(context, host))
    const left = Object.keys(held).filter((name) => held[name] === true)
    return left.length === 0
      ? done({ started: [], ...measured })
      : notYet(`${left.join(', ')}: the node is still fenced`)
  },
}

const releaseAndStart = (spec: Host['spec']): Command =>
  afterRelease(
    spec,
    'recover',
    changes(
      `let ${spec.unit} start again, and start it`,
      script(
        '. unit-control.sh\nif systemctl --quiet is-enabled "$1"; then start_unit "$1" || true; fi',
        spec.unit,
      ),
    ),
  )
