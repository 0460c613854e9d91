import * as z from 'zod'
import {
  chain,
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
} from './fields.ts'

export const lockSchema = object({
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

export const putAwaySchema = object({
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

export const pausedSchema = object({
  run,
  state,
  says,
  later: truth('the chain is down: the run first continues until it produces again'),
})

export const attachedSchema = object({
  host: text('as it was typed'),
  container: text('its name'),
  project: text('of Compose'),
  service: text('of Compose'),
  folder: text('where the compose file lies'),
  unit: text('the unit that holds the container'),
  data: text('where the data lay, and where Docker looks for it'),
  place: text('where it lies while the unit holds the container'),
  rpc: text('host:port at which the node answers on its host'),
  directory: text('files of the unit and of a later member'),
  opened: list(text('a port of the host, and the port of a container that only Compose knew')),
  notKept: list(text('a variable of the service that members do not get')),
})
