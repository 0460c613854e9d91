// Compares the window of an EVM chain with that of a chain without clients, and evha's prediction of the replay with its
// real time: `script/bench evm [ROUNDS] [--behind BLOCKS,...] [--results FILE]`.
//   ROUNDS          pairs: the chain without clients, then the EVM chain with clients at the head (3)
//   --behind 5,10,20  one more round for each number, on three hosts: the client of one peer loses this many blocks after
//                   its full node has ended in the window, like a client that crashed; the peers take turns
//   --results FILE  keeps each round in FILE; ROUNDS more are made, and the figures cover all rounds in it
// With the real application EVHA_NODE_BIN is its `evm`, EVHA_EL_BIN its client, EVHA_DA_BIN its DA, and EVHA_PLAIN_NODE_BIN
// its `testapp`, for the rounds without clients.

import { writeFileSync } from 'node:fs'
import { parseArgs } from 'node:util'
import { replayedIn } from '../../src/evm/client-log.ts'
import { readLog } from '../../src/evnode/log/logs.ts'
import type { JournalRecord } from '../../src/journal/record.ts'
import { listRuns } from '../../src/journal/runs.ts'
import { readRun } from '../../src/run/state/rebuild.ts'
import type { Replayed } from '../../src/step-kit/facts.ts'
import { replayMs } from '../../src/steps/migrate/gates/prediction.ts'
import { type Hosts, withHosts } from '../hosts/hosts.ts'
import { realNode, runOnHost } from '../site/site.ts'
import {
  type EvmRound,
  farthestOf,
  hostsOf,
  leaderIn,
  plannedRounds,
  predictedIn,
  type ReplayRound,
  timesIn,
} from './evm-rounds.ts'
import { machine, tableOf } from './figures.ts'
import { keepRounds, keptRounds } from './kept-rounds.ts'
import { takeBlocks } from './lost-blocks.ts'
import { windowOn } from './window-round.ts'

const headBefore = 20
/** Long enough that the full nodes have to catch up, because that shows the pace of a replay. */
const headBeforeReplay = 40
const evhaMs = 600_000

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    behind: { type: 'string', default: '' },
    results: { type: 'string' },
  },
})
const say = (text: string) => process.stderr.write(`${new Date().toISOString().slice(11, 19)} ${text}\n`)

const evmBinary = process.env['EVHA_NODE_BIN']
const plainBinary = process.env['EVHA_PLAIN_NODE_BIN']

/** Chooses the application for the hosts of the next round. */
function chooseApplication(kind: EvmRound['kind']): void {
  if (evmBinary === undefined || plainBinary === undefined) return
  process.env['EVHA_NODE_BIN'] = kind === 'without' ? plainBinary : evmBinary
}

async function round({ kind, lost }: Pick<EvmRound, 'kind' | 'lost'>, k: number): Promise<EvmRound> {
  const base = {
    kind,
    at: new Date().toISOString(),
    real: realNode,
    ...(lost === undefined ? {} : { lost }),
  }
  let seen: EvmRound = { ...base, failed: 'no round was seen' }
  chooseApplication(kind)
  try {
    await withHosts(
      hostsOf[kind],
      async (hosts) => {
        if (lost !== undefined)
          await takeBlocks(hosts, hosts.names[1 + (k % (hostsOf.behind - 1))] ?? '', lost)
        const { seen: window } = await windowOn(hosts, kind === 'behind' ? headBeforeReplay : headBefore)
        const records = journalOf(hosts)
        await keepLogs(hosts, `${kind}-${base.at}`)
        const replay = kind === 'without' ? undefined : await replayOn(hosts, records)
        seen = { ...base, window, times: timesIn(records), ...(replay === undefined ? {} : { replay }) }
      },
      { evm: kind !== 'without', evhaMs },
    )
  } catch (thrown) {
    return { ...base, failed: thrown instanceof Error ? thrown.message : String(thrown) }
  }
  return seen
}

/** Keeps the nodes' logs in DIR with EVHA_BENCH_REPORTS=DIR. */
async function keepLogs(hosts: Hosts, name: string): Promise<void> {
  const dir = process.env['EVHA_BENCH_REPORTS']
  if (dir === undefined) return
  for (const host of hosts.names) {
    const logged = "journalctl -q -u 'evha-warm-up-*' -u ev-node.service -o short-unix"
    writeFileSync(`${dir}/${name}-${host}.log`, (await runOnHost(hosts, host, logged)).stdout)
  }
}

function journalOf({ stateDir }: Hosts): readonly JournalRecord[] {
  const [newest] = listRuns(stateDir)
  if (newest === undefined) throw new Error(`no run in ${stateDir}`)
  return readRun(newest).records
}

/** evha's prediction at the proof, and the replay in each node's log. */
async function replayOn(hosts: Hosts, records: readonly JournalRecord[]): Promise<ReplayRound> {
  const predicted = predictedIn(records)
  if (predicted === undefined) throw new Error('the journal tells nothing of what is left to replay')
  const logged = await Promise.all(
    hosts.names.map(async (host) => [host, await replayedOn(hosts, host)] as const),
  )
  const seen = Object.fromEntries(logged.flatMap(([host, one]) => (one === null ? [] : [[host, one]])))
  return { predicted, seen, leader: leaderIn(records) ?? '' }
}

async function replayedOn(hosts: Hosts, host: string): Promise<Replayed | null> {
  // node-1's unit was the single sequencer's before, and its client lacked nothing.
  const { stdout } = await runOnHost(hosts, host, 'journalctl -q -u ev-node.service -o short-unix')
  return replayedIn(readLog(stdout))
}

const told = ({ kind, lost, window, failed }: EvmRound) =>
  `${kind}${lost === undefined ? '' : ` ${lost} blocks`}: ${window === undefined ? failed : `gap ${window.gapMs} ms, ${window.voting} of ${hostsOf[kind]}`}`

const given = [evmBinary, plainBinary, process.env['EVHA_EL_BIN'], process.env['EVHA_DA_BIN']]
const named = given.filter((one) => (one ?? '') !== '').length
if (named !== 0 && named !== given.length) {
  say(
    'name all of EVHA_NODE_BIN (evm), EVHA_PLAIN_NODE_BIN (testapp), EVHA_EL_BIN and EVHA_DA_BIN, or none of them',
  )
  process.exit(2)
}
const rounds: EvmRound[] = keptRounds(values.results, realNode)
const behind = values.behind === '' ? [] : values.behind.split(',').map(Number)
say(`${machine()}; ${realNode ? 'real node' : 'stand-in'}`)
for (const [k, planned] of plannedRounds(Number(positionals[0] ?? '3'), behind).entries()) {
  const one = await round(planned, k)
  say(told(one))
  rounds.push(one)
  keepRounds(values.results, rounds)
}
process.stdout.write(
  tableOf(rounds, ({ kind, lost }) => `${kind} ${lost ?? ''}`, {
    'gap, ms': ({ window }) => window?.gapMs,
    'predicted replay, ms': ({ replay }) => replay && replayMs(replay.predicted),
    'replay, ms': ({ replay }) => replay && farthestOf(replay)?.tookMs,
    voting: ({ window }) => window?.voting,
    forks: ({ window }) => window?.forks,
  }),
)
process.exit(rounds.some(({ failed }) => failed !== undefined) ? 1 : 0)
