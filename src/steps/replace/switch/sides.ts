import { quorumOf } from '../../../base/quorum.ts'
import type { NodeSpec } from '../../../runbook/node-spec.ts'
import { onEach, runOk } from '../../../step-kit/run-command.ts'
import { fact, type Host, type StepContext } from '../../../step-kit/step.ts'
import type { Change, ReplaceFacts } from '../facts.ts'
import { nextPlace, readSide, type Side, sparePlace } from '../next.ts'

export type ReplaceContext = StepContext<ReplaceFacts>

export const named = (context: ReplaceContext, names: readonly string[]): Host[] =>
  context.nodes.filter(({ spec }) => names.includes(spec.name))

/** The hosts whose members stay, or come. */
export const hostsThat = (context: ReplaceContext, does: keyof Pick<Change, 'stays' | 'comes'>): Host[] =>
  named(context, fact(context, 'check')[does])

/** How many members wait for the source's decision, and with which Raft directory. */
export interface Waiting {
  readonly count: number
  readonly raftPlaceOf: (spec: NodeSpec) => NodeSpec
  /** When the cluster gets smaller, they wait with the old list and get the new one after the chain continues. */
  readonly spare: boolean
}

/**
 * With the source they must be a quorum of both lists, and without it of neither. So they wait with the list that has
 * the larger quorum, and are one less than that.
 */
export function waitingIn(context: ReplaceContext): Waiting {
  const { stays, leaves } = fact(context, 'check')
  const oldQuorum = quorumOf(stays.length + leaves.length)
  const spare = oldQuorum > context.quorum
  return {
    count: Math.max(oldQuorum, context.quorum) - 1,
    raftPlaceOf: spare ? sparePlace : nextPlace,
    spare,
  }
}

/** The state of each member that stays; every host has to answer. */
export async function sidesOf(context: ReplaceContext): Promise<Readonly<Record<string, Side>>> {
  const sides = await onEach(hostsThat(context, 'stays'), (host) => runOk(context, host, readSide(host.spec)))
  return sides as Record<string, Side>
}

/** The first members of the new cluster. */
export function overMembers(context: ReplaceContext): Host[] {
  const { settle } = context.facts
  return named(context, settle?.isOver === true ? settle.over : fact(context, 'goOver').over)
}

/** The members that join once the cluster produces: the new ones, and one that stays and was not needed at first. */
export const lateMembers = (context: ReplaceContext): Host[] => {
  const over = overMembers(context)
  return context.nodes.filter((host) => !over.includes(host))
}
