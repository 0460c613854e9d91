// The whole crash matrix on real processes. Runs without a fault give its points; each chain has one lab, and several
// labs run at once.
import { readFileSync, rmSync } from 'node:fs'
import { setWindow } from '../embedded/chain.ts'
import { withLab, withProxy } from '../embedded/lab.ts'
import { someOf } from '../samples.ts'
import { isLater, isOnBareHosts, nodesFor } from '../sim/later.ts'
import { keepLogs } from '../site/keep-logs.ts'
import { builtWorkstation } from './built.ts'
import { type Cell, cellsOf, type Goal, nameOf, ownPoints, type Way } from './cells.ts'
import { type Chain, chainsOf, chainsOfSorts, chainsOfStates, shareOf } from './chains.ts'
import { goneWell } from './operator.ts'
import { distinctOf, type Point, sortOf } from './points.ts'
import { type Ended, StruckLab } from './struck-lab.ts'

/**
 * The long time is enough to continue an adopted run in the window. Every few labs have the short one, with which the
 * source returns before that.
 */
const deadManSeconds = { long: 40, short: 10 }
const shortEvery = 4
/** A hanging command fails before a long dead-man acts, and after a short one. */
const hungMs = { long: 2_000, short: 12_000 }
const budgetSeconds = 600
/** The limit for points that three labs did not reach; each of them gets its own lab. */
const aloneMax = 60

export interface Asked {
  /** The ways whose points are struck; a point of two ways is struck on the first. */
  readonly ways: readonly Way[]
  /** Selects one of the equal points. */
  readonly turn: number
  readonly share: number
  readonly shares: number
  /** Selects cells with these words in their names, each on its own lab; undefined for all cells. */
  readonly words: string | undefined
  /** Strikes only so many cells of one chain, which `turn` chooses. */
  readonly cellsMax: number | undefined
  readonly labs: number
  readonly say: (text: string) => void
}

export interface Struck {
  readonly cells: number
  readonly struck: number
  readonly broken: readonly string[]
}

const hostsFor = (goal: Goal): readonly string[] => (isOnBareHosts(goal) ? ['--bare'] : [withProxy])

/** The points of a way without a fault, in order. */
export async function pointsOf(way: Way, built: string): Promise<Point[]> {
  let points: Point[] = []
  await withLab(
    nodesFor(way, 3),
    async (lab) => {
      setWindow(lab, { deadManSeconds: deadManSeconds.long, budgetSeconds })
      const run = new StruckLab(lab, { goal: way, cells: null, exact: true, hungMs: hungMs.long, built })
      const { state, broken, told } = await run.through()
      if (broken.length > 0 || state !== goneWell[way])
        throw new Error(`without a fault it ends in ${state}: ${broken.join('; ')}\n${told.join('\n')}`)
      points = readFileSync(run.heard, 'utf8')
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line) as Point)
    },
    ...hostsFor(way),
  )
  return points
}

async function strike({ goal, cells, exact }: Chain, index: number, built: string): Promise<Ended> {
  const length = index % shortEvery === shortEvery - 1 ? 'short' : 'long'
  let ended: Ended | undefined
  await withLab(
    nodesFor(goal, 3),
    async (lab) => {
      setWindow(lab, { deadManSeconds: deadManSeconds[length], budgetSeconds })
      ended = await new StruckLab(lab, { goal, cells, exact, hungMs: hungMs[length], built }).through()
      if (ended.broken.length > 0)
        ended = { ...ended, told: [...ended.told, await keepLogs(lab, `crash matrix ${goal} ${index}`)] }
    },
    ...hostsFor(goal),
  )
  if (ended === undefined) throw new Error('the lab did not work')
  return ended
}

/** Strikes these cells of one way on one lab, without a run before that finds the points. */
export async function strikeCells(goal: Goal, cells: readonly Cell[]): Promise<Ended> {
  const built = await builtWorkstation()
  return strike({ goal, cells, exact: false }, 0, built).finally(() =>
    rmSync(built, { recursive: true, force: true }),
  )
}

/** Strikes the requested cells, and reports each lab when it ends. */
export async function strikeMatrix(asked: Asked): Promise<Struck> {
  const { ways, turn, share, shares, words, cellsMax, say } = asked
  const built = await builtWorkstation()
  try {
    const seen = []
    // These ways begin with a migration that is not struck, so its points must be known and left out.
    const before = ways.includes('migrate') || ways.every(isLater) ? [] : ['migrate' as const]
    for (const way of [...before, ...ways]) seen.push([way, await pointsOf(way, built)] as const)
    const own = ownPoints(seen).slice(before.length)
    const literally = own.flatMap(([, points]) => points).length
    const distinct = own.map(([way, points]) => [way, distinctOf(points, turn)] as const)
    const cells = cellsOf(distinct)
    say(
      `${seen.map(([way, points]) => `${way}: ${points.length} points`).join(', ')}; of ${literally} points in other states ${new Set(own.flatMap(([, points]) => points.map(sortOf))).size} are of different sorts: ${cells.length} cells`,
    )
    if (words !== undefined) {
      const chosen = cellsOf(own).filter((cell) => nameOf(cell).includes(words))
      const alone = chosen.map((cell): Chain => ({ goal: cell.goal, cells: [cell], exact: true }))
      return await new Strikes(asked, built).strikeAll(alone)
    }
    const chains =
      cellsMax === undefined
        ? shareOf(chainsOf(cells), share, shares)
        : someOf(chainsOf(cells), 1, turn).map((chain) => ({
            ...chain,
            cells: someOf(chain.cells, cellsMax, turn),
          }))
    say(`${chainsOf(cells).length} chains, ${chains.length} of them now`)
    return await new Strikes(asked, built).strikeAll(chains)
  } finally {
    rmSync(built, { recursive: true, force: true })
  }
}

