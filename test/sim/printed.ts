import { failureOf } from '../../src/base/errors.ts'
import { sampleSeed } from '../samples.ts'
import { discard, installDisks } from './disk.ts'
import type { Workstation } from './evha.ts'
import { type Fault, Faults, type LoggedPoint } from './faults.ts'
import { finalState } from './judge-end.ts'
import { isLater, isOnBareHosts, type Later } from './later.ts'
import { toItsEnd } from './lost.ts'
import { type Came, Operator, type Verb, type Wish } from './operator.ts'
import { Random } from './random.ts'
import { Sim } from './sim.ts'
import { loseDisk, migrated, workstation } from './simulate.ts'

/** evha is killed at one point of a procedure, and hosts are lost for good at that moment. */
export interface PrintedScene {
  /** `abort` and `rollback` are those of a migration. */
  readonly verb: Later | 'migrate' | 'abort' | 'rollback'
  /** Without a point the hosts are lost before the command. */
  readonly at?: Pick<LoggedPoint, 'state' | 'nth'>
  readonly lost: readonly string[]
  /** What the operator types first, if not `evha resume`. */
  readonly first?: 'evha abort'
  /** What happens between the first command and the next one. */
  readonly meanwhile?: (sim: Sim, type: Types, laptop: Workstation) => Promise<void>
}

export type Types = (verb: Verb, more?: Partial<Wish>, at?: Workstation) => Promise<Came>

export interface Followed {
  readonly wrong: readonly string[]
  readonly typed: readonly string[]
  readonly story: readonly string[]
  readonly questions: Sim['questions']
  readonly log: readonly LoggedPoint[]
}

const commandsMax = 8
const forGoodMs = 1e9
const watchedMs = 60_000

/** The command that evha names for hosts that are lost for good, or else its next command. */
function printedBy(came: Came): string {
  if (came.kind === 'killed') return 'evha resume'
  const hint = (came.kind === 'refused' ? failureOf(came.error) : came.end.failure)?.hint ?? ''
  const next = came.kind === 'ended' ? came.end.next : null
  return /lost for good: `(evha [^`]+)`/.exec(hint)?.[1] ?? next ?? ''
}

/** Leaves a migration at its commit gate, with the chain down, or at its finish gate. */
async function migrateUntil(sim: Sim, laptop: Workstation, next: 'abort' | 'rollback'): Promise<void> {
  const planned: Fault[] = next === 'abort' ? [{ state: 'gate.commit', nth: 1, kind: 'kill after it' }] : []
  const operator = new Operator(sim, new Faults(sim, new Random(1), planned))
  await operator.type('migrate', laptop, {
    confirms: ['cutover', 'commit'],
    answers: 'later',
    answersAfterMs: 0,
  })
  operator.leave()
}

/** An operator who types only what evha printed, and approves each gate. Five hosts. */
export async function followPrinted({ verb, at, lost, first, meanwhile }: PrintedScene): Promise<Followed> {
  installDisks()
  const sim = new Sim(1, 5, isOnBareHosts(verb))
  // With only torn copies the chain needs the source's disk (docs/recover.md: Limits).
  if (!isLater(verb) && lost.includes('node-1')) sim.tornShare = 0
  const laptop = workstation(sim, 'laptop', isLater(verb) ? verb : 'migrate')
  const planned: Fault[] = at === undefined ? [] : [{ ...at, kind: 'kill after it' }]
  const faults = new Faults(sim, new Random(1), planned)
  faults.log = []
  const operator = new Operator(sim, faults)
  const typed: string[] = []
  const wish: Wish = { confirms: [], answers: 'approved', answersAfterMs: 100 }
  const powerOff = () => {
    for (const host of sim.hosts) if (lost.includes(host.name)) sim.reboot(host, forGoodMs)
  }
  const highest = () => Math.max(0, ...sim.chain.signed.keys())
  const work = async (): Promise<void> => {
    if (!isLater(verb)) await sim.timeline.wait(2_500)
    else if (!isOnBareHosts(verb)) await migrated(sim, laptop, verb)
    if (verb === 'abort' || verb === 'rollback') await migrateUntil(sim, laptop, verb)
    if (verb === 'repair') loseDisk(sim)
    if (at === undefined) powerOff()
    let came = await operator.type(verb, laptop, wish)
    if (at !== undefined) powerOff()
    const type: Types = async (next, more = {}, where = laptop) => {
      came = await operator.type(next, where, { ...wish, ...more })
      return came
    }
    await meanwhile?.(sim, type, laptop)
    while (!finalState(sim, laptop).final && typed.length < commandsMax) {
      const command = (typed.length === 0 ? first : undefined) ?? printedBy(came)
      typed.push(command)
      const [, next] = /^evha (resume|abort|recover)\b/.exec(command) ?? []
      if (next === undefined) break
      const named = /--lost (\S+)/.exec(command)?.[1]?.split(',') ?? []
      await type(next as Verb, { lost: named })
    }
    const { final, path } = finalState(sim, laptop)
    if (!final) return sim.judge.say(`the run stays open in ${path}`)
    await sim.timeline.wait(watchedMs)
    const before = highest()
    await sim.timeline.wait(watchedMs / 4)
    const hasChain = verb !== 'bootstrap' || path !== 'aborted'
    if (hasChain && highest() === before) sim.judge.say(`the chain is down after ${path}`)
  }
  await toItsEnd(sim, work()).catch((thrown: unknown) => sim.judge.say(String(thrown)))
  operator.leave()
  discard(laptop.disk)
  return { wrong: sim.judge.broken, typed, story: sim.story, questions: sim.questions, log: faults.log ?? [] }
}

/** One point of each state in which hosts are changed, chosen by the sample's seed. */
export function sampled(log: readonly LoggedPoint[]): LoggedPoint[] {
  const states = [...new Set(log.map(({ state }) => state))].filter(
    (state) => !/^(begin|check|done|aborted|rolledBack)$/.test(state),
  )
  return states.flatMap((state, k) => {
    const points = log.filter((point) => point.state === state)
    return points[(sampleSeed + k) % points.length] ?? []
  })
}
