// What users see of a migration and of its rollback: `script/bench users [ROUNDS] [--rates 10,200] [--members 3|5] [--later] [--against COMMIT]`.
// The chain has one full node, and HAProxy on the host of DA. evha and the hand-tuned script take turns, each on a new chain with
// the same users. The script's migration is the baseline for both of evha's downtimes. With `--later` one more cluster gets two
// later leaders by `evha restart`, and then three failovers by `evha drill`. With `--outage` nobody migrates: see users-outage.ts.
// With each `--against` the evha of that commit takes a turn too.

import { writeFileSync } from 'node:fs'
import { parseArgs } from 'node:util'
import type { UsersCount } from '../../lab/users/users.ts'
import type { Report } from '../../src/run/api.ts'
import { releasedEvha } from '../embedded/released-evha.ts'
import { type Hosts, hostsOf } from '../hosts/hosts.ts'
import { usersThrough, withRoute } from '../hosts/users.ts'
import { chainOf } from '../site/blocks.ts'
import { confirm, realNode, until } from '../site/site.ts'
import { freshChain, runbookOf, settledHead, withArena } from './arena.ts'
import { counted, machine, medianOf } from './figures.ts'
import { layFullNode } from './full-node.ts'
import { judge } from './judge.ts'
import { keepReport } from './kept-reports.ts'
import { measureOutages } from './users-outage.ts'
import { handTuned } from './ways.ts'

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    rates: { type: 'string', default: '10,200' },
    members: { type: 'string', default: '3' },
    later: { type: 'boolean', default: false },
    against: { type: 'string', multiple: true, default: [] },
    outage: { type: 'boolean', default: false },
  },
})
if (values.members !== '3' && values.members !== '5') throw new Error('--members takes 3 or 5')
const members = values.members === '3' ? 3 : 5
const rounds = Number(positionals[0] ?? '3')
const blockMs = 1_000
const firstBlocks = 10
const say = (text: string) => process.stdout.write(`${text}\n`)

interface Round extends UsersCount {
  readonly gapMs: number
}

interface Rollback extends Round {
  /** From the approval to the cluster's last block. */
  readonly beginsMs: number
}

const earlier = await Promise.all(
  values.against.map(async (commit) => ({ commit, ...(await releasedEvha(commit)) })),
)
for (const { remove } of earlier) process.once('exit', remove)

const exits = { done: 0, atGate: 4, wentBack: 5 } as const

async function runEvha(hosts: Hosts, code: number, words: readonly string[], ...gates: string[]) {
  const ended = await hosts.evha(...words, '--json', ...confirm(hosts, ...gates))
  if (ended.code !== code) throw new Error(`evha ${words[0]} ended with ${ended.code}: ${ended.stderr}`)
  return JSON.parse(ended.stdout) as Report
}

/** Returns the address of its full node. */
async function startChain(hosts: Hosts): Promise<string> {
  writeFileSync(hosts.runbook, runbookOf(hosts))
  await freshChain(hosts, firstBlocks)
  const fullNode = await layFullNode(hosts)
  await withRoute(hosts)
  return fullNode
}

async function measureCutover(hosts: Hosts, rate: number, cutover: () => Promise<unknown>): Promise<Round> {
  let gapMs = Number.NaN
  const count = await usersThrough(hosts, rate, async () => {
    const head = await settledHead(hosts, 3)
    const sinceMs = Date.now()
    await cutover()
    gapMs = (await judge(hosts, head, sinceMs)).gapMs ?? Number.NaN
  })
  return { ...count, gapMs }
}

async function measureRollback(hosts: Hosts, rate: number): Promise<Rollback> {
  let times = { gapMs: Number.NaN, beginsMs: Number.NaN }
  const count = await usersThrough(hosts, rate, async () => {
    const head = await settledHead(hosts, 3)
    const report = await runEvha(hosts, exits.wentBack, ['rollback'], 'rollback')
    keepReport(hosts, report)
    const approvedMs = Date.parse(report.approvals.find(({ gate }) => gate === 'rollback')?.at ?? '')
    const { timesMs } = await until('the blocks of node-1', () => chainOf(hosts, 'node-1', head))
    const gaps = timesMs.slice(1).map((time, k) => time - (timesMs[k] ?? time))
    const gapMs = Math.max(...gaps)
    times = { gapMs, beginsMs: (timesMs[gaps.indexOf(gapMs)] ?? Number.NaN) - approvedMs }
  })
  return { ...count, ...times }
}

async function measureScript(hosts: Hosts, rate: number): Promise<Round> {
  await handTuned.prepare(hosts, [await startChain(hosts)])
  const round = await measureCutover(hosts, rate, () => handTuned.cutover(hosts))
  await handTuned.after?.(hosts)
  return round
}

const row = (rate: number, what: string, { sent, refused, lost, twice, longestWaitMs, gapMs }: Round) =>
  say(`| ${rate} | ${what} | ${sent} | ${refused} | ${lost} | ${twice} | ${longestWaitMs} | ${gapMs} |`)

/** The counts of all rounds together, and the median of their times. */
function summary(rate: number, what: string, all: readonly Round[]): void {
  const sums = (['sent', 'refused', 'lost', 'twice'] as const).map((key) =>
    all.reduce((sum, one) => sum + one[key], 0),
  )
  const times = (['longestWaitMs', 'gapMs'] as const).map((key) => counted(all.map((one) => one[key])))
  say(`| ${[rate, `${what}, ${all.length} rounds`, ...sums, ...times].join(' | ')} |`)
}

