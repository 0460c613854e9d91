import { expect, test } from 'vitest'
import { mergeConfig } from '../../src/evnode/config/config.ts'
import { changedTogether, mayDiffer } from '../../src/evnode/config/may-differ.ts'

test.each([...mayDiffer, ...changedTogether])('restart can write %s', (key) => {
  expect(mergeConfig('node: {}\n', { [key]: 'x' }).diff).toEqual([`${key}: (absent) -> x`])
})
