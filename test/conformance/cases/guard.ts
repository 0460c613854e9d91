import { renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Entry } from '../../../lab/standin/raft/entry.ts'
import { encodeBlockState } from '../../../lab/standin/raft/format/block-state.ts'
import { encodeRequest } from '../../../lab/standin/raft/format/wire.ts'
import { storeIsOther } from '../../../src/evnode/log/errors.ts'
import { copyData } from '../../lab/standin/copy-chain.ts'
import { heightOf, memberFlags, type Place, reaches } from '../../lab/standin/place.ts'
import type { RunningNode } from '../../lab/standin/running-node.ts'
import { until } from '../../lab/standin/until.ts'
import { aCase, type Case } from '../case.ts'
import { at, type Ground } from '../ground.ts'
import { NotReachable, type Observation } from '../observation.ts'
import { isHeartbeat, PlayedMember, tellCommit } from '../played-member.ts'
import { sameHashes } from './cluster.ts'
import { endpointOf, post } from './queue.ts'

/** The stand-in as on a host with a guard; the real node ignores these. */
const strict = { EVHA_STANDIN_STRICT: '1' }
/** The test's own process answers the heartbeats, and may be busy. */
const patient = ['heartbeat', 'election', 'leader_lease'].flatMap((name) => [
  `--evnode.raft.${name}_timeout`,
  '1s',
])
/** Ten block times. */
const whileMs = 1_000
/** The hang is a race in the real node, so it may take more than one attempt. */
const hangAttempts = 4

interface Stage {
  readonly place: Place
  /** The height of its store before the cluster. */
  readonly last: number
  readonly played: readonly PlayedMember[]
  readonly start: (flags?: readonly string[], env?: Readonly<Record<string, string>>) => RunningNode
}

/** One node, whose other members are played. They do not listen yet. */
async function onStage(ground: Ground, others: number, work: (stage: Stage) => Promise<Observation>) {
  const { places, last } = await ground.chain(1)
  const place = at(places, 0)
  for (let k = 1; k <= others; k += 1) places.push(await ground.place(place.home, `played-${k}`))
  const played = places.slice(1).map((one) => new PlayedMember(one))
  const alone = [...memberFlags(place, places), '--evnode.p2p.peers=', ...patient]
  const start: Stage['start'] = (flags = [], env = {}) =>
    ground.start(place.home, [...alone, ...flags], { env: { ...strict, ...env } })
  try {
    return await work({ place, last, played, start })
  } finally {
    for (const one of played) one.close()
  }
}

const listen = (played: readonly PlayedMember[]) => Promise.all(played.map((one) => one.listen()))
const says = (node: RunningNode, words: string) =>
  until(words, () => node.stderr.includes(words) || undefined)
const isBarrier = ({ kind }: Entry) => kind === 'barrier'
const heightIn = (entry: Entry) => (entry.kind === 'block' ? entry.block.header.height : 0)

function holdWhere(played: readonly PlayedMember[], fits: (entry: Entry) => boolean): void {
  for (const one of played) one.holds = ({ entries }) => entries.some(fits)
}

/** The node makes exactly three blocks, and its store is put back before them. Returns its Raft log. */
async function loseThreeBlocks(ground: Ground, { place, last, played, start }: Stage): Promise<Entry[]> {
  const kept = await ground.peerOf(place.home, 'kept')
  const logged = () => played.flatMap(({ entries }) => entries)
  const third = () =>
    logged().find((entry) => heightIn(entry) === last + 3)?.index ?? Number.POSITIVE_INFINITY
  holdWhere(played, ({ index }) => index > third())
  await listen(played)
  const node = start()
  await node.until('produced', ({ height }) => height === last + 3)
  await node.kill()
  for (const one of played) one.close()
  copyData(kept, place.home)
  return logged()
}

/** Keeps the node a follower of the guard, with this commit index, until something is so. */
function feedUntil(place: Place, term: number, commit: number, isSo: () => Promise<boolean> | boolean) {
  return until(`the effect of commit index ${commit}`, async () => {
    await tellCommit(place, term, commit)
    return (await isSo()) || undefined
  })
}

