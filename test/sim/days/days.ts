import { expect, test } from 'vitest'
import { installDisks } from '../disk.ts'
import { toItsEnd } from '../lost.ts'
import { Sim } from '../sim.ts'
import { Day } from './day.ts'
import { type Guard, mutants } from './mutants.ts'

interface Settings {
  readonly hosts?: 3 | 5 | 7
  /** The hosts have no chain yet. */
  readonly isBare?: boolean
  /** The guards whose mutants this day must kill. */
  readonly holds?: readonly Guard[]
  /** Guards that are removed for the whole day, to come to one behind them. */
  readonly without?: readonly Guard[]
  /** The laws of the judge that the day breaks on purpose. */
  readonly breaks?: RegExp
}

type Work = (day: Day) => Promise<void>

const storyLines = 25

/** A test of one day, and one more for each guard that it holds: with that guard's mutant the day must fail. */
export function day(title: string, ...rest: [Work] | [Settings, Work]): void {
  const [settings, work] = rest.length === 1 ? [{}, rest[0]] : rest
  const { holds = [], without = [] } = settings as Settings
  test(title, () => live(work, settings, without))
  for (const guard of holds)
    test(`${title}: kills the mutant of ${guard}`, () =>
      expect(live(work, settings, [...without, guard])).rejects.toMatchObject({ name: 'AssertionError' }))
}

async function live(work: Work, { hosts = 3, isBare, breaks }: Settings, without: readonly Guard[]) {
  installDisks()
  const sim = new Sim(1, hosts, isBare)
  const today = new Day(sim)
  const restores = without.map((guard) => mutants[guard](sim))
  const whole = async () => {
    await today.wait(2_500)
    await work(today)
    const broken = sim.judge.broken.filter((law) => breaks?.test(law) !== true)
    expect(broken, 'broken laws').toEqual([])
  }
  try {
    await toItsEnd(sim, whole())
  } catch (thrown) {
    if (thrown instanceof Error) thrown.message += `\n\n${sim.story.slice(-storyLines).join('\n')}`
    throw thrown
  } finally {
    for (const restore of restores.reverse()) restore()
    today.end()
  }
}
