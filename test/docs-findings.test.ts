// An operator looks a finding up by its id, so the manual must explain exactly the ids that evha can print.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { findingIds } from '../src/step-kit/finding-ids.ts'
import { filesBelow } from './documented.ts'

const read = (file: string) => readFileSync(join(import.meta.dirname, '..', file), 'utf8')

/** An entry is a heading with the id, a paragraph with the meaning, and a paragraph that begins with `**Fix:**`. */
const entries = read('docs/findings.md')
  .split(/^(?=#+ )/m)
  .filter((section) => section.startsWith('### '))
  .map((section) => {
    const [heading = '', meaning = '', fix = ''] = section.trim().split(/\n{2,}/)
    return { id: heading.replace(/^### `(.*)`$/, '$1'), meaning, fix }
  })

test('every kind of finding is raised somewhere', () => {
  const code = filesBelow('src', '.ts')
    .filter((file) => !file.endsWith('finding-ids.ts') && !file.endsWith('verdict.ts'))
    .map(read)
    .join('\n')
  expect(findingIds.filter((id) => !code.includes(`'${id}'`))).toEqual([])
})

test('docs/findings.md has one entry for each id, and no other', () => {
  expect(entries.map(({ id }) => id).sort()).toEqual([...findingIds].sort())
})

test('each entry has a meaning and then a fix', () => {
  const incomplete = entries.filter(
    ({ meaning, fix }) => meaning === '' || meaning.startsWith('**Fix:**') || !/^\*\*Fix:\*\* \S/.test(fix),
  )
  expect(incomplete.map(({ id }) => id)).toEqual([])
})