/**
 * Runs labs in parallel until no cell is left. Points that were not reached are tried again: at any point of their
 * sort, then with fewer strikes on a lab, then alone.
 */
class Strikes {
  readonly #asked: Asked
  readonly #built: string
  readonly #broken: string[] = []
  #struck = 0
  #labs = 0
  #cells = 0
  readonly #startedMs = performance.now()

  constructor(asked: Asked, built: string) {
    this.#asked = asked
    this.#built = built
  }

  async strikeAll(chains: readonly Chain[]): Promise<Struck> {
    this.#cells = chains.flatMap((chain) => chain.cells).length
    const left = await this.#strike(chains)
    this.#tell('in chains', left)
    const ofSorts = await this.#strike(chainsOfSorts(left))
    this.#tell('at any point of the sort', ofSorts)
    const again = await this.#strike(chainsOfStates(ofSorts))
    this.#tell('each state once', again)
    const alone = again.slice(0, aloneMax)
    const never = await this.#strike(alone.map((cell) => ({ goal: cell.goal, cells: [cell], exact: false })))
    never.push(...again.slice(alone.length))
    this.#tell('alone', never)
    for (const cell of never) this.#asked.say(`  not come to: ${nameOf(cell)}`)
    return { cells: this.#cells, struck: this.#struck, broken: this.#broken }
  }

  #tell(round: string, left: readonly Cell[]): void {
    const minutes = (performance.now() - this.#startedMs) / 60_000
    this.#asked.say(
      `${round}: ${this.#struck} of ${this.#cells} cells struck on ${this.#labs} labs in ${minutes.toFixed(1)} min, ${(this.#struck / minutes).toFixed(0)} a minute; ${left.length} points were not come to, ${this.#broken.length} broken`,
    )
  }

  /** At the present pace; repeated cells take longer. */
  get #minutesLeft(): string {
    const perCell = (performance.now() - this.#startedMs) / 60_000 / this.#struck
    return (perCell * (this.#cells - this.#struck)).toFixed(0)
  }

  /** Returns the cells whose points were not reached. */
  async #strike(chains: readonly Chain[]): Promise<Cell[]> {
    const left: Cell[] = []
    let next = 0
    const work = async (): Promise<void> => {
      while (next < chains.length) {
        const chain = chains[next++]
        if (chain !== undefined) left.push(...(await this.#one(chain)))
      }
    }
    await Promise.all(Array.from({ length: this.#asked.labs }, work))
    return left
  }

  async #one(chain: Chain): Promise<Cell[]> {
    const { say } = this.#asked
    const number = ++this.#labs
    const startedMs = performance.now()
    const ended = await strike(chain, number, this.#built).catch(
      (thrown: unknown): Ended => ({ struck: [], state: 'nothing', told: [], broken: [String(thrown)] }),
    )
    const seconds = ((performance.now() - startedMs) / 1_000).toFixed(0)
    this.#struck += ended.struck.length
    const name = `lab ${number}, ${chain.goal}`
    say(
      `${name}: ${ended.struck.length} of ${chain.cells.length} cells struck, ended in ${ended.state}, ${seconds} s, ${ended.told.length - ended.struck.length} commands; at least ${this.#minutesLeft} min are left`,
    )
    if (ended.broken.length > 0) {
      const story = [`${name}: ${ended.broken.join('; ')}`, ...ended.told].join('\n  ')
      say(`BROKEN ${story}`)
      this.#broken.push(story)
    } else if (2 * ended.struck.length < chain.cells.length || process.env['EVHA_MATRIX_TELL'])
      for (const line of ended.told) say(`  ${line}`)
    return leftOf(chain, ended)
  }
}

/** The strike may have another exact point than its cell, so they are matched by the point's sort. */
function leftOf({ cells }: Chain, { struck }: Ended): Cell[] {
  const keyOf = ({ goal, place, kind, point }: Cell) => `${goal} ${place} ${kind} ${sortOf(point)}`
  const done = new Set(struck.map(keyOf))
  return cells.filter((cell) => !done.has(keyOf(cell)))
}
