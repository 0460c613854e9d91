import * as z from 'zod'
import {
  attempt,
  chain,
  failed,
  list,
  ms,
  type Names,
  next,
  object,
  orNull,
  phaseName,
  producing,
  producingNow,
  run,
  says,
  state,
  step,
  text,
  time,
  truth,
  wasPutAway,
} from './fields.ts'

export const statusSchema = ({ procedure, outcome }: Names) =>
  object({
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
  })

export const listedRunSchema = ({ procedure, outcome }: Names) =>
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
  })

/** One line of `status --watch --json`. */
export const watchedSchema = (names: Names) =>
  object({
    ...statusSchema(names).shape,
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
        // At a gate no node is asked, so it may be old.
        heightsAt: orNull(time('when the last of them was seen'), 'null before the first'),
      }),
      'what the running process sees; null when none runs',
    ),
    steps: list(step).describe('the last steps that ended'),
  })

export const explanationSchema = object({
  run: orNull(z.string(), 'id of the run; null: a state was asked about'),
  chain: orNull(z.string(), 'chain id; null: a state was asked about'),
  state,
  says,
  source: text('the node that is the single sequencer'),
  putAway: wasPutAway,
  reversible: truth('what was done up to here can be undone by an abort'),
  runningNow: text('who produces blocks, one sentence, with the time this was seen'),
  producing: orNull(
    object({
      ...producingNow,
      state: z
        .enum(['healthy', 'degraded', 'down', 'unknown'])
        .exactOptional()
        .describe('of a cluster, as in `check`'),
      spare: z.number().exactOptional().describe('how many more members of a cluster may fail'),
    }),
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
