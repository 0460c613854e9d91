import * as z from 'zod'
import {
  attempt,
  chain,
  failed,
  ms,
  next,
  outcome,
  procedure,
  producing,
  producingNow,
  putAwayNow,
  run,
  says,
  state,
  step,
  wasPutAway,
} from './run-parts.ts'
import { failure, list, number, object, orNull, phaseName, printed, text, time, truth } from './shape.ts'

const standing = {
  run,
  chain,
  procedure,
  state,
  says,
  phase: phaseName,
  outcome,
  attempt,
  running: truth('an evha process drives the run now'),
  producing,
  failure: failed,
  putAway: wasPutAway,
  next,
  dir: text("the run's directory: journal and log"),
}

export const status = printed(standing)

export const runs = printed({
  runs: list(
    object({
      run,
      chain,
      beganAt: time('its beginning'),
      status: orNull(
        object({
          procedure,
          state,
          outcome,
          running: truth('an evha process drives the run now'),
          putAway: wasPutAway,
        }),
        'null: its journal cannot be read',
      ),
      why: orNull(z.string(), 'why its journal cannot be read'),
    }),
  ).describe('the newest first'),
})

/** One line of `status --watch --json`. */
export const watched = printed({
  ...standing,
  stateDir: text('the state directory'),
  gate: orNull(z.string(), 'the gate it waits at'),
  open: truth('false: the run cannot continue'),
  irreversible: truth('`abort` is too late'),
  stoppedSinceMs: ms("epoch ms by the source's clock: no sequencer produces since; null while one does"),
  deadlineMs: ms("epoch ms: the window's budget is spent; null outside of the window"),
  live: orNull(
    object({
      at: time('when this was seen'),
      progress: text('the last line of progress'),
      heights: z.record(z.string(), z.number()).describe('the last height seen of each node'),
      heightsAt: orNull(time('when the last of them was seen'), 'null before the first'),
    }),
    'what the running process sees; null when none runs',
  ),
  steps: list(step).describe('the last steps that ended'),
})

export const explanation = printed({
  run: orNull(z.string(), 'id of the run; null: a state was asked about'),
  chain: orNull(z.string(), 'chain id; null: a state was asked about'),
  state,
  says,
  source: text('the node that is the single sequencer'),
  putAway: wasPutAway,
  reversible: truth('what was done up to here can be undone by an abort'),
  runningNow: text('who produces blocks, one sentence, with the time this was seen'),
  producing: orNull(
    object(producingNow),
    'what the hosts answered just now; null: they were not asked, or did not answer',
  ),
  ifLost: object({
    workstation: text('what follows if this workstation is lost now'),
    source: text('the same of the source'),
    anotherHost: text('the same of another host'),
  }),
  choices: list(
    object({
      command: text('a command that may be typed'),
      does: text('what it does'),
      irreversible: orNull(z.string(), 'what cannot be undone once it is approved; null: it can be undone'),
    }),
  ).describe('what may be typed here'),
})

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
