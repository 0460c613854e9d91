// Leaders that do harm or do not work: a wrong key, a slow clock, a lease that is too short, a silent stall.

import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { hostFindings } from '../../../src/check/preflight/findings.ts'
import { readSurvey } from '../../../src/check/preflight/survey.ts'
import { nodeTiming, timingFor } from '../../../src/evnode/config/timing.ts'
import { readSigner } from '../../../src/evnode/signer.ts'
import { nodeIn } from '../../host/locally.ts'
import { bootstrapAll, chainFor, startAll } from './chain.ts'
import { copyData } from './copy-chain.ts'
import { heightOf, memberFlags, type Place, placeFor, reaches, rpcOf, singleFlags } from './place.ts'
import { type Env, type Scratch, withScratch } from './stand.ts'
import { until } from './until.ts'

/** Lets node-1 lead, because the others wait ten times as long for a leader before they start an election. */
async function ledByFirst(
  scratch: Scratch,
  prepare: (others: readonly Place[]) => Promise<void>,
  env: Env = {},
) {
  const { places, last } = await chainFor(scratch, 3)
  const [first, ...others] = places
  if (first === undefined) throw new Error('no place')
  await prepare(others)
  await bootstrapAll(scratch, places)
  const patient = ['--evnode.raft.heartbeat_timeout', '4s', '--evnode.raft.election_timeout', '4s']
  const followers = others.map((place) =>
    scratch.start(place.home, [...memberFlags(place, places), ...patient], env),
  )
  const [leader] = startAll(scratch, [first], places)
  if (leader === undefined) throw new Error('no leader')
  await leader.until('produced', ({ height }) => height > last)
  await Promise.all(others.map((place) => reaches(place, last + 2)))
  return { first, others, leader, followers }
}

test('a wrong key shows only when its node leads; evha compares it with the proposer of the earlier chain', () =>
  withScratch(async (scratch) => {
    const stranger = await scratch.newHome('stranger')
    const signer = (home: string) => join(home, 'config', 'signer.json')
    const { first, others, leader, followers } = await ledByFirst(scratch, async (others) => {
      for (const { home } of others) execFileSync('cp', [signer(stranger), signer(home)])
    })
    const state = await rpcOf(first).state()
    const proposer = state.kind === 'ok' ? state.value.nextProposerAddress : ''
    const addresses = [first, ...others].map(
      ({ home }) => readSigner(readFileSync(signer(home), 'utf8')).proposerAddress,
    )
    expect(addresses.map((address) => address === proposer)).toEqual([true, false, false])
    // They followed without an error, and the leader hands over to one of them.
    expect(followers.map(({ isUp }) => isUp)).toEqual([true, true])
    expect(await leader.stop()).toBe(1)
    const died = await Promise.any(followers.map(async (node) => ({ code: await node.ended(), node })))
    expect(died.code).toBe(1)
    // The node does not name the cause (seen); explain-log has the key among the possible causes.
    expect(died.node.last).toBe('leader lock lost')
  }))

test('a leader whose clock is behind makes no block; evha refuses such a host', () =>
  withScratch(async (scratch) => {
    const behindMs = -60_000
    const env = { EVHA_STANDIN_CLOCK_MS: String(behindMs) }
    const { others, leader, followers } = await ledByFirst(scratch, () => Promise.resolve(), env)
    expect(await leader.stop()).toBe(1)
    const halted = await until('a leader that halts', () =>
      followers.find((node) =>
        node.stderr.includes('CRITICAL: Permanent block validation error - halting block production'),
      ),
    )
    // It still leads, and makes no block.
    expect(halted.produced).toEqual([])
    expect(halted.isUp).toBe(true)
    const leads = await Promise.all(others.map((place) => rpcOf(place).raftNode()))
    expect(leads.some((role) => role.kind === 'ok' && role.value.isLeader)).toBe(true)

    const spec = nodeIn(scratch.dir)
    const survey = readSurvey('tar gnu\npassphrase there\ndata 0\nfiles 0\nfree 1\nclock 1')
    expect(hostFindings(spec, survey, behindMs).map(({ level }) => level)).toEqual(['blocks'])
    expect(hostFindings(spec, survey, -200)).toEqual([])
  }))

/** The longest pause of this test's busy hosts. */
const busyMs = 80

