// A build that has other words for the line after which evha ends a single sequencer.
import { expect } from 'vitest'
import { rewordsItsStop } from '../throwaway-node.ts'
import { day } from './days.ts'

day("the prediction has the node's whole wait for DA, and the budget judges that", async (today) => {
  for (const { files, spec } of today.sim.hosts)
    files.write(spec.binary, `${files.read(spec.binary)}${rewordsItsStop}\n`)
  today.set('window.budgetSeconds', 12)
  const { failure } = await today.run(3, 'migrate RUNBOOK')
  expect(failure?.message).toMatch(
    /longer than the budget.*slow stop: this build does not log "reaper stopped"/,
  )
})