async function seeWire(ground: Ground, { place, last, played, start }: Stage): Promise<Observation> {
  const heard = () => played.flatMap((one) => one.heard)
  const beats = () => heard().filter(({ request }) => isHeartbeat(request)).length
  holdWhere(played, isBarrier)
  await listen(played)
  const node = start()
  await until('a barrier', () => played[0]?.entries.find(isBarrier))
  const before = beats()
  await sleep(whileMs)
  const held = {
    heartbeatsPass: beats() > before,
    produced: node.produced,
    role: await ground.ask(place, '/raft/node'),
    ready: await ground.ask(place, '/health/ready'),
  }
  holdWhere(played, () => false)
  await reaches(place, last + 3)
  const sender = `${place.address}:${place.raftPort}`
  const matches = (...patterns: string[]) =>
    heard().filter(({ bytes }) => patterns.every((one) => bytes.includes(one, 0, 'latin1')))
  const entriesOf = ({ request }: ReturnType<typeof heard>[number]) =>
    request.type === 'append' ? request.entries : []
  const barriers = heard().filter((one) => entriesOf(one).some(isBarrier))
  const isSame = (some: readonly unknown[], others: readonly unknown[]) =>
    some.length > 0 && some.length === others.length && some.every((one) => others.includes(one))
  const term = String.fromCharCode(played[0]?.entries[0]?.term ?? 0)
  // A request with only a commit index has an empty list of entries in the real node, and none in the stand-in.
  const compared = heard().filter(
    (one) => one.request.type === 'vote' || isHeartbeat(one.request) || entriesOf(one).length > 0,
  )
  return {
    held,
    entries: played[0]?.entries.slice(0, 7).map(({ kind }) => kind) ?? [],
    typeBytes: [...new Set(heard().map(({ bytes }) => bytes[0] ?? -1))].sort(),
    sameBytes: compared.every(({ request, bytes }) => encodeRequest(request).equals(bytes)),
    sameBlocks: compared.every((one) =>
      entriesOf(one).every((entry) => entry.kind !== 'block' || one.bytes.includes(encodeBlockState(entry))),
    ),
    barrierRule: isSame(matches(`${sender}\xa7Entries`, '\xa4Type\x04'), barriers),
    termRule: isSame(matches(`${sender}\xa7Entries`, `\xa4Term${term}\xa4Type\x04`), barriers),
    voteRule: isSame(
      matches(sender, 'LastLogTerm'),
      heard().filter(({ request }) => request.type === 'vote'),
    ),
  }
}

async function seeFeeding(ground: Ground, stage: Stage): Promise<Observation> {
  const { place, last, played, start } = stage
  const log = await loseThreeBlocks(ground, stage)
  const indexOf = (height: number) => log.find((entry) => heightIn(entry) === last + height)?.index ?? 0
  const gained = async () => ((await heightOf(place)) ?? 0) - last
  const first = start()
  const { error, answer } = await until('its Raft port', () => tellCommit(place, 0, 0))
  const term = answer.number('Term')
  await feedUntil(place, term, 0, () => first.stderr.includes('syncer started'))
  const steps = [await gained()]
  for (const height of [1, 2]) {
    await feedUntil(place, term, indexOf(height + 1) - 1, async () => (await gained()) >= height)
    steps.push(await gained())
  }
  await first.stop()

  const second = start()
  await feedUntil(place, term, indexOf(3), () => second.stderr.includes('syncer started'))
  await sleep(whileMs / 2)
  const afterEarlyCommit = await gained()
  await listen(played)
  const made = await second.until('produced')
  return {
    answer: {
      error,
      fields: [...answer.keys()],
      success: answer.flag('Success'),
      isItsTerm: term === log[0]?.term,
    },
    steps,
    afterEarlyCommit,
    recovered: second.stderr.includes('recovering state from raft'),
    producedFrom: made.height - last,
  }
}

