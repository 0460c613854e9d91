import * as z from 'zod'
import { chain, list, type Names, number, object, orNull, phaseName, text, texts, truth } from './fields.ts'

export const plannedCommand = object({
  host: text('node'),
  says: text('what it is for'),
  text: text('the exact command; secrets are `[redacted]`'),
  mutates: truth('it changes something on the host'),
})

export const plannedStates = ({ gate }: Names) =>
  list(
    object({
      state: text('state of the run'),
      phase: phaseName,
      says: text('what it does, one sentence'),
      words: texts('the same in more words'),
      gate: orNull(gate, 'the gate that is asked here'),
      irreversible: orNull(z.string(), 'what cannot be undone from here on'),
      commands: list(plannedCommand).describe('in the order they are run'),
    }),
  ).describe('the straight path from check to done')

export const planSchema = (names: Names) =>
  object({
    chain,
    source: text('the node that is the single sequencer'),
    nodes: texts('every node'),
    runbook: object({ path: text('the runbook'), digest: text('sha256 of what it says') }),
    evha: object({ version: text('version of evha'), graph: text('sha256 of its state machine') }),
    world: object({
      binarySha256: text("sha256 of the node's binary"),
      genesisSha256: text('sha256 of genesis.json'),
      sourceConfigSha256: text("sha256 of the source's evnode.yaml"),
      sourceUnitSha256: text("sha256 of the source's unit as systemd reads it"),
      proposerAddress: text('the proposer'),
      head: object({ height: number('the head that was seen'), hash: text('base64 of its block hash') }),
    }).describe('what the plan was made for; if any of it changes, a saved plan is refused'),
    states: plannedStates(names),
    diff: z.record(z.string(), list(z.string())).describe("changed lines of each node's evnode.yaml"),
    timing: text('the Raft timing, and where it comes from'),
    unknown: texts('what a dry run cannot know'),
  })

/** The output of `--dry-run` for every procedure but the migration. */
export const paperRunSchema = (names: Names) =>
  object({
    chain,
    procedure: text('what the run would do'),
    states: plannedStates(names),
  })
