// Every procedure uses this room for its work on a cluster, so the room may not know any of them.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'

const room = join(import.meta.dirname, '../../../../src/steps/shared/cluster')

/** The facts of a procedure so far, and the context that has them. */
const ofProcedures = ['Facts', 'StepContext', 'fact']
const neighbours = ['evm', 'run-command.ts', 'chain', 'facts.ts', 'host', 'step.ts']

test('work on a cluster takes no facts of a procedure, and imports none of its steps', () => {
  const imports = readdirSync(room).flatMap((file) =>
    [...readFileSync(join(room, file), 'utf8').matchAll(/^import ([^']*) from '\.\.\/([^./][^'/]*)/gm)].map(
      ([, names = '', from = '']) => ({ file, names: names.match(/\w+/g) ?? [], from }),
    ),
  )
  expect(imports.length).toBeGreaterThan(20)
  expect(
    imports.filter(
      ({ names, from }) => !neighbours.includes(from) || names.some((name) => ofProcedures.includes(name)),
    ),
  ).toEqual([])
})
