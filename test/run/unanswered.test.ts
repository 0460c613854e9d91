// Without a terminal nobody can answer at the commit gate, while the chain is down.
import { expect, test } from 'vitest'
import { stateRow } from '../../src/machine/graph.ts'
import type { DriveOptions } from '../../src/run/api.ts'
import { mayConfirm, tellUnanswered } from '../../src/run/drive/unanswered.ts'
import { silentObserver } from '../../src/run/observer.ts'
import { migration } from '../../src/run/procedures/migrate.ts'
import type { OpenRun } from '../../src/run/state/open-run.ts'

const chain = 'demo'
const asks = stateRow(migration.machine, 'gate.cutover')?.asks ?? null

/** Whether `--confirm cutover` counts, and the messages at the start and at the gate. */
function confirmed(gates: readonly string[], isNobody: boolean) {
  if (asks === null) throw new Error('the cutover gate asks')
  const told: string[] = []
  const options: Pick<DriveOptions, 'confirms' | 'approver' | 'observer'> = {
    confirms: new Map(gates.map((gate) => [gate, chain])),
    approver: { isNobody: () => isNobody, ask: () => Promise.resolve('later') },
    observer: { ...silentObserver, progress: (text) => void told.push(text) },
  }
  tellUnanswered({ procedure: migration, runbook: { chain } } as unknown as OpenRun, options)
  return { counts: mayConfirm('cutover', asks, chain, options), told }
}

test('a cutover that nobody could commit is not approved, with a message before the preparation and at the gate', () => {
  expect(confirmed(['cutover'], true)).toEqual({
    counts: false,
    told: [
      expect.stringMatching(/^the run will wait at the gate cutover .* --confirm commit is not given$/),
      expect.stringMatching(/^--confirm cutover does not count here: .* --confirm for both gates$/),
    ],
  })
})

test('with both gates confirmed, or an operator at the terminal, it counts', () => {
  expect(confirmed(['cutover', 'commit'], true)).toEqual({ counts: true, told: [] })
  expect(confirmed(['cutover'], false)).toEqual({ counts: true, told: [] })
  expect(confirmed([], true).told).toEqual([])
})
