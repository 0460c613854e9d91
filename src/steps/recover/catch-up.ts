import { hostPort } from '../../base/host-port.ts'
import { effectiveConfig } from '../../evnode/config/effective.ts'
import { tooFarBack } from '../../evnode/log/errors.ts'
import { counterKeys } from '../../evnode/rpc/rpc.ts'
import { followDropIn } from '../../evnode/unit/full-node.ts'
import { heightOf } from '../shared/chain/head.ts'
import { readLastFatalError } from '../shared/cluster/members.ts'
import { stopForGood } from '../shared/cluster/stop.ts'
import { holdsContainer } from '../shared/container/contained.ts'
import { updateLauncher } from '../shared/container/way-back.ts'
import { counterOf } from '../shared/da/progress.ts'
import { daStartDir } from '../shared/da/start-height.ts'
import { backFlag } from '../shared/evm/client-start.ts'
import { stopFullNode } from '../shared/evm/warm-up/end.ts'
import { installHold } from '../shared/host/fence/hold.ts'
import { readNodeFiles } from '../shared/host/systemd/started-node.ts'
import { startAgain } from '../shared/host/systemd/systemd.ts'
import { unitStateOn } from '../shared/host/systemd/unit-state.ts'
import { orNull, runOk, stuck, until } from '../shared/run-command.ts'
import { done, fact, type Host, notYet, type Step } from '../shared/step.ts'
import type { RecoverFacts } from './facts.ts'
import { hold } from './hold.ts'
import { livePeers } from './lost.ts'
import { fencedIn, hostNamed, type RecoverContext } from './survey.ts'
import { warmUpAddress, withWarmUp } from './warm-ups.ts'

/** A node may wait 30 s for its peers before it fetches anything (node.md: P2P wait). */
const progressMs = 45_000
/** A node that has every known block gets this long for one that only its peers know. */
const quietMs = 4_000
const fetchMaxMs = 60 * 60_000

/** The node checks each block that it fetches, and a full node signs nothing. The next ranking judges the result. */
export const catchUp: Step<'catchUp', RecoverFacts> = {
  name: 'catchUp',
  plan: () => [
    'start the node with the best store as a full node, until it has read DA and has the blocks of its peers; then stop it',
  ],
  apply: async (context) => {
    const host = hostNamed(context, fact(context, 'rankStores').best)
    const { spec } = host
    const files = await readNodeFiles(context, host)
    const { p2pListen, p2pPeers } = effectiveConfig(files)
    if ((await withWarmUp(context, [host])).length > 0) await stopFullNode(context, host)
    if (holdsContainer(files.unit)) await updateLauncher(context, host)
    const peers = await servingPeers(context, host, p2pPeers)
    const dropIn = followDropIn(
      files.unit,
      {
        home: spec.home,
        binary: spec.binary,
        p2pListen,
        p2pPeers: peers,
        rpcAddress: hostPort(spec.rpc.host, spec.rpc.port),
        besideRaft: true,
      },
      daStartDir(spec),
    )
    await runOk(context, host, installHold(spec, 'recover', context.run, dropIn))
    const isStarted = (await orNull(context, () => runOk(context, host, startAgain(spec.unit)))) !== null
    const refusal = isStarted ? await fetched(context, host, peers.length === 0 ? 0 : quietMs) : ''
    await hold(context, host)
    await stopForGood(context, host)
    // The single sequencer would fail in the same way, after the point of no return.
    if (refusal !== '')
      throw stuck(
        `${spec.name}: its execution client is ahead of its store and does not go back; the node said: ${refusal}`,
        `restart the execution client of ${spec.name} with ${backFlag}; then \`evha resume\``,
      )
    return { epoch: context.epoch }
  },
  verify: (_context, measured) =>
    Promise.resolve(
      measured?.epoch === undefined
        ? notYet('the node has not run as a full node yet')
        : done({ epoch: measured.epoch }),
    ),
  keepsJournal: 'first',
}

async function servingPeers(
  context: RecoverContext,
  host: Host,
  listed: readonly string[],
): Promise<string[]> {
  const others = fencedIn(context).filter((one) => one !== host)
  const warmUps = await Promise.all(
    (await withWarmUp(context, others)).map((one) => warmUpAddress(context, one)),
  )
  return [...livePeers(context, listed, fact(context, 'rankStores').running), ...warmUps]
}

/** Returns when head and DA-included height no longer rise: '', or the error of a node whose execution client refuses its store. */
async function fetched(context: RecoverContext, host: Host, lingerMs: number): Promise<string> {
  const { published, onDa = 0 } = fact(context, 'rankStores')
  let [head, included, risenMs, refusal] = [0, 0, context.now(), '']
  await until(context, { timeoutMs: fetchMaxMs, everyMs: 200 }, async () => {
    const now = (await heightOf(context, host)) ?? 0
    if (now === 0) {
      const said = await readLastFatalError(context, host, [(await unitStateOn(context, host)).invocation])
      if (tooFarBack.test(said)) refusal = said
    }
    if (now > head) [head, risenMs] = [now, context.now()]
    const read = (await counterOf(context, host, counterKeys.included)) ?? 0
    if (read > included) [included, risenMs] = [read, context.now()]
    context.passing(`${host.spec.name} has block ${head}, and has seen ${included} on DA`)
    const patienceMs = head > 0 && head >= published && included >= onDa ? lingerMs : progressMs
    return refusal !== '' || context.now() - risenMs >= patienceMs ? true : null
  })
  return refusal
}
