// Measures the chain's downtime on real hosts: `script/bench window [ROUNDS] [--against COMMIT] [--full-node] [--far MS]`.
// The time comes from the blocks, not from evha. `--against` runs the evha of that commit in turn with today's. With a full
// node that keeps running, the first leader need not wait for an answer of the other members. `--far` makes the cable of each
// node slower by this much in each direction.

import { parseArgs } from 'node:util'
import { median } from '../../src/base/median.ts'
import { releasedEvha } from '../embedded/released-evha.ts'
import { withHosts } from '../hosts/hosts.ts'
import { realNode } from '../site/site.ts'
import { layFullNode } from './full-node.ts'
import { keepReport } from './kept-reports.ts'
import { nodes, type WindowRound, windowOn } from './window-round.ts'

const headBefore = 20

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    against: { type: 'string' },
    'full-node': { type: 'boolean', default: false },
    far: { type: 'string', default: '0' },
  },
})
const farMs = Number(values.far)

interface Side {
  readonly name: string
  readonly program: { readonly main?: string }
  readonly rounds: WindowRound[]
}

async function round({ program }: Side): Promise<WindowRound> {
  let seen: WindowRound | undefined
  await withHosts(
    nodes,
    async (hosts) => {
      if (values['full-node']) await layFullNode(hosts)
      if (farMs > 0) await hosts.far(farMs)
      const { report, ...one } = await windowOn(hosts, headBefore)
      seen = one.seen
      keepReport(hosts, report)
    },
    { evhaMs: 600_000, ...program },
  )
  if (seen === undefined) throw new Error('no round was seen')
  return seen
}

const sides: Side[] = [{ name: 'today', program: {}, rounds: [] }]
if (values.against !== undefined) {
  const { main, remove } = await releasedEvha(values.against)
  process.once('exit', remove)
  sides.push({ name: values.against, program: { main }, rounds: [] })
}

const count = Number(positionals[0] ?? '5')
process.stdout.write(
  `evha, ${nodes} hosts, ${4 * farMs} ms from one to another and back, blocks of 1 s, ${realNode ? 'real node' : 'stand-in'}, ${new Date().toISOString().slice(0, 10)}\n\n` +
    '| round | evha | gap ms | own part ms | predicted ms | same chain | forks | copied bytes |\n|---|---|---|---|---|---|---|---|\n',
)
for (let k = 1; k <= count; k += 1)
  // Each side goes first in half of the rounds, because the machine's speed drifts.
  for (const side of k % 2 === 1 ? sides : sides.toReversed()) {
    const one = await round(side)
    side.rounds.push(one)
    const { gapMs, ownMs, predictedMs, voting, forks, copiedBytes } = one
    process.stdout.write(
      `| ${k} | ${side.name} | ${gapMs} | ${Math.round(ownMs)} | ${Math.round(predictedMs)} | ${voting} of ${nodes} | ${forks} | ${copiedBytes} |\n`,
    )
  }
for (const { name, rounds } of sides) {
  const [gaps, own] = [rounds.map(({ gapMs }) => gapMs), rounds.map(({ ownMs }) => ownMs)]
  process.stdout.write(
    `\n${name}: gap median ${median(gaps)} ms, worst ${Math.max(...gaps)} ms; own part median ${Math.round(median(own))} ms\n`,
  )
}
