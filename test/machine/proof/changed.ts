import type { StepName } from '../../../src/base/names.ts'
import type { RunMachine } from '../../../src/machine/decider.ts'
import { rules } from '../../../src/machine/migrate/rules.ts'
import { migrateMachine } from '../../../src/machine/migrate/table.ts'
import type { Act, Effect, Effects, Scene } from '../../../src/machine/proof/effect.ts'
import { effects, migrate } from '../../../src/machine/proof/migrate.ts'
import type { Subject } from '../../../src/machine/proof/subject.ts'
import { after, type World } from '../../../src/machine/proof/world.ts'

/** A table of the machine's config that tests may change. */
export type Table = { [key: string]: unknown }

/** The real machine with a changed table; everything else is what evha runs. */
export function withTable(change: (state: (path: string) => Table) => void): Subject {
  const config = copy(migrateMachine.config) as Table
  change((path) =>
    path
      .split('.')
      .filter((key) => key !== '')
      .reduce((at, key) => (at['states'] as Table)[key] as Table, config),
  )
  const machine = rules.createMachine(config as Parameters<typeof rules.createMachine>[0])
  return { ...migrate, machine: machine as unknown as RunMachine }
}

/** The real machine with one of its guards always open, or one of its actions without effect. */
export function provided(parts: { guards?: Table; actions?: Table }): Subject {
  const machine = migrateMachine.provide(parts as Parameters<typeof migrateMachine.provide>[0])
  return { ...migrate, machine: machine as unknown as RunMachine }
}

/** The real machine with other effects of some steps. */
export function withEffects(
  change: { readonly [name: string]: Effect | undefined },
  from: Subject = migrate,
): Subject {
  return { ...from, effects: { ...effects, ...change } as Effects }
}

/** The real machine, with one changed act of its surroundings. */
export function withActs(says: string, change: (act: Act) => Act): Subject {
  let found = 0
  const actors = migrate.actors.map((actor) => ({
    ...actor,
    acts: actor.acts.map((act) => {
      if (!act.says.startsWith(says)) return act
      found += 1
      return change(act)
    }),
  }))
  if (found !== 1) throw new Error(`there are ${found} acts that begin with ${says}`)
  return { ...migrate, actors }
}

/** A step that reports success without a change. */
export const idle = (effect: Effect, output: unknown = {}): Effect => ({
  ...effect,
  acts: [],
  done: () => [output],
})

/** The same effect with some changed acts. */
export const acting = (effect: Effect, change: (act: Act) => Act): Effect => ({
  ...effect,
  acts: effect.acts.map(change),
})

type Seen = (world: World) => World

/** An act that sees another world than the real one. */
export const seenAs = ({ says, to }: Act, seen: Seen): Act => ({
  says,
  to: (world, scene) => to(seen(world), scene).map((next) => after(world, changed(seen(world), next))),
})

/** A step that sees another world than the real one wherever it looks. */
export const blind = (effect: Effect, seen: Seen): Effect => ({
  ...acting(effect, (act) => seenAs(act, seen)),
  done: (world: World, scene: Scene) => effect.done(seen(world), scene),
})

/** The real changes of an act, without anything that it only believed. */
function changed(before: World, now: World): Partial<World> {
  const entries = Object.entries(now).filter(([key, value]) => before[key as keyof World] !== value)
  return Object.fromEntries(entries) as Partial<World>
}

/** Steps that see another world than the real one. */
export const believes = (seen: Seen, steps: readonly (keyof typeof migrate.effects)[]) =>
  Object.fromEntries(steps.map((name) => [name, blind(migrate.effects[name], seen)]))

/** An act without conditions, except those of `change`. */
export const whatever = (act: Act, change: (world: World) => World | null): Act => ({
  ...act,
  to: (world) => [change(world)].filter((one) => one !== null),
})

/** Lets the step of a state lead elsewhere, past the following states. */
export function skip(state: Table, by: StepName, to: string): void {
  const invoke = state['invoke'] as Table
  if (invoke['src'] !== by) throw new Error(`the state does not invoke ${by}`)
  invoke['onDone'] = { target: to, actions: 'noteFacts' }
}

export const onOf = (table: Table, event: string) => (table['on'] as Table)[event] as Table

/** The removed part, the machine without it, the law that breaks, and words of the counter-example. */
export type Mutant = readonly [what: string, subject: Subject, law: string, words: string]

function copy(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(copy)
  if (typeof value !== 'object' || value === null) return value
  return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, copy(one)]))
}
