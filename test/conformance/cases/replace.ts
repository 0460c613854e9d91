import { existsSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { heightOf, type Place, reaches } from '../../lab/standin/place.ts'
import { aCase, type Case } from '../case.ts'
import { at, type Ground } from '../ground.ts'
import { sameHashes } from './cluster.ts'

const raftDir = ({ home }: Place) => join(home, 'raft')

/** Three members that were stopped together, in their second term or later; `places` has as many as requested. */
async function stoppedCluster(ground: Ground, count: number) {
  const { places, last } = await ground.chain(count)
  const members = places.slice(0, 3)
  await ground.bootstrap(members)
  let head = last
  for (let term = 0; term < 2; term += 1) {
    // Slow blocks let the stop fall between two of them.
    const nodes = members.map((place) => ground.member(place, members, '--evnode.node.block_time', '1s'))
    await Promise.all(members.map((place) => reaches(place, head + 3)))
    await Promise.all(nodes.map((node) => node.stop()))
    head = Math.max(...nodes.flatMap((node) => node.produced))
    // These members have no guard, so one that lacks the last block would sign its height again.
    const highest = at(
      members,
      nodes.findIndex((node) => node.produced.includes(head)),
    )
    for (const place of members) if (place !== highest) ground.takeData(highest, place)
  }
  return { places, members, head }
}

/** A new Raft directory without entries that names these members; the old one is beside it. */
async function renewed(
  ground: Ground,
  place: Place,
  list: readonly Place[],
  nodeId = place.name,
): Promise<void> {
  if (existsSync(raftDir(place))) renameSync(raftDir(place), `${raftDir(place)}.old`)
  const node = ground.member(place, list, '--evnode.raft.node_id', nodeId)
  await node.until('bootstrapped')
  await node.stop()
}

/** Members with different lists and logs, as during a replacement of members. */
export const replaceCases: readonly Case[] = [
  aCase(
    'one with the old Raft log, beside two that wait with a new list',
    'replace: the way back',
    async (ground) => {
      const { places, members, head } = await stoppedCluster(ground, 5)
      const [first, ...others] = members
      for (const place of others) await renewed(ground, place, places)
      const waiting = others.map((place) => ground.member(place, places))
      for (const node of waiting) await node.until('raftStarted')
      const old = ground.member(first as Place, members)
      await Promise.all(members.map((place) => reaches(place, head + 3)))
      return {
        leads: old.produced[0] === head + 1,
        othersProduce: waiting.some((node) => node.produced.length > 0),
        sameHashes: await sameHashes(members, 1, head + 3),
      }
    },
  ),
  aCase(
    'one with the old Raft log, beside a quorum that began without it',
    'replace: why the old Raft directory is set aside',
    async (ground) => {
      const { members, head } = await stoppedCluster(ground, 3)
      const others = members.slice(1)
      for (const place of others) await renewed(ground, place, members)
      for (const place of others) ground.member(place, members)
      await Promise.all(others.map((place) => reaches(place, head + 5)))
      const old = ground.member(at(members, 0), members)
      await old.until('produced')
      return { signsAgain: (old.produced[0] ?? 0) <= head + 5 }
    },
  ),
  aCase(
    'two that are not in their own lists, beside one with a new list',
    'replace: a cluster that gets smaller',
    async (ground) => {
      const { places, members, head } = await stoppedCluster(ground, 5)
      const [first, ...others] = members
      for (const place of members) await renewed(ground, place, members)
      for (const place of others) {
        renameSync(raftDir(place), `${raftDir(place)}.next`)
        await renewed(ground, place, places, `${place.name}-waits`)
      }
      const waiting = others.map((place) => ground.member(place, places))
      for (const node of waiting) await node.until('raftStarted')
      const leads = ground.member(first as Place, members)
      await Promise.all(members.map((place) => reaches(place, head + 3)))
      for (const [k, place] of others.entries()) {
        await waiting[k]?.stop()
        rmSync(raftDir(place), { recursive: true })
        renameSync(`${raftDir(place)}.next`, raftDir(place))
        ground.member(place, members)
        await reaches(place, (await heightOf(first as Place)) ?? 0)
      }
      return {
        leads: leads.produced[0] === head + 1,
        neverEnds: leads.isUp,
        othersProduce: waiting.some((node) => node.produced.length > 0),
      }
    },
  ),
]
