// A journey sets up once, and then has named stages that build on each other: docs/dev/tests.md.
import { afterAll, describe, expect, test } from 'vitest'
import { commandsAtWork } from '../output-of.ts'
import { keepLogs } from './keep-logs.ts'
import type { Site } from './site.ts'
import { type Place, Witness } from './witness.ts'

export interface SetUp<S extends Site> {
  /** False when this machine cannot have it. */
  readonly isPossible: boolean
  start(): Promise<readonly [site: S, down: () => Promise<void>]>
}

/** What the witness finds after a stage. With `no finality` there is one chain, but the stage has taken away DA or the guards. */
type Leaves = 'one chain' | 'no chain yet' | 'no finality' | 'a fork'

export type Stage<S> = (
  name: string,
  work: (site: S, witness: Witness) => Promise<unknown>,
  leaves?: Leaves,
) => void

interface Plan<S extends Site, Name extends string> {
  /** CI runs the first. */
  readonly setUps: Readonly<Record<Name, SetUp<S>>>
  /** The places in which this chain never has a block. */
  readonly without?: readonly Place[]
}

/** The set-ups that EVHA_SET_UP asks for: one by its name, or `others` for all but the first. */
export function chosenOf<Name extends string>(names: readonly Name[]): readonly Name[] {
  const wanted = process.env['EVHA_SET_UP'] || names[0]
  if (wanted === 'others') return names.slice(1)
  const chosen = names.filter((name) => name === wanted)
  if (chosen.length === 0)
    throw new Error(`this journey has no set-up ${wanted}; it has: ${names.join(', ')}`)
  return chosen
}

const oneChain = async (witness: Witness) =>
  expect(await witness.signedTwice(), 'heights signed twice').toEqual([])

const verdicts: Readonly<Record<Leaves, (witness: Witness) => Promise<void>>> = {
  'one chain': oneChain,
  'no finality': oneChain,
  'no chain yet': async (witness) => expect(await witness.read(), 'a block exists').toBe(false),
  'a fork': async (witness) => {
    await expect.poll(() => witness.signedTwice(), { timeout: 120_000, interval: 1_000 }).not.toEqual([])
  },
}

export function journey<S extends Site, Name extends string>(
  title: string,
  { setUps, without = [] }: Plan<S, Name>,
  stages: (stage: Stage<S>, setUp: Name) => void,
): void {
  for (const name of chosenOf(Object.keys(setUps) as Name[]))
    describe.skipIf(!setUps[name].isPossible)(`${title} (${name}):`, () => {
      let begun: { site: S; witness: Witness; down: () => Promise<void> } | undefined
      let hasFailed = false
      const step = (says: string, work: (site: S, witness: Witness) => Promise<void>) =>
        test(says, async ({ skip, onTestFailed }) => {
          const { site, witness } = (hasFailed ? undefined : begun) ?? skip('an earlier stage has failed')
          onTestFailed(async ({ task }) => {
            hasFailed = true
            const atWork = commandsAtWork().map((one) => `still at work: ${one}`)
            const [first] = task.result?.errors ?? []
            // Vitest prints errors at its end, which is hours away in an exhaustive run.
            process.stderr.write(`${title} (${name}): ${says}: ${first?.stack?.slice(0, 4_000)}\n`)
            const told = await keepLogs(site, `${title} ${name}`)
            const more = ['', ...atWork, told].join('\n')
            if (first !== undefined)
              Object.assign(first, { message: first.message + more, stack: first.stack + more })
          })
          await work(site, witness)
          expect(await witness.unexplained(), 'what guards did without a fault').toEqual([])
        })

      test('the set-up', async () => {
        const [site, down] = await setUps[name].start()
        begun = { site, down, witness: new Witness(site) }
      })
      // Finality is judged at the end, or before a stage that gives it up.
      let isFinalityDue = false
      const judgeFinality = () => {
        if (isFinalityDue)
          step('the witness sees blocks become final', async (_, witness) =>
            expect(await witness.notFinal()).toEqual([]),
          )
      }
      stages((says, work, leaves = 'one chain') => {
        if (leaves !== 'one chain') judgeFinality()
        isFinalityDue = leaves === 'one chain'
        step(says, async (site, witness) => {
          await work(site, witness)
          await verdicts[leaves](witness)
        })
      }, name)
      judgeFinality()
      step('the witness has read every place that has blocks', async (_, { unread }) =>
        expect(unread).toEqual(without),
      )
      afterAll(() => begun?.down())
    })
}
