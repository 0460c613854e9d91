import { effectiveConfig } from '../../evnode/config/effective.ts'
import { putBestInPlace } from '../shared/alone/best-store.ts'
import { downtimeAfter } from '../shared/chain/downtime.ts'
import { heightOf } from '../shared/chain/head.ts'
import { readLastFatalError } from '../shared/cluster/members.ts'
import { backTimeoutMs } from '../shared/cluster/start.ts'
import { releaseHolds } from '../shared/host/fence/hold.ts'
import { putKeyBack } from '../shared/host/fence/key-aside.ts'
import { givePermit } from '../shared/host/fence/permits.ts'
import { installInOrder } from '../shared/host/files/install-file.ts'
import { configOn, readNodeFiles } from '../shared/host/systemd/started-node.ts'
import { enableUnit, startAgain } from '../shared/host/systemd/systemd.ts'
import { isUnitUp, unitStateOn } from '../shared/host/systemd/unit-state.ts'
import { helpersLeft } from '../shared/member/helpers.ts'
import { dropInFor } from '../shared/member/install-base.ts'
import { leaveRaft } from '../shared/member/own-config.ts'
import { runOk, until } from '../shared/run-command.ts'
import { done, fact, notYet, type Step } from '../shared/step.ts'
import { release } from '../shared/traffic/intake.ts'
import { routeAtEnd } from '../shared/traffic/keep-route.ts'
import { single } from '../shared/traffic/proxy-config.ts'
import type { RecoverFacts } from './facts.ts'
import { livePeers, stillRunning } from './lost.ts'
import { keptAt, leaving } from './retire.ts'
import { fencedIn, hostNamed, type RecoverContext } from './survey.ts'

const sequencerOf = (context: RecoverContext) => hostNamed(context, fact(context, 'rankStores').sequencer)

export const startSingle: Step<'startSingle', RecoverFacts> = {
  name: 'startSingle',
  plan: () => ['put the best store in place, switch Raft off in unit and evnode.yaml, and start the node'],
  precheck: async (context) => {
    await stillRunning(context, fact(context, 'weighRecover'))
  },
  apply: async (context) => {
    const host = sequencerOf(context)
    const { spec } = host
    // In a dry run the member was not stopped.
    const isSingle = fact(context, 'weighRecover').roles[spec.name] === 'single'
    if ((isSingle || !context.dryRun) && (await isUnitUp(context, host))) return undefined
    // The permit comes before the configuration: a node without Raft and without it counts as a second signer.
    for (const command of [
      putBestInPlace(spec),
      givePermit(spec, 'single', 'durable'),
      ...leaving(spec, context.run),
    ])
      await runOk(context, host, command)
    await installInOrder(context, host, [dropInFor(spec, 'single')])
    const files = await readNodeFiles(context, host)
    await leaveRaft(context, host, files, {
      peers: livePeers(context, effectiveConfig(files).p2pPeers),
      keptAt: keptAt(spec, context.run),
    })
    for (const command of [
      putKeyBack(spec),
      releaseHolds(spec, 'recover'),
      enableUnit(spec.unit),
      startAgain(spec.unit),
    ])
      await runOk(context, host, command)
    return undefined
  },
  verify: async (context) => {
    const host = sequencerOf(context)
    const { name, unit } = host.spec
    if (!(await isUnitUp(context, host))) return notYet(`${name}: ${unit} does not run`)
    return (await configOn(context, host)).raft.enable
      ? notYet(`${name}: Raft is still on`)
      : done({ node: name })
  },
  irreversible: 'the single sequencer produces blocks that the members do not have',
  keepsJournal: 'first',
}

export const seeSingleBlock: Step<'seeSingleBlock', RecoverFacts> = {
  name: 'seeSingleBlock',
  plan: () => ["wait for a new block, and lead users' requests to the sequencer"],
  apply: async (context) => {
    const source = sequencerOf(context)
    const { lost } = fact(context, 'weighRecover')
    const nodes = context.nodes.filter(({ spec }) => !lost.includes(spec.name))
    const peers = context.runbook.nodes.filter(({ name }) => name !== source.spec.name)
    // A lost member may come back and answer as a leader, so the proxies forget it until the next migration.
    const listed = context.runbook.nodes.filter(({ name }) => !lost.includes(name))
    const runbook = { ...context.runbook, source: source.spec, nodes: listed, peers }
    const scene = { ...context, source, nodes, runbook }
    await nextBlock(context)
    const route = await routeAtEnd(scene)
    await release(scene, single)
    const isMoved = source !== context.source && context.runbook.traffic.route === null
    const moved = `transactions must go to ${source.spec.name} (${source.spec.address}) now, and full nodes need it as a peer`
    return { ...route, notes: [...(route.notes ?? []), ...(isMoved ? [moved] : [])] }
  },
  verify: async (context, measured) => {
    const host = sequencerOf(context)
    const { name, unit } = host.spec
    const { target, heights } = fact(context, 'rankStores')
    const height = (await heightOf(context, host)) ?? 0
    if (measured === undefined) return notYet('the route of the users was not checked yet')
    if (height <= target) {
      const { invocation } = await unitStateOn(context, host, unit)
      const said = await readLastFatalError(context, host, [invocation])
      return notYet(`${name}: no block above ${target}${said === '' ? '' : `: ${said}`}`)
    }
    const standstill = name in heights ? await downtimeAfter(context, host, target) : null
    const helpers = await helpersLeft(context, fencedIn(context))
    return done({ ...measured, node: name, height, helpers, ...(standstill === null ? {} : { standstill }) })
  },
  irreversible: 'the single sequencer produces',
  keepsJournal: 'first',
}

function nextBlock(context: RecoverContext): Promise<true | null> {
  const timeoutMs = backTimeoutMs + (fact(context, 'check').lazyIntervalMs ?? 0)
  return until(context, { timeoutMs, everyMs: 100 }, async () =>
    ((await heightOf(context, sequencerOf(context))) ?? 0) > fact(context, 'rankStores').target ? true : null,
  )
}
