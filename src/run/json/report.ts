import * as z from 'zod'
import { strikes } from '../../steps/drill/facts.ts'
import { cure } from './check.ts'
import {
  attempt,
  chain,
  failed,
  list,
  ms,
  type Names,
  next,
  number,
  numbers,
  object,
  orNull,
  producing,
  run,
  says,
  spread,
  state,
  step,
  text,
  time,
  truth,
  wasPutAway,
} from './fields.ts'

const drillFigures = {
  gap: spread('the gaps of its rounds'),
  allVoting: spread('the times until every node voted again'),
}

/** The output of `migrate`, `restart`, `drill`, `repair`, `resume`, `adopt`, `abort`, `rollback` and `report`. */
export const reportSchema = ({ procedure, outcome, gate }: Names) =>
  object({
    run,
    chain,
    procedure,
    evhaVersion: text('version of evha that began it'),
    outcome,
    ok: truth('the run reached its goal, no height was signed twice, and no finding stands that it cures'),
    standIn: truth("the nodes were the lab's stand-ins: the figures say nothing about the real node"),
    state,
    says,
    attempt,
    startedAt: time('the run was begun'),
    endedAt: orNull(z.string(), 'ISO time: the last process that drove it ended; null before'),
    lastOldHeight: ms('N, the last block of the single sequencer'),
    firstClusterHeight: ms('the first block of the cluster, N + 1'),
    gapMs: ms('block time of N to block time of N + 1'),
    ownOverheadMs: ms(
      'the part of the gap that is neither the node itself nor the wait for the operator; by the clock of the workstation alone',
    ),
    operatorWaitMs: number('how long the commit gate waited for an answer; 0 when it was approved ahead'),
    predictedGapMs: ms('the gap as the cutover gate predicted it'),
    pace: object({
      beforeMs: number('the median time between two blocks of the sequencer'),
      afterMs: number('the same for the cluster, at the finish gate'),
    })
      .describe('absent on a lazy chain, and when it was not measured')
      .exactOptional(),
    nodesVoting: ms(
      'nodes that run, are listed as members and have the blocks since N + 1 with equal hashes',
    ),
    nodesTotal: number('nodes of the runbook'),
    hashContinuity: orNull(z.boolean(), 'N + 1 is linked to N by hash on every node'),
    forks: numbers('heights that were signed twice; there must be none'),
    clients: list(
      object({
        node: text('node'),
        height: orNull(z.number(), 'its newest block; null: it did not say'),
        hash: orNull(
          z.string(),
          'of the compared block: the last old one, the first of the cluster, or after a way back its newest',
        ),
        why: orNull(z.string(), 'what is wrong with it, one sentence; null: nothing'),
      }),
    )
      .exactOptional()
      .describe('the execution clients at the last look; absent on a chain without any'),
    nodes: list(
      object({
        node: text('node'),
        led: truth('it led when its turn came'),
        gapMs: number('the longest time between two blocks while it was restarted'),
        allVotingMs: ms(
          'from its restart until every node voted again; null: not measured, as another process restarted it',
        ),
        ok: truth('false: it did not come back with the new binary or setting, and got the old one again'),
        needsRepair: truth('the new files had computed another state').exactOptional(),
      }),
    )
      .exactOptional()
      .describe('only of `restart`: each restarted node, in order'),
    rounds: list(
      object({
        node: text('the node that failed'),
        by: z.enum(strikes).describe('how it failed'),
        led: truth('it led'),
        gapMs: ms('the longest time between two blocks, from the failure until the cluster was whole'),
        allVotingMs: ms('from its failure until every node voted again'),
        ok: truth('false: not every node came back; both figures are null then'),
      }),
    )
      .exactOptional()
      .describe('only of `drill`: each round'),
    drill: object({
      ...drillFigures,
      earlier: orNull(
        object({ run, at: time('it was begun'), ...drillFigures }),
        'the previous drill of this chain with the same kind of failure',
      ),
    })
      .exactOptional()
      .describe('only of `drill`: its figures'),
    repair: object({
      found: text('what was wrong with the node'),
      done: orNull(
        z.enum(['start', 'raft', 'store', 'client']),
        '`start`: it was started; `raft`: with a new Raft directory; `store`: with the store of another node too; `client`: and its execution client was brought to the head; null: nothing yet',
      ),
    })
      .exactOptional()
      .describe('only of `repair`'),
    users: object({
      held: number('requests that waited at a proxy while no node took them'),
      longestWaitMs: number('the longest of these waits'),
      refused: number('requests that no node answered'),
    })
      .exactOptional()
      .describe(
        "what users' requests met, by the counters of the proxies; absent without `traffic.proxies`, and until it is measured",
      ),
    notes: list(z.string())
      .exactOptional()
      .describe("what the operator must know about users' transactions, as sentences"),
    bytesSeeded: number('bytes copied while the chain ran'),
    bytesFinal: number('bytes copied inside the window'),
    approvals: list(
      object({
        gate,
        by: text('who approved, and how'),
        at: time('the approval'),
        digest: text('sha256 over the fields the approval is bound to'),
      }),
    ).describe('in the order they were given'),
    rehearsal: z
      .union([
        object({ digest: text('of the rehearsal'), record: text('id of its record') }),
        object({ waivedBy: text('who migrated without one') }),
      ])
      .nullable()
      .exactOptional()
      .describe('the rehearsal behind a run on production; null or absent on staging and in the lab'),
    standstills: list(
      object({
        attempt,
        endedBy: orNull(
          z.enum(['cluster', 'return', 'rollback']),
          'who made the next block: the cluster, the single sequencer again, or the node that a rollback chose; null: not seen',
        ),
        lastHeight: ms('the last block before it'),
        lastBlockAt: orNull(z.string(), "ISO time: that block's own time"),
        firstBlockAt: orNull(z.string(), "ISO time: the next block's own time"),
        durationMs: ms('from the one to the other'),
      }),
    ).describe('every time the chain was down for this run; null: not measured'),
    stalls: list(
      object({
        lastHeight: number('the last block before it'),
        lastBlockAt: time("that block's own time"),
        durationMs: number('from that block to the next one'),
      }),
    )
      .exactOptional()
      .describe(
        'every other time without a block during the run, from 3 s or three block times on; absent when not searched',
      ),
    blocksUnread: number('blocks of the run that evha could not search for stalls').exactOptional(),
    restarts: list(object({ node: text('node'), times: number('how often at least') }))
      .exactOptional()
      .describe('the nodes whose process was restarted during the run, by evha or otherwise'),
    producing,
    steps: list(step).describe('each step, in order'),
    leftBehind: list(z.string()).describe('what stays on the hosts, as sentences'),
    cure: cure.exactOptional(),
    failure: failed,
    putAway: wasPutAway,
    next,
  })
