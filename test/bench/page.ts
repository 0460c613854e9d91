import { cpus, totalmem } from 'node:os'
import { counted, quantile } from './figures.ts'
import { goalsOf, goalTable } from './goals.ts'
import { outcomeOf, type Verdict } from './judge.ts'
import { cameOver, type Round } from './round.ts'

const nodes = 5
/** The limit for the last message of a tool or a node. */
const wordsMax = 240

const tableHead = `| way | data | rounds | gap p50, ms | gap p99, ms | part of the orchestrator, ms | last block to stop, ms | stop, ms | warm start to Raft, ms | last needed start to first block, ms | nodes voting | forks | restarts |
|---|---|---|---|---|---|---|---|---|---|---|---|---|`

/** This machine, in one line. */
export function machine(): string {
  const [first] = cpus()
  return `${cpus().length} x ${first?.model.trim() ?? 'unknown processor'}, ${Math.round(totalmem() / 1e9)} GB`
}

/** One line for rounds of one way and size. */
function rowOf(rounds: readonly Round[]): string {
  const [first] = rounds
  if (first === undefined) return ''
  const seen = rounds.flatMap(({ verdict }) => verdict ?? [])
  const over = rounds.filter(cameOver).flatMap(({ verdict }) => verdict ?? [])
  const of = (value: (verdict: Verdict) => number | null) => counted(over.flatMap((one) => value(one) ?? []))
  const gaps = over.flatMap(({ gapMs }) => gapMs ?? [])
  const cells = [
    first.way,
    `${first.size} x`,
    `${rounds.length}`,
    counted(gaps),
    gaps.length === 0 ? '-' : Math.round(quantile(gaps, 0.99)),
    of(({ ownMs }) => ownMs),
    of(({ beforeStopMs }) => beforeStopMs ?? null),
    of(({ stopMs }) => stopMs),
    of(({ warmMs }) => warmMs ?? null),
    of(({ firstBlockMs }) => firstBlockMs),
    timesEach(rounds.map(({ verdict }) => (verdict === undefined ? 'not made' : outcomeOf(verdict)))),
    seen.reduce((sum, { forks }) => sum + (forks > 0 ? 1 : 0), 0),
    counted(seen.map(({ restarts }) => restarts)),
  ]
  return `| ${cells.join(' | ')} |`
}

/** `5 of 5 voting`, or the count of each result. */
function timesEach(outcomes: readonly string[]): string {
  const each = [...new Set(outcomes)].map((one) => ({ one, times: outcomes.filter((o) => o === one).length }))
  return each.map(({ one, times }) => (each.length === 1 ? one : `${one} (${times} times)`)).join(', ')
}

/** The whole page, from any number of rounds. */
export function pageOf(rounds: readonly Round[]): string {
  const sizes = [...new Set(rounds.map(({ size }) => size))].sort((a, b) => a - b)
  const ways = [...new Set(rounds.map(({ way }) => way))].sort(
    (a, b) => Number(b === 'evha') - Number(a === 'evha'),
  )
  const of = (way: string, size: number) => rounds.filter((one) => one.way === way && one.size === size)
  const rows = sizes.flatMap((size) => ways.map((way) => rowOf(of(way, size)))).filter((row) => row !== '')

  const label = rounds.every(({ real }) => real)
    ? 'the real node and its local DA'
    : 'the stand-in, not the real node'
  return `# More measurements

Written by \`script/bench compare\`, with **${label}**, on one machine: ${machine()}.
Five hosts shared that machine, each with its own systemd and sshd ([test hosts](host-tier.md)). Blocks of 1 s. All ways ran in turn on the same hosts,
each round on a new chain of the same size (${sizes.map((size) => dataOf(rounds, size)).join('; ')}).

| figure | how it was measured |
|---|---|
| gap | from the time in the last old block to the time in the first new one. Only rounds after which a quorum votes are timed |
| part of the orchestrator | from the exit of the old sequencer to the start of the third node, without the start of a waiting node. From systemd's journal |
| the other parts of the gap | with that one they make the whole gap, and they are the node's own. With evha the time from the last block to the stop is short, because it stops right after a block |
| nodes voting | nodes that serve the same chain five blocks later, at most 20 s after the gap. A stall: no block within 120 s of the cutover |
| forks | rounds in which two nodes hold different blocks of one height |
| restarts | how often systemd started nodes again, all five together |

Figures are the median of the rounds (lowest to highest). With fewer than 100 rounds p99 is the highest.

${tableHead}
${rows.join('\n')}

${ratios(rounds, sizes, ways)}

The other ways are in \`test/bench/baselines\`:

- the steps of the public guide, as a shell script and as an Ansible playbook, with one stop instead of two (with two it forks the chain);
- a hand-tuned script for this node: open connections, tar without holes, prepared Raft directories, two nodes that wait when the third starts.

Their preparation is not counted. None of them fences the old sequencer, compares the copies, or goes back by itself; evha's part has all of that in it.
What evha does while a node starts is in the gap alone.
${notWhole(rounds)}
## evha itself

${goalTable(goalsOf(rounds))}

${evhaFigures(rounds, sizes)}
`
}

