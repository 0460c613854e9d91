// Whether `check` has told the truth about a seeded fault, by the witness's samples.

import { absences } from '../../../src/check/verdict.ts'
import type { ShownFinding } from '../../../src/run/api.ts'
import type { Surprise } from './draw.ts'
import { harmsIn, type Sample } from './harm.ts'
import { commandIn } from './printed.ts'

export type Told = Pick<ShownFinding, 'id' | 'level' | 'host' | 'what' | 'cure'>

/** One `check` that did not exit 0. */
export interface Alarm {
  readonly fromMs: number
  readonly toMs: number
  readonly findings: readonly Told[]
}

export interface Scene {
  readonly fault: Pick<Surprise, 'host' | 'kind'>
  readonly names: readonly string[]
  readonly blockMs: number
  readonly samples: readonly Sample[]
}

/** `check` judges the pace by the last minute, and lost leads by the last five. */
const [looksBackMs, leadsBackMs] = [60_000, 300_000]
/** Two checks begin within this time. */
const namedWithinMs = 30_000

/** The samples of a period, and the one before it. */
function between(samples: readonly Sample[], fromMs: number, toMs: number): Sample[] {
  const first = samples.findLastIndex(({ atMs }) => atMs <= fromMs)
  return samples.slice(Math.max(0, first)).filter(({ atMs }) => atMs <= toMs)
}

const headOf = ({ heads }: Sample) => Math.max(...heads)

/** Whether the witness has seen what a finding says, however briefly. `check` need not wait until that is a harm. */
function isSeen({ id, host }: Told, { fromMs, toMs }: Alarm, { names, blockMs, samples }: Scene): boolean {
  const all = between(samples, fromMs - (id === 'leaders-lost' ? leadsBackMs : looksBackMs), toMs)
  const [first, last] = [all[0], all.at(-1)]
  if (first === undefined || last === undefined) return false
  const rests = (height: (one: Sample) => number, forMs: number) =>
    all.some((from) => {
      const to = all.find(({ atMs }) => atMs - from.atMs >= forMs)
      return to !== undefined && height(to) <= height(from)
    })
  if (id === 'chain-down') return rests(headOf, 2 * blockMs)
  if (id === 'blocks-slow') return headOf(last) - headOf(first) < (0.8 * (last.atMs - first.atMs)) / blockMs
  if (id === 'leaders-lost') return all.some(({ leader }) => leader !== first.leader)
  if (id === 'users-unserved' || id === 'proxy-without-leader') return all.some(({ isServed }) => !isServed)
  if (id === 'da-not-submitted' || id === 'da-inclusion-stuck')
    return names.some((_, k) => rests(({ included }) => included[k] ?? 0, looksBackMs / 2))
  const member = names.indexOf(host)
  return absences.includes(id) && member >= 0 && rests(({ heads }) => heads[member] ?? 0, 2 * blockMs)
}

const blockersOf = ({ findings }: Alarm) => findings.filter(({ level }) => level === 'blocks')

/** Whether a finding that blocks names the struck host, or something that has really happened. */
export function namesIt(alarm: Alarm, scene: Scene): boolean {
  const struck = new RegExp(`(?<![\\w-])${scene.fault.host}(?![\\w-])`)
  return blockersOf(alarm).some((one) => struck.test(`${one.host} ${one.what}`) || isSeen(one, alarm, scene))
}

/** The member that made the blocks during a whole check. A leader whose RPC is cut is the only silent one beside followers. */
function producerDuring({ fromMs, toMs }: Alarm, { names, samples }: Scene): string | undefined {
  const all = between(samples, fromMs, toMs)
  const [only, ...others] = new Set(
    all.map(({ leader, heads }) =>
      leader < 0 && heads.filter((head) => head === 0).length === 1 ? heads.indexOf(0) : leader,
    ),
  )
  const rises = all.length > 1 && all.every((one, k) => k === 0 || headOf(one) > headOf(all[k - 1] ?? one))
  return rises && others.length === 0 ? names[only ?? -1] : undefined
}

/** What is wrong with an alarm. A repair replaces a member's data, so a producing leader needs none unless its files were struck. */
export function errorsIn(alarm: Alarm, scene: Scene): string[] {
  const producer = producerDuring(alarm, scene)
  const isDamaged = scene.fault.kind === 'file' && scene.fault.host === producer
  const repairs = blockersOf(alarm).filter(({ cure }) => {
    const command = commandIn(cure)
    const [verb, , member] = command !== null && 'evha' in command ? command.evha : []
    return verb === 'repair' && member === producer && producer !== undefined && !isDamaged
  })
  const said = blockersOf(alarm).map(({ id, host }) => `${id} of ${host}`)
  return [
    ...(namesIt(alarm, scene)
      ? []
      : [`names neither the host nor the harm: ${said.join(', ') || 'no finding'}`]),
    ...repairs.map(({ id }) => `${id} advises a repair of ${producer}, which makes the blocks`),
  ]
}

/** The harms that held for so long during the fault that a check must have named something. */
export function lastingHarms(fromMs: number, toMs: number, { names, blockMs, samples }: Scene): string[] {
  const harms = new Set<string>()
  let harmedMs = 0
  for (const [k, { atMs }] of samples.entries()) {
    const untilMs = Math.min(toMs, samples[k + 1]?.atMs ?? atMs)
    const held = atMs < fromMs || atMs >= toMs ? [] : harmsIn(samples.slice(0, k + 1), names, blockMs)
    if (held.length > 0) harmedMs += untilMs - atMs
    for (const harm of held) harms.add(harm)
  }
  return harmedMs >= namedWithinMs ? [...harms] : []
}
