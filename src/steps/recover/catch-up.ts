import { hostPort } from '../../base/host-port.ts'
import { effectiveConfig } from '../../evnode/config/effective.ts'
import { followDropIn } from '../../evnode/unit/full-node.ts'
import { heightOf } from '../shared/chain/head.ts'
import { stopForGood } from '../shared/cluster/stop.ts'
import { holdsContainer } from '../shared/container/contained.ts'
import { daStartDir } from '../shared/da/start-height.ts'
import { installHold } from '../shared/host/fence/hold.ts'
import { readNodeFiles } from '../shared/host/systemd/started-node.ts'
import { startAgain } from '../shared/host/systemd/systemd.ts'
import { orNull, runOk, until } from '../shared/run-command.ts'
import { done, fact, type Host, notYet, type Step } from '../shared/step.ts'
import type { RecoverFacts } from './facts.ts'
import { hold } from './hold.ts'
import { hostNamed, type RecoverContext } from './survey.ts'

/** A node may wait 30 s for its peers before it fetches anything (node.md: P2P wait). */
const progressMs = 45_000
/** A node that has every known block gets this long for one that only its peers know. */
const quietMs = 4_000
const fetchMaxMs = 60 * 60_000

/** The node checks each block that it fetches, and a full node signs nothing. The next ranking judges the result. */
export const catchUp: Step<'catchUp', RecoverFacts> = {
  name: 'catchUp',
  plan: () => [
    'start the node with the best store as a full node, until it has the blocks of DA and of its peers; then stop it',
  ],
  apply: async (context) => {
    const host = hostNamed(context, fact(context, 'rankStores').best)
    const { spec } = host
    const files = await readNodeFiles(context, host)
    const { p2pListen, p2pPeers } = effectiveConfig(files)
    const dropIn = followDropIn(
      files.unit,
      {
        home: spec.home,
        binary: spec.binary,
        p2pListen,
        p2pPeers: [...new Set([...p2pPeers, ...context.runbook.p2p.fullNodes])],
        rpcAddress: hostPort(spec.rpc.host, spec.rpc.port),
        besideRaft: true,
      },
      holdsContainer(files.unit) ? null : daStartDir(spec),
    )
    await runOk(context, host, installHold(spec, 'recover', context.run, dropIn))
    if ((await orNull(context, () => runOk(context, host, startAgain(spec.unit)))) !== null)
      await fetched(context, host)
    await hold(context, host)
    await stopForGood(context, host)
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

/** Returns when the head no longer rises. */
async function fetched(context: RecoverContext, host: Host): Promise<void> {
  const { published } = fact(context, 'rankStores')
  let [head, risenMs] = [0, context.now()]
  await until(context, { timeoutMs: fetchMaxMs, everyMs: 200 }, async () => {
    const now = (await heightOf(context, host)) ?? 0
    if (now > head) [head, risenMs] = [now, context.now()]
    context.passing(`${host.spec.name} has block ${head}`)
    const patienceMs = head > 0 && head >= published ? quietMs : progressMs
    return context.now() - risenMs > patienceMs ? true : null
  })
}
