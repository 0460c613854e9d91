import { textOf } from '../../../src/base/advice.ts'
import { explainError } from '../../../src/evnode/log/errors.ts'
import { singleFlags } from '../../lab/standin/place.ts'
import { lastLine } from '../../lab/standin/running-node.ts'
import { until } from '../../lab/standin/until.ts'
import { aCase, type Case } from '../case.ts'
import type { Ground } from '../ground.ts'
import type { Observation } from '../observation.ts'
import { type Mistake, mistakes, raftAddress, type Start } from './mistakes.ts'

/** Starts the node with a mistake, and again with the cure that `evha explain-log` prints for its last line. */
async function refused(ground: Ground, { make, cure }: Mistake): Promise<Observation> {
  const home = await ground.newHome('node-1')
  const place = await ground.place(home, 'node-1')
  const other = await ground.place(await ground.newHome('node-2'), 'node-2')
  const scene = { home, place, other, ground }
  const start = ({ flags = [], ...how }: Start) => ground.start(home, [...singleFlags(place), ...flags], how)
  const wrong = make(scene)
  const node = start(wrong)
  // A member without its peer makes no block, but it keeps standing for election.
  const runs = () => node.produced.length > 0 || node.stderr.split('restarting election').length > 3
  await until('an end, a block or three elections', () => !node.isUp || runs() || undefined)
  if (node.isUp) return { runs: true }
  const code = await node.ended()
  const said = node.last
  const advice = textOf(explainError(said)?.cure ?? '')
  if (cure !== undefined) {
    if (!advice.includes(cure.says)) throw new Error(`evha advises "${advice}", not "${cure.says}"`)
    const cured = cure.apply(wrong, scene)
    await start(cured).until(cured.flags?.findLast(isRaftSwitch) === raftOn ? 'bootstrapped' : 'produced')
  }
  return {
    code,
    last: ground.plain(said),
    namedBefore: node.stderr.includes(`Error: ${said}\n`),
    usage: node.stderr.includes('\nUsage:\n  testapp start [flags]\n'),
    explained: advice !== undefined,
  }
}

const raftOn = '--evnode.raft.enable=true'
const isRaftSwitch = (flag: string) => flag.startsWith('--evnode.raft.enable=')

/** Refusals of the node and their words. evha explains them and prevents most. */
export const refusalCases: readonly Case[] = [
  ...Object.entries(mistakes).map(([name, mistake]) =>
    aCase(`refused: ${name}`, 'explainError and check', (ground) => refused(ground, mistake)),
  ),
  aCase('refused: an unknown command', 'nodeCommands', async (ground) => {
    const { code, stderr } = await ground.run(['no-such-command'])
    return { code, last: lastLine(stderr) }
  }),
  aCase('net-info of a node that does not run', 'peerIdOf in its place', async (ground) => {
    const home = await ground.newHome('node', '--evnode.rpc.address', '127.0.0.1:9')
    const { code, stderr } = await ground.run(['net-info', '--home', home])
    return { code, last: lastLine(stderr), explained: explainError(lastLine(stderr)) !== undefined }
  }),
  aCase('accepted: old prefix, both spellings, aliases', 'nodeCommand', async (ground) => {
    const started: Record<string, boolean> = {}
    for (const alias of ['run', 'node']) {
      const home = await ground.newHome(alias)
      const place = await ground.place(home, alias)
      const node = ground.start(home, [...singleFlags(place), '--rollkit.node.block_time=50ms'], { alias })
      await node.until('produced', ({ height }) => height >= 2)
      started[alias] = (await node.stop()) === 0
    }
    return started
  }),
  aCase('accepted: self in raft.peers, the same address', 'raft.peers without self', async (ground) => {
    const home = await ground.newHome('node-1')
    const place = await ground.place(home, 'node-1')
    const other = await ground.place(await ground.newHome('node-2'), 'node-2')
    const peers = `${other.name}@${raftAddress(other)},${place.name}@${raftAddress(place)}`
    const node = ground.member(place, [place, other], '--evnode.raft.peers', peers)
    await node.until('bootstrapped')
    return { code: await node.stop() }
  }),
]
