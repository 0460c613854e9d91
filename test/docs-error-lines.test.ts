// docs/dev/error-lines.md is made from the table in src/evnode; `EVHA_WRITE_DOCS=1 npx vitest run test/docs-error-lines.test.ts` writes it.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { knownErrors } from '../src/evnode/log/errors.ts'

const page = join(import.meta.dirname, '..', 'docs', 'dev', 'error-lines.md')

/** A pattern in readable form: the words of a matching line. */
const readable = (pattern: string) =>
  pattern
    .replaceAll('\\d+', 'N')
    .replaceAll('.*', '…')
    .replaceAll('|', ' or ')
    .replaceAll(/\\(.)/g, '$1')
    .replaceAll('$', '')
    .trim()

const cell = (text: string) => text.replaceAll('|', '\\|')

const text = `# Error lines of a node

\`evha explain-log FILE\` finds these lines in a log. This page is made from the table that it uses.

| a line with | cause | fix | prevented in a migration by evha |
|---|---|---|---|
${knownErrors
  .map(
    ([pattern, { cause, cure, prevented }]) =>
      `| \`${cell(readable(pattern.source))}\` | ${cell(cause)} | ${cell(cure)} | ${prevented ? 'yes' : 'no'} |`,
  )
  .join('\n')}
`

test("the page on error lines matches evha's table", () => {
  if (process.env['EVHA_WRITE_DOCS'] === '1') writeFileSync(page, text)
  expect(readFileSync(page, 'utf8')).toBe(text)
})
