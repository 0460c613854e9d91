import * as z from 'zod'
import { finding } from './check.ts'
import { object, text } from './fields.ts'

export const watchEventSchema = object({
  event: z
    .enum(['state', 'leader', 'member', 'found', 'gone', 'repair', 'note'])
    .describe(
      "what has changed: the cluster's state, the leader, a member's vote, a finding that came or went, a repair, or the watcher itself",
    ),
  says: text('the event as a sentence'),
  state: z
    .enum(['healthy', 'degraded', 'down', 'unknown'])
    .exactOptional()
    .describe('of `state`: as in `check`'),
  node: text('the new leader, the member, or the host of the finding').exactOptional(),
  oldLeader: text('of `leader`; absent for the first leader that the watcher sees').exactOptional(),
  finding: finding.exactOptional().describe('of `found` and `gone`'),
  run: text('of `repair`: the id of its run, once it has one').exactOptional(),
})
