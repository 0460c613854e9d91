// The meaning of a state is in its row of the table. Code that drives, stops, times or reports a run knows no state by
// its name.

import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { states } from '../../src/machine/graph.ts'
import { migrateMachine } from '../../src/machine/migrate/table.ts'

const src = join(import.meta.dirname, '..', '..', 'src')
const files = ['run', 'operate', 'ui', 'cli'].flatMap((room) =>
  readdirSync(join(src, room), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.ts'))
    .map((name) => ({ name: `${room}/${name}`, text: readFileSync(join(src, room, name), 'utf8') })),
)

const parents = new Set(
  states(migrateMachine).flatMap((path) => (path.includes('.') ? [path.split('.')[0]] : [])),
)
const words = states(migrateMachine).filter((path) => !path.includes('.'))

/** One word may also be a step, an outcome or a hook. It names a state where it is compared with a path. */
const asking = [
  new RegExp(`['"\`](${[...parents].join('|')})\\.[a-zA-Z]*['"\`]`, 'g'),
  new RegExp(`\\b(path|state) [!=]== '(${words.join('|')})'`, 'g'),
  // A list or a record of states that is asked for a path.
  /(\b(includes|has|get|indexOf)\(|\w\[)(\w+\.)*(path|state)[\])]/g,
]
const asksIn = (text: string) => asking.flatMap((one) => text.match(one) ?? [])

test('no file of run, ui or cli uses a state by its name', () => {
  expect(files.length).toBeGreaterThan(100)
  expect(files.flatMap(({ name, text }) => asksIn(text).map((ask) => `${name}: ${ask}`))).toEqual([])
})

test.each([
  "if (view.path === 'window.returned') return",
  "if (state.startsWith('abort.')) return",
  "return !view.final && view.path !== 'check'",
  "['done', 'aborted'].includes(view.path)",
  'byState[view.path] ?? null',
])('the search finds: %s', (text) => {
  expect(asksIn(text)).not.toEqual([])
})
