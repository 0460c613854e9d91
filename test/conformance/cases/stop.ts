import { objectOr } from '../../../src/evnode/json.ts'
import type { RunningNode } from '../../lab/standin/running-node.ts'
import { until } from '../../lab/standin/until.ts'
import { aCase, type Case } from '../case.ts'
import type { Ground } from '../ground.ts'
import { counterOn, includes, lateDa, pace } from './late-da.ts'
import { endpointOf, post } from './queue.ts'

const submitted = 'successfully submitted items to DA layer'
const steps = [
  'executor stopped',
  'reaper stopped',
  'DA layer submission failed',
  submitted,
  'submitter stopped',
  'full node halted successfully',
]

const timedOut = 'shutdown timeout exceeded'

/** What the node did after the signal, in order. At its time limit the last two steps race with its exit. */
function stepsOf({ stderr }: RunningNode): string[] {
  const lines = stderr
    .slice(stderr.indexOf('shutting down node'))
    .split('\n')
    .map((line) => objectOr(line) ?? {})
  const named = lines
    .filter(({ message }) => steps.includes(String(message)))
    .map(({ message, itemType }) => (message === submitted ? `submitted ${itemType}` : String(message)))
  if (!stderr.includes(timedOut)) return [...new Set(named)]
  return [...new Set(named.filter((step) => !steps.slice(-2).includes(step))), timedOut]
}

/** A sequencer that has sealed one transaction. */
async function withTransaction(ground: Ground, ...flags: string[]) {
  const place = await ground.place(await ground.newHome('node'), 'node')
  const endpoint = await endpointOf(place)
  const node = ground.strictSingle(place, '--kv-endpoint', endpoint, ...flags)
  await node.until('produced')
  await post(endpoint, 'key', 1)
  const { height } = await node.until('produced', ({ transactions }) => transactions > 0)
  return { place, node, height }
}

const withheld = ['--evnode.da.batch_max_delay', '1h', '--evnode.da.batch_min_items', '100000']

async function stopped(ground: Ground, login: string) {
  const da = await lateDa(ground)
  const address = ['--evnode.da.address', `http://${login}${da.at}`]
  const { place, node, height } = await withTransaction(ground, ...withheld, ...address)
  const code = await node.stop()
  const landed = (await da.landed()).flatMap(({ heights }) => heights)
  ground.strictSingle(place, ...pace)
  return {
    code,
    steps: stepsOf(node),
    lastBlockOnDa: landed.includes(node.produced.at(-1) ?? 0),
    finalAfterNextStart: await includes(place, height),
  }
}

/** The stop of a single sequencer whose blocks are not all on DA. */
export const stopCases: readonly Case[] = [
  aCase('a stop with pending blocks, by WebSocket', 'the stop of the sequencer', (ground) =>
    stopped(ground, ''),
  ),
  aCase('a stop with pending blocks, by HTTP', 'the stop of the sequencer', (ground) =>
    stopped(ground, 'poll@'),
  ),
  aCase('a kill while data is later than headers', "a single sequencer's finality", async (ground) => {
    const da = await lateDa(ground)
    await da.set({ dataLateMs: 60_000 })
    const { place, node, height } = await withTransaction(ground, ...pace)
    const submits = (item: string, least: number) =>
      until(
        `the ${item} of block ${least} on DA`,
        async () => (await counterOn(place, `last-submitted-${item}-height`)) >= least || undefined,
      )
    await submits('header', height)
    await node.kill()
    await da.set({ dataLateMs: 0 })
    const next = ground.strictSingle(place, ...pace)
    await submits('data', height)
    // Ten of DA's block times, in each of which the included height could rise.
    await submits('header', (await next.until('produced')).height + 30)
    return { becomesFinal: (await counterOn(place, 'd')) >= height }
  }),
]
