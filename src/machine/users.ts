import { type Act, act, byItself, type Effect, given } from './proof/effect.ts'
import type { Law } from './proof/laws.ts'
import type { Intake, Subject } from './proof/subject.ts'
import type { Size } from './proof/world.ts'

/** The hosts with the proxies: they pass requests on, they hold them, or the producer has also sealed what it had. */
type Stage = 'open' | 'held' | 'sealed'
type WithUsers<W> = W & { readonly intake: Stage }

const becomes =
  <W>(intake: Stage, ...from: Stage[]) =>
  (world: WithUsers<W>): readonly WithUsers<W>[] =>
    given(from.includes(world.intake), () => ({ ...world, intake }))

/** The proxies end a hold after a fixed time. */
const holdEnds = <W>(): Act<WithUsers<W>> =>
  byItself('the hold at the proxies ends by itself', becomes<W>('open', 'held', 'sealed'), true)

/**
 * The same procedure with users. Its only law is `unsealedStop`, and a chain produces only while the proxies pass requests
 * on, so a standstill of this subject is a hold that never ends.
 */
export function withUsers<W>(subject: Subject<W>, intake: Intake<W>): Subject<WithUsers<W>> {
  const stops = (from: W, to: W, size: Size) =>
    intake.stops?.(from, to) ?? (subject.produces(from, size) && !subject.produces(to, size))
  /** The changes of a subject keep the fields that they do not know. */
  const kept = <T>(value: T) => value as T extends Act<W> ? Act<WithUsers<W>> : Effect<WithUsers<W>>
  const afterSeal = ({ says, to }: Act<W>) =>
    act<WithUsers<W>>(says, (world, scene) =>
      (to(world, scene) as WithUsers<W>[]).flatMap((next) =>
        stops(world, next, scene) ? becomes<W>('held', 'sealed')(next) : [next],
      ),
    )
  const holding = (effect: Effect<W>): Effect<WithUsers<W>> => ({
    ...effect,
    acts: [
      act('the proxies hold new requests, and the producer seals what it has', (world, scene) =>
        subject.produces(world, scene) ? becomes<W>('sealed', 'open', 'held')(world) : [],
      ),
      ...effect.acts.map(afterSeal),
    ],
  })
  const unsealedStop: Law<WithUsers<W>> = {
    name: 'unsealedStop',
    broken:
      'the run stops the producer while it takes transactions, or before it has sealed those that it took',
    breaks: ({ world }, { to, by }, size) =>
      by !== null &&
      world.intake !== 'sealed' &&
      stops(world, to.world, size) &&
      intake.urgent?.includes(by.view.work ?? '') !== true,
  }
  const { intake: _, ...rest } = subject
  return {
    ...rest,
    start: { ...subject.start, intake: 'open' },
    effects: Object.fromEntries(
      Object.entries(subject.effects).map(([name, effect]) => [
        name,
        intake.heldIn.includes(name) ? holding(effect) : kept(effect),
      ]),
    ),
    actors: [
      ...subject.actors.map(({ name, acts }) => ({ name, acts: acts.map(kept) })),
      { name: 'a proxy', acts: [holdEnds<W>()] },
    ],
    laws: [unsealedStop],
    produces: (world, size) => world.intake === 'open' && subject.produces(world, size),
    nextAttempt: (world) => ({ ...subject.nextAttempt(world), intake: world.intake }),
  }
}
