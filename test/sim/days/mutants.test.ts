import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { mutants } from './mutants.ts'

test('a day holds each listed guard', () => {
  const holds = readdirSync(import.meta.dirname)
    .flatMap((file) => readFileSync(join(import.meta.dirname, file), 'utf8').match(/holds: [^\]]*\]/g) ?? [])
    .join()
  expect(Object.keys(mutants).filter((guard) => !holds.includes(guard))).toEqual([])
})
