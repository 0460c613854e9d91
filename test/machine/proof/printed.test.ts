import { expect, test } from 'vitest'
import { migrate } from '../../../src/machine/proof/migrate.ts'
import { Pilots } from '../../../src/machine/proof/pilot.ts'
import { type Printing, printedDeadEnds } from '../../../src/machine/proof/printed.ts'
import { provable } from '../../../src/machine/proof/prove.ts'
import { restart as searchedRestart } from '../../../src/machine/proof/restart/rolling.ts'
import { search } from '../../../src/machine/proof/search.ts'
import { sizeOf } from '../../../src/machine/proof/world.ts'
import { wayOut } from '../../../src/machine/way-out.ts'
import { procedure } from '../../../src/run/procedure.ts'
import { migration } from '../../../src/run/procedures/migrate.ts'
import { restart } from '../../../src/run/procedures/restart.ts'

const pilots = new Pilots(migrate)
search(migrate, pilots, sizeOf(3), 'hosts')

const deadEnds = (changed: Partial<Printing>) =>
  printedDeadEnds([...pilots.all], { needs: migration, needNoPeer: migrate.needNoPeer ?? [], ...changed })

test("a migration's printed commands end it from every state", () => {
  expect(deadEnds({})).toEqual([])
})

test.each([
  ['recover --lost', null, 'evha prints no command'],
  ['recover --lost', 'resume --lost', 'evha prints `resume --lost`'],
  ['abort --lost', 'abort', 'tidy fails, and evha prints `abort`'],
] as const)('in place of `%s`, %s is a dead end', (right, wrong, end) => {
  const prints: typeof wayOut = (...asked) => (wayOut(...asked) === right ? wrong : wayOut(...asked))
  expect(deadEnds({ prints })[0]?.path.join('\n')).toContain(end)
})

test("a procedure's proof fails when its abort needs every host", () => {
  const { proof } = procedure({ ...restart, steps: {}, sees: {}, proof: provable(searchedRestart) })
  expect(proof.prove([3]).findings).toMatchObject([{ law: 'printedDeadEnd' }])
})
