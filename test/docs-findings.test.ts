import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { rules } from '../src/check/verdict.ts'
import { findingKinds } from '../src/step/finding-ids.ts'
import { filesBelow } from './documented.ts'

const top = join(import.meta.dirname, '..')
const makers = filesBelow('src', '.ts')
  .filter((file) => !file.endsWith('finding-ids.ts') && !file.endsWith('verdict.ts'))
  .map((file) => readFileSync(join(top, file), 'utf8'))
  .join('\n')

test('every kind of finding is made somewhere, and docs/troubleshooting.md lists the kinds and the rules; EVHA_WRITE_DOCS=1 writes it', () => {
  const kinds = Object.entries(findingKinds)
  expect(kinds.filter(([id]) => !makers.includes(`'${id}'`))).toEqual([])
  const path = join(top, 'docs', 'troubleshooting.md')
  const written = readFileSync(path, 'utf8')
  const tables = [
    '## Rules of a cluster\n',
    '| evha checks | can block |\n|---|---|',
    ...rules.map(({ checks, canBlock }) => `| ${checks} | ${canBlock ? 'yes' : 'no'} |`),
    '\n## Ids\n',
    '| id | meaning |\n|---|---|',
    ...kinds.map(([id, meaning]) => `| \`${id}\` | ${meaning} |`),
  ]
  const wanted = `${written.split('## Rules of a cluster')[0]}${tables.join('\n')}\n`
  if (process.env['EVHA_WRITE_DOCS'] === '1') writeFileSync(path, wanted)
  else expect(written).toBe(wanted)
})
