import * as z from 'zod'
import { chain, list, object, orNull, pairs, text, truth } from './fields.ts'

const finding = object({
  level: z.enum(['blocks', 'warns', 'notes']).describe('`blocks`: no migration until it is cured'),
  host: text('the node, or what else it is about'),
  what: text('what is wrong'),
  evidence: text('what was looked at, and what it gave'),
  why: text('why it matters'),
  cure: text('the command or edit that cures it'),
  fix: object({
    commands: list(z.tuple([z.string()], z.string()).readonly()).describe(
      'argument lists, run in this order',
    ),
    undo: text('the command that takes it back'),
  })
    .exactOptional()
    .describe('what `check --fix` does about it; absent where evha does nothing'),
})

export const checkSchema = object({
  chain,
  ok: truth('false: something blocks (exit 3)'),
  findings: list(finding).describe('in the order they were looked for; the text has the worst first'),
  isCluster: truth('the chain runs as a cluster already; the findings are about it'),
  isNew: z
    .literal(true)
    .exactOptional()
    .describe('the chain does not exist yet; the findings are about the hosts it is to begin on'),
  nodes: list(
    object({
      node: text('its name'),
      isIn: truth('its unit runs, and it answers as a member'),
      leads: truth('it makes the blocks'),
      height: orNull(z.number(), 'its head'),
    }),
  )
    .exactOptional()
    .describe('the members of such a cluster; absent for a single sequencer'),
  facts: pairs('what was seen: label and value'),
})
