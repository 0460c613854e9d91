// Measures a migration as the store grows, see `script/bench`. Each round has three new hosts on the disk of this machine.
// `+restart`: the sequencer is restarted while the cutover gate waits.
import { readFileSync, writeFileSync } from 'node:fs'
import { parseArgs } from 'node:util'
import type { Report } from '../../src/run/api.ts'
import { heightOf } from '../hosts/blocks.ts'
import { confirm, did, type Hosts, realNode, until, withHosts } from '../hosts/hosts.ts'
import { peakMbIn, tellsPeak } from '../peak-memory.ts'
import { keepReport } from './kept-reports.ts'
import { keepRounds, keptRounds } from './kept-rounds.ts'
import { killDuringCopy } from './killed-copy.ts'
import { noteRemaining, type Told, worstError } from './remaining.ts'
import { type ScaleRound, scaleSection } from './scale-section.ts'
import { withSection } from './section.ts'
import { type SizeName, sizeNames, sizes } from './store-sizes.ts'
import { windowIn } from './window-round.ts'

/** Waits until the sequencer has made two more blocks. */
async function produces(hosts: Hosts): Promise<void> {
  const before = await until('the head', () => heightOf(hosts, 'node-1'))
  await until('new blocks', async () =>
    ((await heightOf(hosts, 'node-1')) ?? 0) > before + 1 ? true : undefined,
  )
}

type Planned = Pick<ScaleRound, 'size' | 'restarts'>

interface Seen {
  readonly report: Report
  readonly memoryMb: number
  readonly remaining: readonly Told[]
  readonly sentAfterKill: number | null
}

async function migrated(hosts: Hosts, { size, restarts }: Planned): Promise<Seen> {
  const peaks: number[] = []
  const evha = async (...args: string[]) => {
    const ended = await hosts.evha(...args, '--json')
    peaks.push(peakMbIn(ended.stderr))
    return ended
  }
  const sentSince = size === 'killed' ? await killDuringCopy(hosts) : null
  const remaining = noteRemaining(hosts.stateDir)
  await (sentSince === null ? evha('migrate', hosts.runbook) : evha('resume'))
  const told = remaining()
  if (restarts) {
    await did(hosts, 'node-1', 'systemctl restart ev-node.service')
    await produces(hosts)
  }
  const { stdout, stderr } = await evha('resume', ...confirm(hosts, 'cutover', 'commit', 'finish'))
  const report = JSON.parse(stdout) as Report
  if (report.outcome !== 'migrated') throw new Error(stderr)
  const sentAfterKill = (await sentSince?.()) ?? null
  return { report, memoryMb: Math.max(...peaks), remaining: told, sentAfterKill }
}

async function roundOn(hosts: Hosts, { size, restarts }: Planned): Promise<ScaleRound> {
  await sizes[size].grow(hosts)
  // The hosts share a disk, so the window would wait for what their set-up has written.
  await did(hosts, 'node-1', 'sync')
  await produces(hosts)
  const began = await heightOf(hosts, 'node-1')
  const { report, memoryMb, remaining, sentAfterKill } = await migrated(hosts, { size, restarts })
  keepReport(hosts, report)
  const seeding = report.steps.findLast(({ state }) => state === 'seedData')
  const seedMs = seeding?.durationMs ?? Number.NaN
  const seededMs = Date.parse(seeding?.startedAt ?? '')
  return {
    ...(await windowIn(hosts, report, began)),
    size,
    restarts,
    real: realNode,
    seedMs,
    memoryMb,
    sentAfterKill,
    remainingError: worstError(remaining, seededMs, seededMs + seedMs),
  }
}

const possible: readonly SizeName[] = sizeNames.filter((name) => realNode || name !== 'tables')

function planned(wish: string): Planned {
  const size = possible.find((name) => wish === name || wish === `${name}+restart`)
  if (size === undefined) throw new Error(`no such size: ${wish}; this node has ${possible.join(', ')}`)
  return { size, restarts: wish !== size }
}

const { values } = parseArgs({
  options: {
    sizes: { type: 'string', default: [...possible, '4M+restart', '10G+restart', '20000+restart'].join(',') },
    rounds: { type: 'string', default: '1' },
    results: { type: 'string' },
    write: { type: 'string' },
  },
})
const turn = values.sizes.split(',').map(planned)
process.env['EVHA_HOSTS_ON_DISK'] = 'yes'
Object.assign(process.env, tellsPeak)
const rounds = keptRounds<ScaleRound>(values.results, realNode)
for (let k = 0; k < Number(values.rounds); k += 1)
  for (const one of turn) {
    const measure = async (hosts: Hosts) => void rounds.push(await roundOn(hosts, one))
    await withHosts(3, measure, { onMs: 900_000, evhaMs: 3_600_000 })
    process.stderr.write(`${JSON.stringify(rounds.at(-1))}\n`)
    keepRounds(values.results, rounds)
  }
const section = scaleSection(rounds)
process.stdout.write(`${section}\n`)
if (values.write !== undefined)
  writeFileSync(values.write, withSection(readFileSync(values.write, 'utf8'), section))
