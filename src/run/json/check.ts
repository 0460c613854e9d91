import * as z from 'zod'
import type { FindingId } from '../../step-kit/finding-ids.ts'
import { chain, list, object, orNull, pairs, text, truth } from './fields.ts'

const parts = {
  id: (z.string() as z.ZodType<FindingId>).describe(
    'the kind of finding; it stays when the words change. docs/findings.md lists them',
  ),
  level: z.enum(['blocks', 'warns', 'notes']).describe('`blocks`: no migration until it is fixed'),
  host: text('the node, or what else it is about'),
  what: text('what is wrong'),
  evidence: text('what was looked at, and what it gave'),
  why: text('why it matters'),
  cure: text('the command or edit that fixes it'),
  fix: object({
    commands: list(z.tuple([z.string()], z.string()).readonly()).describe(
      'argument lists, run in this order',
    ),
    stdin: text('their standard input, if they read one').exactOptional(),
    undo: text('the command that takes it back'),
  })
    .exactOptional()
    .describe('what `check --fix` does about it; absent where evha does nothing'),
}

export const finding = object(parts)
const { id, host, what } = parts

export const cure = object({
  state: z
    .enum(['cured', 'stands', 'unknown'])
    .describe(
      '`cured`: no finding stands whose cure is this command. `stands`: one does, and the command fails. `unknown`: evha could not measure it',
    ),
  findings: list(object({ id, host, what })).describe('those that stand, or that keep evha from knowing'),
  says: text('the same in words'),
  next: orNull(z.string(), 'what to do now; null: nothing'),
}).describe(
  'the verdict after the work of a command that `check` prints as a cure; absent when none was taken',
)

export const checkSchema = object({
  chain,
  ok: truth('false: something blocks (exit 3; exit 6 when a cluster makes no block)'),
  findings: list(finding).describe('in the order they were looked for; the text has the worst first'),
  cause: finding
    .exactOptional()
    .describe('of a cluster: the finding to begin with; absent when nothing blocks'),
  isCluster: truth('the chain runs as a cluster already; the findings are about it'),
  isNew: z
    .literal(true)
    .exactOptional()
    .describe('the chain does not exist yet; the findings are about the hosts it is to begin on'),
  state: z
    .enum(['healthy', 'degraded', 'down', 'unknown'])
    .exactOptional()
    .describe(
      'of a cluster. `healthy`: every rule that can block was checked, and passed. `degraded`: blocks come, and a finding blocks. `down`: no block comes. `unknown`, of any chain: evha could not check enough',
    ),
  spare: z.number().exactOptional().describe('how many more members of a cluster may fail before it stops'),
  nodes: list(
    object({
      node: text('its name'),
      isIn: truth("it answers as a member, has stayed up, its head rises, and the leader's Raft reaches it"),
      leads: truth('it makes the blocks'),
      height: orNull(z.number(), 'its head'),
      submitted: orNull(z.number(), 'the last block that it knows to be submitted to DA'),
      included: orNull(
        z.number(),
        'its DA-included height, up to the last submitted block: it has seen every block up to this one on DA',
      ),
    }),
  )
    .exactOptional()
    .describe('the members of such a cluster; absent for a single sequencer'),
  facts: pairs('what was seen: label and value'),
})