async function seeHang({ last, played, start }: Stage): Promise<Observation> {
  await listen(played)
  const slow = played.slice(0, 3)
  for (let attempt = 0; attempt < hangAttempts; attempt += 1) {
    const node = start([], { EVHA_STANDIN_HANGS: '1' })
    await until('two blocks', () => node.produced.filter((height) => height > last)[1])
    // As after a blip: answers come late, and name a newer term.
    for (const one of slow) one.holds = () => true
    await sleep(whileMs)
    for (const one of slow) Object.assign(one, { termsAhead: 1, holds: () => false })
    await says(node, 'halting full node')
    await Promise.race([node.ended(), sleep(3 * whileMs)])
    for (const one of slow) one.termsAhead = 0
    if (!node.isUp) continue
    const lostLeadership = node.stderr.includes('lost leadership')
    const code = await node.stop()
    const has = (words: string) => node.stderr.includes(words)
    return {
      lostLeadership,
      code,
      timedOut: has('shutdown timeout exceeded'),
      halted: has('halted successfully'),
    }
  }
  throw new NotReachable(`it ended by itself ${hangAttempts} times`)
}

/** What the guard on each host relies on, and the faults that it is there for (decision 0013). */
export const guardCases: readonly Case[] = [
  aCase("Raft's wire, and a leader whose barriers are held", 'the filter', (ground) =>
    onStage(ground, 2, (stage) => seeWire(ground, stage)),
  ),
  aCase('a store behind its Raft log, with a first role as leader', 'the filter', (ground) =>
    onStage(ground, 2, async (stage) => {
      await loseThreeBlocks(ground, stage)
      await listen(stage.played)
      const made = await stage.start().until('produced')
      return { producedFrom: made.height - stage.last }
    }),
  ),
  aCase('a member is fed by commit index, and elected one block behind', 'the catch-up', (ground) =>
    onStage(ground, 2, (stage) => seeFeeding(ground, stage)),
  ),
  aCase('a leader executes a block that Raft has not committed', 'the checkpoint', (ground) =>
    onStage(ground, 2, async ({ place, played, start }) => {
      const hasTransactions = (entry: Entry) => entry.kind === 'block' && entry.block.transactions.length > 0
      holdWhere(played, hasTransactions)
      await listen(played)
      const endpoint = await endpointOf(place)
      await start(['--kv-endpoint', endpoint]).until('produced')
      await post(endpoint, 'key', 1)
      const held = await until('its block', () => played[0]?.entries.find(hasTransactions))
      const value = await (await fetch(`http://${endpoint}/kv?key=key0`)).text()
      return { value: value.trim(), storeLacks: heightIn(held) - ((await heightOf(place)) ?? 0) }
    }),
  ),
  aCase('a state that does not fit the store, and its rollback', 'the checkpoint', async (ground) => {
    const { places, last } = await ground.chain(3)
    const [pair, place] = [places.slice(0, 2), at(places, 2)]
    const endpoint = await endpointOf(place)
    const single = ground.single(place, '--kv-endpoint', endpoint)
    await single.until('produced')
    await post(endpoint, 'key', 1)
    await single.until('produced', ({ transactions }) => transactions > 0)
    await single.stop()
    // As after a power cut that the application's database survived better than the store.
    const [state, aside] = [join(place.home, 'data', 'executor'), join(ground.dir, 'executor')]
    renameSync(state, aside)
    ground.takeData(at(places, 0), place)
    rmSync(state, { recursive: true })
    renameSync(aside, state)
    await ground.bootstrap(places)
    for (const one of pair) ground.member(one, places, ...patient)
    await Promise.all(pair.map((one) => reaches(one, last + 3)))
    const node = ground.member(place, places, ...patient)
    const code = await ground.ended(node)
    const taken = await ground.run([
      'rollback',
      '--home',
      place.home,
      '--height',
      String(last),
      '--sync-node',
    ])
    ground.member(place, places, ...patient)
    await reaches(place, last + 3)
    return {
      code,
      last: node.last.replace(/want: [0-9a-f]+$/, 'want: <state>'),
      explained: node.events.some((event) => event.kind === 'fatal' && storeIsOther(event.error)),
      rollback: taken.code,
      sameHashes: await sameHashes(places, last, last + 3),
    }
  }),
  aCase('a shutdown that hangs', 'the watch over a member that ends', (ground) =>
    onStage(ground, 6, seeHang),
  ),
]
