import * as z from 'zod'
import { stateRows } from '../../machine/graph.ts'
import { procedures } from '../../run/procedures.ts'
import { failure, number, object, orNull, text, time, truth } from './shape.ts'

// What several outputs about a run have in common.

const results = procedures.flatMap(({ machine }) =>
  stateRows(machine).flatMap((row) => row.outcome?.name ?? []),
)
export const outcome = z
  .enum([...new Set([...results, 'waiting', 'interrupted', 'failed'])])
  .describe(
    'how the run stands or ended; `returned`: the old sequencer produces again after a failed attempt',
  )

export const run = text('id of the run')
export const procedure = z.enum(procedures.map(({ name }) => name)).describe('what the run does')
export const chain = text('chain id')
export const state = text('state of the run; `evha graph` shows them all')
export const says = text('what that state does, one sentence')
export const attempt = number('1 for the first cutover; rises with each return to seedData')
export const next = orNull(z.string(), 'the command to type next; null when nothing is left to do')
export const failed = orNull(failure, 'what went wrong last')

export const producingNow = {
  at: time('the hosts were asked'),
  by: z
    .enum(['single', 'cluster', 'nobody', 'unknown'])
    .describe('`unknown`: too few hosts answered to say it'),
  node: orNull(z.string(), 'the single sequencer, or the leader; null where none was seen'),
  height: orNull(z.number(), 'the newest block that was seen'),
  says: text('the same as a clause'),
}
export const producing = orNull(
  object(producingNow),
  'who produced when the run looked last; null before it looked',
)

export const putAwayNow = { at: time('the run was put away'), by: text('user@workstation') }
export const wasPutAway = object(putAwayNow).optional().describe('absent unless the run was put away')

export const step = object({
  state,
  says,
  attempt,
  startedAt: time('its start'),
  durationMs: number('how long it took'),
  ok: truth('false: it failed or was interrupted'),
})

export const ms = (meaning: string) => orNull(z.number(), meaning)
