import { blocksInLog } from '../../check/rules/settings.ts'
import { replayPace } from '../../evm/client-behind.ts'
import { configOn } from '../../host/systemd/started-node.ts'
import { refuseBadHost, refuseUnhealable } from './by-hand.ts'
import { diagnose } from './diagnose.ts'
import type { Diagnosis, RepairFacts } from './facts.ts'
import { inspectDamage } from './inspect.ts'
import { memberOf, othersOf, type RepairContext } from './sides.ts'

/** The time for a client to replay a block, from earlier runs. */
export const replayMsIn = ({ seen }: Pick<RepairContext, 'seen'>): number =>
  replayPace({ facts: {}, seen }).slowMsPerBlock

/** The problem of the member; null when it has none. Reads only. */
export async function examine(
  context: RepairContext,
  found: RepairFacts['check'],
): Promise<Diagnosis | null> {
  const [good] = othersOf(context)
  if (good === undefined) throw new Error('a cluster has other members')
  await refuseBadHost(context)
  const [config, look] = await Promise.all([
    configOn(context, good),
    inspectDamage(context, memberOf(context), found),
  ])
  const { head, blockTimeMs } = found
  const diagnosis = diagnose(look, {
    head,
    blocks: Math.floor(blocksInLog(config.raft)),
    blockTimeMs,
    replayMsPerBlock: replayMsIn(context),
  })
  if (diagnosis !== null) refuseUnhealable(memberOf(context), diagnosis, found)
  return diagnosis
}