/** True when a leader lost its lease while its followers' hosts were busy from time to time. */
async function losesLease(
  scratch: Scratch,
  places: readonly Place[],
  flags: readonly string[],
): Promise<boolean> {
  const nodes = places.map((place) => scratch.start(place.home, [...memberFlags(place, places), ...flags]))
  const lost = () => nodes.some((node) => node.last === 'leader lock lost')
  await until('a leader', () => lost() || nodes.some((node) => node.produced.length > 0) || undefined)
  for (let turn = 0; turn < 10 && !lost(); turn += 1) {
    const led = nodes.findIndex((node) => node.events.some(({ kind }) => kind === 'leading'))
    await Promise.all(nodes.map((node, k) => (k === led ? undefined : node.freeze(busyMs))))
    await new Promise((passed) => setTimeout(passed, busyMs))
  }
  const answer = lost()
  await Promise.all(nodes.map((node) => node.kill()))
  return answer
}

test("the guide's example of timeouts makes leaders exit on busy hosts; evha's timeouts survive the same pause", () =>
  withScratch(async (scratch) => {
    const { places } = await chainFor(scratch, 3)
    await bootstrapAll(scratch, places)
    const guide = ['heartbeat=92', 'leader_lease=46', 'election=368'].map((one) => {
      const [name = '', ms = ''] = one.split('=')
      return `--evnode.raft.${name}_timeout=${ms}ms`
    })
    // This run comes first and gives Raft a block. Before its first block a change of leader ends a node with another error.
    expect(await losesLease(scratch, places, [])).toBe(false)
    expect(await losesLease(scratch, places, [...guide, '--evnode.raft.send_timeout=50ms'])).toBe(true)
    // The example is for a round trip of 23 ms; evha's lease for the same is longer than that pause.
    expect(timingFor(23).leaseMs).toBe(2_000)
    expect(nodeTiming.leaseMs).toBeGreaterThan(2 * busyMs)
  }))

test('a leader elected while it still waits for peers stalls silently; with the peers that evha writes it does not', () =>
  withScratch(async (scratch) => {
    const { places, last } = await chainFor(scratch, 3)
    const [first] = places
    if (first === undefined) throw new Error('no place')
    // A full node that stays behind is the only node outside Raft that these members know.
    const behind = await placeFor(await scratch.peerOf(first.home, 'behind'), 'behind')
    scratch.start(behind.home, [...singleFlags(behind), '--evnode.node.block_time', '1h'])
    await reaches(behind, last)
    await bootstrapAll(scratch, places)
    const before = startAll(scratch, places, places)
    await Promise.all(places.map((place) => reaches(place, last + 2)))
    const led = before.findIndex((node) => node.events.some(({ kind }) => kind === 'leading'))
    await Promise.all(before.map((node) => node.stop()))
    const newest = places[led]?.home ?? ''
    for (const { home } of places) if (home !== newest) copyData(newest, home)
    const head = Number(/current height (\d+)/.exec((await scratch.offline(newest)).last)?.[1])

    const [, foreign = ''] =
      memberFlags(first, [first, behind])
        .join(' ')
        .match(/p2p\.peers (\S+)/) ?? []
    const nodes = places.map((place) =>
      scratch.start(place.home, [...memberFlags(place, places), '--evnode.p2p.peers', foreign], {
        EVHA_STANDIN_SPEED: '1',
      }),
    )
    const leader = await until('a leader', () =>
      nodes.find((node) => node.events.some(({ kind }) => kind === 'leading')),
    )
    const others = nodes.filter((node) => node !== leader)
    for (const node of others) await node.until('waitingForPeers')
    await leader.kill()
    const stalled = await until('the next leader', () =>
      others.find((node) => node.events.some(({ kind }) => kind === 'leading')),
    )
    const place = places[nodes.indexOf(stalled)]
    if (place === undefined) throw new Error('no place of the next leader')
    await new Promise((passed) => setTimeout(passed, 3_000))
    expect(await rpcOf(place).raftNode()).toMatchObject({ kind: 'ok', value: { isLeader: true } })
    expect(await heightOf(place)).toBe(head)
    expect(stalled.isUp).toBe(true)
    expect(stalled.events.at(-1)?.kind).not.toBe('fatal')

    // evha's settings name every member as a peer. A restart of that process cures a stall.
    await Promise.all(others.map((node) => node.kill()))
    startAll(scratch, places, places)
    await Promise.all(places.map((one) => reaches(one, head + 2)))
  }))
