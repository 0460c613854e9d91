// What users see of a migration: `script/bench users [ROUNDS] [--rates 10,200]`. Five hosts, one full node, HAProxy on the host
// of DA. evha and the hand-tuned script take turns, each on a new chain with the same users. After evha's first round of
// each rate the cluster gets two later leaders by `evha restart`, and then three failovers by `evha drill`.

import { writeFileSync } from 'node:fs'
import { parseArgs } from 'node:util'
import type { UsersCount } from '../../lab/users/users.ts'
import type { Report } from '../../src/run/api.ts'
import type { Hosts } from '../hosts/hosts.ts'
import { usersThrough, withRoute } from '../hosts/users.ts'
import { confirm, realNode } from '../site/site.ts'
import { freshChain, runbookOf, settledHead, withArena } from './arena.ts'
import { counted, machine, medianOf } from './figures.ts'
import { layFullNode } from './full-node.ts'
import { judge } from './judge.ts'
import { handTuned } from './ways.ts'

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { rates: { type: 'string', default: '10,200' } },
})
const rounds = Number(positionals[0] ?? '3')
const blockMs = 1_000
const firstBlocks = 10
const say = (text: string) => process.stdout.write(`${text}\n`)

interface Round extends UsersCount {
  readonly gapMs: number
}

async function typed(
  hosts: Hosts,
  verb: string,
  gates: readonly string[],
  ...more: string[]
): Promise<Report> {
  const ended = await hosts.evha(verb, hosts.runbook, '--json', ...more, ...confirm(hosts, ...gates))
  if (ended.code !== 0) throw new Error(`evha ${verb}: ${ended.stderr}`)
  return JSON.parse(ended.stdout) as Report
}

async function round(hosts: Hosts, way: 'evha' | 'script', rate: number): Promise<Round> {
  writeFileSync(hosts.runbook, runbookOf(hosts))
  await freshChain(hosts, firstBlocks)
  const fullNode = await layFullNode(hosts)
  await withRoute(hosts)
  if (way === 'script') await handTuned.prepare(hosts, [fullNode])
  let gapMs = Number.NaN
  const count = await usersThrough(hosts, rate, async () => {
    const head = await settledHead(hosts, 3)
    const sinceMs = Date.now()
    if (way === 'script') await handTuned.cutover(hosts)
    else await typed(hosts, 'migrate', ['cutover', 'commit', 'finish'])
    gapMs = (await judge(hosts, head, sinceMs)).gapMs ?? Number.NaN
  })
  if (way === 'script') await handTuned.after?.(hosts)
  return { ...count, gapMs }
}

const row = (
  rate: number,
  what: string,
  { sent, refused, lost, twice, longestWaitMs }: UsersCount,
  gapMs: number,
) => say(`| ${rate} | ${what} | ${sent} | ${refused} | ${lost} | ${twice} | ${longestWaitMs} | ${gapMs} |`)

/** The counts of all rounds together, and the median of their times. */
function summary(rate: number, what: string, all: readonly Round[]): void {
  const sums = (['sent', 'refused', 'lost', 'twice'] as const).map((key) =>
    all.reduce((sum, one) => sum + one[key], 0),
  )
  const times = (['longestWaitMs', 'gapMs'] as const).map((key) => counted(all.map((one) => one[key])))
  say(`| ${[rate, `${what}, ${all.length} rounds`, ...sums, ...times].join(' | ')} |`)
}

/** Returns what users saw of two later leaders, and the median gap of a killed leader. */
async function later(hosts: Hosts, rate: number): Promise<{ count: UsersCount; failoverMs: number }> {
  const gaps: number[] = []
  const count = await usersThrough(hosts, rate, async () => {
    for (let leaders = 0; leaders < 2; leaders++)
      gaps.push(...((await typed(hosts, 'restart', ['restart'])).nodes ?? []).map(({ gapMs }) => gapMs))
  })
  row(rate, 'evha, two later leaders', count, Math.max(...gaps))
  let failoverMs = Number.NaN
  const killed = await usersThrough(hosts, rate, async () => {
    const { drill } = await typed(hosts, 'drill', ['drill'], '--rounds', '3', '--every', '1s', '--by', 'kill')
    failoverMs = drill?.gap?.p50Ms ?? Number.NaN
  })
  row(rate, 'three killed leaders', killed, failoverMs)
  return { count, failoverMs }
}

async function atRate(hosts: Hosts, rate: number): Promise<string[]> {
  const seen = { evha: [] as Round[], script: [] as Round[] }
  let after: Awaited<ReturnType<typeof later>> | undefined
  for (let k = 0; k < rounds; k++)
    // Each way goes first in half of the rounds, because the machine's speed drifts.
    for (const way of k % 2 === 0 ? (['evha', 'script'] as const) : (['script', 'evha'] as const)) {
      const one = await round(hosts, way, rate)
      seen[way].push(one)
      row(rate, way === 'evha' ? 'evha, migration' : handTuned.name, one, one.gapMs)
      if (way === 'evha') after ??= await later(hosts, rate)
    }
  summary(rate, 'evha', seen.evha)
  summary(rate, handTuned.name, seen.script)
  const gapOf = (all: readonly Round[]) => medianOf(all.map(({ gapMs }) => gapMs))
  const harmed = [...seen.evha, ...(after === undefined ? [] : [after.count])].reduce(
    (sum, { refused, lost, twice }) => sum + refused + lost + twice,
    0,
  )
  const goal = (what: string, value: number, max: number) =>
    `| ${rate} | ${what} | ${max} | ${Number(value.toFixed(2))} | ${value <= max ? 'yes' : 'NO'} |`
  return [
    goal('refused, lost or twice, also after two later leaders', harmed, 0),
    goal(
      'longest wait above the gap, in block times, worst round',
      Math.max(...seen.evha.map((one) => (one.longestWaitMs - one.gapMs) / blockMs)),
      3,
    ),
    goal("gap over one failover's, medians", gapOf(seen.evha) / (after?.failoverMs ?? Number.NaN), 1.5),
    goal("gap over the script's, medians", gapOf(seen.evha) / gapOf(seen.script), 0.7),
  ]
}

say(`${realNode ? 'The real node' : 'Stand-in nodes'}, blocks of 1 s, on ${machine()}\n`)
say(
  '| a second | through | sent | refused | lost | twice | longest wait, ms | gap, ms |\n|---|---|---|---|---|---|---|---|',
)
const goals: string[] = []
await withArena(async (hosts) => {
  for (const rate of values.rates.split(',').map(Number)) goals.push(...(await atRate(hosts, rate)))
})
say(`\n| a second | figure | at most | seen | held |\n|---|---|---|---|---|\n${goals.join('\n')}`)
