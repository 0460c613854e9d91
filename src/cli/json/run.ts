import * as z from 'zod'
import {
  chain,
  failure,
  list,
  number,
  object,
  orNull,
  putAwayNow,
  run,
  says,
  state,
  text,
  time,
  truth,
} from '../../run/json/fields.ts'
import { explanationSchema, listedRunSchema, statusSchema, watchedSchema } from '../../run/json/status.ts'
import { names } from './run-parts.ts'
import { printed } from './shape.ts'

export const status = printed(statusSchema(names).shape)
export const runs = printed({ runs: list(listedRunSchema(names)).describe('the newest first') })
export const watched = printed(watchedSchema(names).shape)
export const explanation = printed(explanationSchema.shape)

export const lock = printed({
  chain,
  state: z
    .enum(['free', 'held', 'silent', 'released'])
    .describe('`silent`: the holder was not heard in time and may be taken over'),
  run: orNull(z.string(), 'id of the run that is held'),
  by: orNull(z.string(), 'user@workstation'),
  since: orNull(z.string(), 'ISO time: held since'),
  epoch: number('rises with each holder; a command of a lower one is refused by the hosts'),
  silentSeconds: orNull(
    z.number(),
    'since the holder was heard; null when nobody holds it or no host was up',
  ),
  leaseSeconds: number('a holder not heard for so long may be taken over'),
  says: orNull(z.string(), 'where the run stands, by the journals on the hosts'),
  unfinished: orNull(z.string(), 'the irreversible step that was begun and whose end is not in the journals'),
  hosts: list(object({ host: text('node'), says: text('what it says, or why it does not') })),
  here: orNull(
    object({
      pid: number('process of this workstation'),
      user: text('whose it is'),
      since: time('since when it holds the chain here'),
      alive: truth('it runs'),
    }),
    'the process of this workstation that holds the chain, if any',
  ),
})

export const putAway = printed({
  run,
  chain,
  ...putAwayNow,
  hosts: list(
    object({
      host: text('node'),
      holds: orNull(list(z.string()), 'what it still holds of the run: nothing; null: it does not answer'),
      why: orNull(z.string(), 'why it does not answer; null: it does'),
    }),
  ).describe('what the hosts said before; empty when the run had been put away already'),
})

export const paused = printed({
  run,
  state,
  says,
  later: truth('the chain stands still: the run first continues until it produces again'),
})

export const error = printed({
  error: failure.describe('why there is no other answer'),
  run: z.string().optional().describe('id of the run it happened in, when there was one'),
})
