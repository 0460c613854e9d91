// Measures a migration as the store grows, see `script/bench`. Each store has three hosts of its own on the disk of this machine.

import { parseArgs } from 'node:util'
import { type Hosts, withHosts } from '../hosts/hosts.ts'
import { tellsPeak } from '../peak-memory.ts'
import { realNode, runOnHost } from '../site/site.ts'
import { tableOf } from './figures.ts'
import { keepRounds, keptRounds } from './kept-rounds.ts'
import type { Kind, ScaleRound } from './scale-round.ts'
import { atTheGate, comparedSizes, laterKinds, type Migrate } from './scale-round.ts'
import { type SizeName, sizeNames, sizes } from './store-sizes.ts'

interface Store {
  readonly size: SizeName
  readonly hosts: Hosts
}

const possible: readonly SizeName[] = sizeNames.filter((name) => realNode || name !== 'tables')

function sizeOf(wish: string): SizeName {
  const size = possible.find((name) => wish === name)
  if (size === undefined) throw new Error(`no such size: ${wish}; this node has ${possible.join(', ')}`)
  return size
}

const { values } = parseArgs({
  options: {
    sizes: { type: 'string', default: possible.join(',') },
    turns: { type: 'string', default: '1' },
    results: { type: 'string' },
  },
})
const wished = values.sizes.split(',').map(sizeOf)
process.env['EVHA_HOSTS_ON_DISK'] = 'yes'
Object.assign(process.env, tellsPeak)
const rounds = keptRounds<ScaleRound>(values.results, realNode)

function keep(round: ScaleRound): void {
  rounds.push(round)
  process.stderr.write(`${JSON.stringify(round)}\n`)
  keepRounds(values.results, rounds)
}

/** Gives each store hosts of its own, which all stay for the work. */
function withStores(
  [size, ...rest]: readonly SizeName[],
  work: (stores: readonly Store[]) => Promise<void>,
): Promise<void> {
  if (size === undefined) return work([])
  const grow = async (hosts: Hosts) => {
    await sizes[size].grow(hosts)
    // The hosts share a disk, so the window would wait for what their set-up has written.
    await runOnHost(hosts, 'node-1', 'sync')
    await withStores(rest, (others) => work([{ size, hosts }, ...others]))
  }
  return withHosts(3, grow, { set: size, onMs: 900_000, evhaMs: 3_600_000 })
}

/** The windows follow each other, so that all meet the machine in the same state. */
async function windows(gates: readonly Migrate[], first: number): Promise<void> {
  for (const migrate of [...gates.slice(first), ...gates.slice(0, first)]) keep(await migrate())
}

/** Each copy has the machine to itself. The order of the windows rotates from one call of the bench to the next. */
async function migrateFirst(stores: readonly Store[]): Promise<void> {
  const gates: Migrate[] = []
  const turn = rounds.filter(({ size, kind }) => size === stores[0]?.size && kind === 'first').length
  for (const { size, hosts } of stores) gates.push(await atTheGate(hosts, { size, kind: 'first', turn }))
  await windows(gates, turn % gates.length)
}

async function migrateAgain(stores: readonly Store[], kind: Kind, turn: number): Promise<void> {
  const gates = stores.map(({ size, hosts }) => atTheGate(hosts, { size, kind, turn }))
  await windows(await Promise.all(gates), turn % stores.length)
}

async function inTurns(stores: readonly Store[]): Promise<void> {
  await migrateFirst(stores)
  const last = Math.max(0, ...rounds.map(({ turn }) => turn))
  for (let k = 1; k <= Number(values.turns); k += 1)
    for (const kind of laterKinds) await migrateAgain(stores, kind, last + k)
}

const compared: readonly SizeName[] = comparedSizes.filter((size) => wished.includes(size))
for (const size of wished) if (!compared.includes(size)) await withStores([size], migrateFirst)
await withStores(compared, inTurns)
process.stdout.write(
  tableOf(rounds, ({ size, kind }) => `${sizes[size].says}, ${kind}`, {
    'gap, ms': (one) => one.gapMs,
    'own part, ms': (one) => one.ownMs,
    'copy, ms': (one) => one.seedMs,
    'memory, MB': (one) => one.memoryMb,
    voting: (one) => one.voting,
    forks: (one) => one.forks,
  }),
)
