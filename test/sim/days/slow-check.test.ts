// A check that takes minutes must not judge the chain by its first seconds.

import { expect } from 'vitest'
import { withAnswers } from './answers.ts'
import { unit } from './day.ts'
import { day } from './days.ts'

day('a check that a slow host has stretched judges the chain as it is at the end', async (today) => {
  await today.migrated()
  const { blockers } = await withAnswers(
    async (host, command, outcome) => {
      if (host !== 'node-1' || command.says !== 'let the guard try DA') return outcome
      await today.wait(40_000)
      for (const name of ['node-2', 'node-3']) await today.runOnHost(name, `systemctl stop ${unit}`)
      await today.wait(20_000)
      return outcome
    },
    () => today.check(6),
  )
  expect(blockers.map(({ id }) => id)).toContain('chain-down')
})
