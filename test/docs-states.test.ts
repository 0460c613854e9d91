import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { edges, stateFacts, states } from '../src/machine/graph.ts'
import { migrateMachine } from '../src/machine/migrate/table.ts'
import { graphPage } from '../src/ui/text/graph.ts'

const text = graphPage({ states: stateFacts(migrateMachine), edges: edges(migrateMachine) })

test('ARCHITECTURE.md has the overview of `evha graph`', () => {
  const firstDiagram = (markdown: string) => /```mermaid\n[^`]*```/.exec(markdown)?.[0]
  expect(firstDiagram(text)).toContain('gate_commit ==> commit')
  const page = readFileSync(join(import.meta.dirname, '..', 'ARCHITECTURE.md'), 'utf8')
  expect(firstDiagram(page)).toBe(firstDiagram(text))
})

const id = (path: string) => `s_${path.replaceAll('.', '_')}`

test('every state is drawn in exactly one phase, and every edge from it once', () => {
  const drawn = text.split('\n').filter((line) => /^ {2}s_\w+(\[|\(\[)"<b>/.test(line))
  expect(drawn.map((line) => /"<b>(.*?)<\/b>/.exec(line)?.[1]).sort()).toEqual(states(migrateMachine).sort())
  const arrows = text.split('\n').flatMap((line) => {
    const found = /^ {2}(s_\w+) (-->|==>)\|".*"\| (s_\w+)$/.exec(line)
    return found === null ? [] : [`${found[1]} ${found[3]}`]
  })
  const leading = edges(migrateMachine).filter(({ from, to }) => to !== null && to !== from)
  const expected = new Set(leading.map(({ from, to }) => `${id(from)} ${id(to ?? '')}`))
  expect(new Set(arrows)).toEqual(expected)
  expect(expected.size).toBeGreaterThan(60)
})

test('an edge that cannot be undone is drawn thick, and says what is given up', () => {
  const thick = text.split('\n').filter((line) => line.includes('==>|'))
  const irreversible = edges(migrateMachine).filter((edge) => edge.irreversible !== null)
  expect(thick).toHaveLength(irreversible.length)
  for (const { from, to } of irreversible)
    expect(
      thick.some((line) => line.startsWith(`  ${id(from)} ==>`) && line.endsWith(` ${id(to ?? '')}`)),
    ).toBe(true)
})