/** Returns what users saw of two later leaders, and the median gap of a killed leader. */
async function measureLater(hosts: Hosts, rate: number): Promise<{ count: UsersCount; failoverMs: number }> {
  await startChain(hosts)
  await runEvha(hosts, exits.done, ['migrate', hosts.runbook], 'cutover', 'commit', 'finish')
  const gaps: number[] = []
  const count = await usersThrough(hosts, rate, async () => {
    for (let leaders = 0; leaders < 2; leaders++) {
      const { nodes = [] } = await runEvha(hosts, exits.done, ['restart', hosts.runbook], 'restart')
      gaps.push(...nodes.map(({ gapMs }) => gapMs))
    }
  })
  row(rate, 'evha, two later leaders', { ...count, gapMs: Math.max(...gaps) })
  let failoverMs = Number.NaN
  const killed = await usersThrough(hosts, rate, async () => {
    const words = ['drill', hosts.runbook, '--rounds', '3', '--every', '1s', '--by', 'kill']
    failoverMs = (await runEvha(hosts, exits.done, words, 'drill')).drill?.gap?.p50Ms ?? Number.NaN
  })
  row(rate, 'three killed leaders', { ...killed, gapMs: failoverMs })
  return { count, failoverMs }
}

async function atRate(hosts: Hosts, rate: number): Promise<string[]> {
  const [migrations, rollbacks, scripts]: [Round[], Rollback[], Round[]] = [[], [], []]
  function record<T extends Round>(all: T[], what: string, round: T): void {
    all.push(round)
    row(rate, what, round)
  }
  const turnOf = (name: string, on: Hosts, there: Round[], back: Rollback[]) => async () => {
    await startChain(on)
    const migrate = () => runEvha(on, exits.atGate, ['migrate', on.runbook], 'cutover', 'commit')
    record(there, `${name}, migration`, await measureCutover(on, rate, migrate))
    record(back, `${name}, rollback`, await measureRollback(on, rate))
  }
  const turns = [
    turnOf('evha', hosts, migrations, rollbacks),
    async () => record(scripts, handTuned.name, await measureScript(hosts, rate)),
  ]
  const others = earlier.map(({ commit, main }) => {
    const [there, back]: [Round[], Rollback[]] = [[], []]
    turns.push(turnOf(commit, hostsOf(members, hosts.stateDir, { main, evhaMs: 600_000 }), there, back))
    return { commit, there, back }
  })
  for (let k = 0; k < rounds; k++)
    // Each way goes first in half of the rounds, because the machine's speed drifts.
    for (const turn of k % 2 === 0 ? turns : turns.toReversed()) await turn()
  summary(rate, 'evha, migration', migrations)
  summary(rate, 'evha, rollback', rollbacks)
  for (const { commit, there, back } of others) {
    summary(rate, `${commit}, migration`, there)
    summary(rate, `${commit}, rollback`, back)
  }
  summary(rate, handTuned.name, scripts)
  const later = values.later ? await measureLater(hosts, rate) : undefined

  const gapOf = (all: readonly Round[]) => medianOf(all.map(({ gapMs }) => gapMs))
  const evhas = [...migrations, ...rollbacks]
  const harmed = [...evhas, ...(later === undefined ? [] : [later.count])].reduce(
    (sum, { refused, lost, twice }) => sum + refused + lost + twice,
    0,
  )
  const goal = (what: string, value: number, max: number) =>
    `| ${rate} | ${what} | ${max} | ${Number(value.toFixed(2))} | ${value <= max ? 'yes' : 'NO'} |`
  return [
    goal('refused, lost or twice under evha, without killed leaders', harmed, 0),
    goal(
      'longest wait above the gap, in block times, worst round',
      Math.max(...evhas.map((one) => (one.longestWaitMs - one.gapMs) / blockMs)),
      3,
    ),
    goal("the migration's gap over the script's, medians", gapOf(migrations) / gapOf(scripts), 1),
    goal("the rollback's gap over the script's, medians", gapOf(rollbacks) / gapOf(scripts), 1),
    goal(
      "seconds from the rollback's approval to the cluster's last block, worst round",
      Math.max(...rollbacks.map(({ beginsMs }) => beginsMs / 1_000)),
      20,
    ),
    ...(later === undefined
      ? []
      : [
          goal("the migration's gap over one failover's, medians", gapOf(migrations) / later.failoverMs, 1.5),
        ]),
  ]
}

say(`${realNode ? 'The real node' : 'Stand-in nodes'}, ${members} members, blocks of 1 s, on ${machine()}\n`)
async function compare(): Promise<void> {
  say(
    '| a second | through | sent | refused | lost | twice | longest wait, ms | gap, ms |\n|---|---|---|---|---|---|---|---|',
  )
  const goals: string[] = []
  await withArena(async (hosts) => {
    for (const rate of values.rates.split(',').map(Number)) goals.push(...(await atRate(hosts, rate)))
  }, members)
  say(`\n| a second | figure | at most | seen | held |\n|---|---|---|---|---|\n${goals.join('\n')}`)
}

await (values.outage ? withArena((hosts) => measureOutages(hosts, rounds), members) : compare())
