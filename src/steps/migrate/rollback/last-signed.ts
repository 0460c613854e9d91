import {
  type Ranked,
  raftLogsUnread,
  rankedBy,
  readStopped,
  type Signed,
  signedBy,
  storeUnread,
} from '../../../cluster/single/ranking.ts'
import { hostSilent, orSilent } from '../../../cluster/single/unseen.ts'
import type { MigrationContext } from '../facts.ts'
import { membersOf } from '../members.ts'
import { readDa } from './read-da.ts'

/**
 * The highest height that may have been signed, by the stopped stores, the nodes' own logs, their Raft logs, DA and the
 * run's notes, and the store from which to continue. Silent sources are named.
 */
export async function rankSigned(context: MigrationContext, daPatienceMs?: number): Promise<Ranked> {
  const members = membersOf(context)
  const [told, da] = await Promise.all([
    Promise.all(
      context.nodes.map((host) => orSilent(() => readStopped(context, host, members.includes(host)))),
    ),
    readDa(context, context.facts.weighRollback?.da ?? null, daPatienceMs),
  ])
  const answers = told.filter((one) => one !== null)
  const { facts } = context
  const signed: Signed[] = [
    ...answers.flatMap(signedBy),
    ...('what' in da ? [] : [{ height: da.highest, by: 'DA' }]),
    { height: facts.soak?.head ?? facts.verifyElection?.head ?? 0, by: 'this run' },
    { height: facts.stopSource?.height ?? 0, by: 'the stop of the sequencer' },
  ]
  const unseen = [
    ...context.nodes.flatMap(({ spec }, i) => (told[i] === null ? [hostSilent(spec.name)] : [])),
    ...answers.flatMap(({ host, store, why }) =>
      members.includes(host) && store === null ? [storeUnread(host, why)] : [],
    ),
    ...raftLogsUnread(context, answers),
    ...('what' in da ? [da] : []),
  ]
  return rankedBy(context, answers, signed, unseen, facts.stopAll?.readDa ?? null)
}
