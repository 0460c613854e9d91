// A member's host loses its power while it leads, and takes a DA node with it.

import { readFileSync, writeFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import type { CheckReport } from '../../../src/run/api.ts'
import { writes } from '../../fixes.ts'
import { addressOf, type Hosts } from '../../hosts/hosts.ts'
import { chainOf, headOf, leaderOf, makesBlocks } from '../../site/blocks.ts'
import { runOnHost, until } from '../../site/site.ts'
import { daNodeOn, startDaNode } from './da.ts'
import { Finality } from './finality.ts'
import { Miss, newHost, type Outcome, type Scene, spareHost, tell, types } from './scene.ts'

const [blocksWithinMs, finalWithinMs] = [15_000, 180_000]
/** Finality that has stood for so long has stopped. */
const stoppedAfterMs = 60_000

async function check(hosts: Hosts): Promise<CheckReport> {
  const { stdout, stderr } = await hosts.start('check', hosts.runbook, '--json').ended
  if (stdout === '') throw new Miss(`check printed no report: ${stderr}`)
  return JSON.parse(stdout) as CheckReport
}

const isHealthy = (hosts: Hosts) =>
  until(
    'a healthy cluster',
    async () => {
      const { ok, findings } = await check(hosts)
      return (ok && !findings.some(({ id }) => /^da-(inclusion|catching)/.test(id))) || sleep(10_000)
    },
    600_000,
  )

/** Cuts the power of the host as the leader. Returns the longest time between two blocks, and the first new block. */
async function loseLeader(hosts: Hosts, host: string) {
  if ((await leaderOf(hosts)) !== host) await types(hosts, [0], `restart RUNBOOK --leader ${host}`, 'restart')
  await sleep(15_000)
  // A usual kernel writes dirty pages within 30 s; that of the test machine may keep them for minutes.
  await runOnHost(hosts, host, 'sync -f / /var/lib')
  await sleep(3_000 + Math.random() * 6_000)
  if ((await leaderOf(hosts)) !== host) throw new Miss(`${host} has lost the lead without a fault`)
  const others = hosts.names.filter((name) => name !== host)
  const [before, lostMs] = [await headOf(hosts, others), Date.now()]
  await hosts.fault('kill', host)
  await makesBlocks(hosts, ...others)
  const { timesMs, head } = await until('the blocks', () => chainOf(hosts, others[0] ?? '', before))
  const gapMs = Math.max(...timesMs.map((ms, k) => ms - (timesMs[k - 1] ?? ms)))
  return { lostMs, gapMs, head }
}

const tooLong = (host: string, gapMs: number) =>
  gapMs > blocksWithinMs ? [`no block came for ${gapMs} ms without ${host}`] : []

/** Each member has its own DA node. Nobody types while a host is off. */
export async function loseEachHost({ hosts }: Scene): Promise<Outcome> {
  const finality = new Finality(hosts)
  const misses: string[] = []
  for (const host of hosts.names) {
    const { lostMs, gapMs, head } = await loseLeader(hosts, host)
    const finalMs = await finality.passes(head, lostMs, finalWithinMs)
    tell('lost', { host, gapMs, finalMs })
    misses.push(
      ...tooLong(host, gapMs),
      ...(finalMs === null ? [`no block became final without ${host}`] : []),
    )
    await hosts.fault('boot', host)
    await isHealthy(hosts)
  }
  return { finalizedAnswers: finality.answers, misses: [...misses, ...(await finality.end())] }
}

/** Types the last command of evha in the fix of a finding. */
async function paste(hosts: Hosts, { findings }: CheckReport, id: string, gate: string): Promise<void> {
  const cure = findings.find((one) => one.id === id)?.cure ?? ''
  const command = cure.slice(cure.lastIndexOf('evha ')).split(' ').slice(1)
  if (command[0] !== gate) throw new Miss(`${id} does not end with evha ${gate}: ${cure}`)
  tell('pasted', { id, cure })
  await types(hosts, [0], command, gate)
}

const useDaNodeOn = (hosts: Hosts, host: string) =>
  writes(Object.fromEntries(hosts.names.map((_, k) => [`nodes.${k}.da`, { address: daNodeOn(host) }])))(
    hosts,
    '',
  )

/** All members use the DA node of node-1, which is then lost for good. Only printed commands follow. */
export async function loseOnlyDaNode({ hosts }: Scene): Promise<Outcome> {
  await useDaNodeOn(hosts, 'node-1')
  await paste(hosts, await check(hosts), 'da-differs', 'restart')
  const predicted = (await check(hosts)).facts.find(([, line]) => line.startsWith('node-1  '))?.[1]
  const finality = new Finality(hosts)
  const { lostMs, gapMs, head } = await loseLeader(hosts, 'node-1')
  const answersBefore = finality.answers
  const goesOn = (await finality.passes(head, lostMs, gapMs + stoppedAfterMs)) !== null
  const seen = `node-1 continue ${goesOn ? 'continues' : 'STOPS'} ${finality.answers > answersBefore ? 'works' : 'FAILS'}`
  tell('lost', { host: 'node-1', gapMs, predicted, seen })
  const misses = tooLong('node-1', gapMs)
  if (predicted?.replace(/ +/g, ' ') !== seen) misses.push(`the table said "${predicted}", and not "${seen}"`)

  const lost = await check(hosts)
  await startDaNode(hosts, spareHost)
  await useDaNodeOn(hosts, spareHost)
  const typedMs = Date.now()
  await paste(hosts, lost, 'da-unreachable', 'restart')
  // A gate that --confirm approves prints nothing, but the report has its evidence.
  const report = await types(hosts, [0], 'report --commands')
  if (!report.includes('PAUSES')) misses.push('the gate did not say that the chain pauses')
  const finalMs = await finality.passes(await headOf(hosts, hosts.names.slice(1)), typedMs, 900_000)
  tell('new DA node', { finalMs })
  if (finalMs === null) misses.push('no block became final on the new DA node')

  const without = await check(hosts)
  const text = readFileSync(hosts.runbook, 'utf8').replaceAll(addressOf('node-1'), addressOf(newHost))
  writeFileSync(hosts.runbook, text)
  await writes({ 'nodes.0.name': newHost, source: 'node-2' })(hosts, '')
  await paste(hosts, without, 'host-lost', 'replace')
  await isHealthy(hosts)
  return { finalizedAnswers: finality.answers, misses: [...misses, ...(await finality.end())] }
}