/** Every round without all five nodes, with its result. */
function notWhole(rounds: readonly Round[]): string {
  const told = rounds
    .filter(
      ({ verdict, error }) =>
        verdict === undefined || verdict.voting < nodes || verdict.forks > 0 || error !== undefined,
    )
    .map(({ way, size, at, verdict, error, failed }) => {
      const gap = verdict?.gapMs == null ? '' : `, gap ${verdict.gapMs} ms`
      const what = verdict === undefined ? 'the round was not made' : outcomeOf(verdict) + gap
      const words = [error, failed, ...(verdict?.states ?? [])].flatMap((one) => one ?? [])
      return `- ${way}, ${size} x, ${at.slice(0, 19)}Z: ${what}${words.map((one) => `\n  - ${inOneLine(one)}`).join('')}`
    })
  return told.length === 0 ? '' : `\n## Rounds after which not all five voted\n\n${told.join('\n')}\n`
}

const inOneLine = (text: string) =>
  `\`${text.trim().replace(/\s+/g, ' ').replaceAll('`', "'").slice(-wordsMax)}\``

function dataOf(rounds: readonly Round[], size: number): string {
  const data = rounds.filter((one) => one.size === size).flatMap(({ data: found }) => found ?? [])
  const mb = (bytes: number) => (bytes / 1e6).toFixed(bytes < 1e7 ? 1 : 0)
  const real = quantile(
    data.map(({ real: bytes }) => bytes),
    0.5,
  )
  const apparent = quantile(
    data.map(({ apparent: bytes }) => bytes),
    0.5,
  )
  return `${size} x: ${mb(real)} MB on disk, ${mb(apparent)} MB apparent`
}

function ratios(rounds: readonly Round[], sizes: readonly number[], ways: readonly string[]): string {
  const median = (way: string, size: number) =>
    quantile(
      rounds
        .filter((one) => one.way === way && one.size === size && cameOver(one))
        .flatMap(({ verdict }) => verdict?.gapMs ?? []),
      0.5,
    )
  const [small = 1, large] = [sizes[0], sizes.at(-1)]
  const against = ways
    .filter((way) => way !== 'evha')
    .flatMap((way) => sizes.map((size) => ({ way, size, ratio: median('evha', size) / median(way, size) })))
    .filter(({ ratio }) => Number.isFinite(ratio))
    .map(({ way, size, ratio }) => `${ratio.toFixed(2)} of ${way} at ${size} x`)
  const growth = ways
    .map((way) => ({ way, ratio: median(way, large ?? small) / median(way, small) }))
    .filter(({ ratio }) => large !== small && Number.isFinite(ratio))
    .map(({ way, ratio }) => `${way} ${ratio.toFixed(2)}`)
  return [
    against.length === 0 ? '' : `evha's median gap is ${against.join(', ')}.`,
    growth.length === 0 ? '' : `Gap at ${large} x over gap at ${small} x: ${growth.join(', ')}.`,
  ]
    .filter((line) => line !== '')
    .join('\n')
}

function evhaFigures(rounds: readonly Round[], sizes: readonly number[]): string {
  const figures = sizes.flatMap((size) => {
    const own = rounds.filter((one) => one.size === size).flatMap(({ evha }) => evha ?? [])
    if (own.length === 0) return []
    const rate = own.map(({ seededBytes, seedMs }) => seededBytes / 1e6 / (seedMs / 1_000))
    const cells = [
      `${size} x`,
      counted(own.map(({ checkMs }) => checkMs)),
      `${counted(own.map(({ seededBytes }) => seededBytes / 1e6))} MB in ${counted(own.map(({ seedMs }) => seedMs))} ms`,
      counted(rate),
      counted(own.map(({ memoryMb }) => memoryMb)),
      counted(own.flatMap(({ gapMs }) => gapMs ?? [])),
      counted(own.flatMap(({ ownMs }) => ownMs ?? [])),
    ]
    return [`| ${cells.join(' | ')} |`]
  })
  return `\`check\` looks at five hosts and all links between them. Seeding copies to four hosts while the chain runs: below 64 MiB in all through the workstation,
above that straight from node-1. Memory is the most that evha used in a round. The last two columns are evha's own report.

| data | check, ms | seeding | MB/s | memory, MB | gap by evha, ms | part by evha, ms |
|---|---|---|---|---|---|---|
${figures.join('\n')}`
}
