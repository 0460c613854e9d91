import { WhyNot } from '../../base/why-not.ts'
import { timeMsOf } from '../../chain/blocks.ts'
import { signedHeaders } from '../../chain/da/headers.ts'
import { type BlockTimes, checkChain } from '../../cluster/converged.ts'
import { firstThatAnswers } from '../../cluster/single/ask-da.ts'
import type { HeaderBlob } from '../../evnode/da-blob.ts'
import { fact } from '../../step-kit/step.ts'
import { headNotedBeforeStop } from './cutover/hold-users.ts'
import type { MigrationContext } from './facts.ts'

/** Three hours of Celestia; the first leader submits within a minute. */
const daHeightsMax = 1_800

/**
 * Proves by the headers on DA that the cluster's first block follows the sequencer's last one. A node prunes only what
 * DA has, and the run's watch compares DA with the members. Null when DA does not show both.
 */
export async function proveLinkOnDa(context: MigrationContext): Promise<BlockTimes | null> {
  const { daHeight } = fact(context, 'arm')
  const { height } = fact(context, 'stopSource')
  const da = await firstThatAnswers(context, context.nodes)
  if (daHeight === null || da instanceof WhyNot) return null
  let last: HeaderBlob | undefined
  let first: HeaderBlob | undefined
  for await (const [, headers] of signedHeaders(
    context,
    da.da,
    daHeight,
    Math.min(da.head, daHeight + daHeightsMax),
  )) {
    if (headers.kind !== 'ok') return null
    last ??= headers.value.find(({ header }) => header.height === height)
    first ??= headers.value.find(({ header }) => header.height === height + 1)
    if (last === undefined || first === undefined) continue
    checkChain('DA', [last, first], [last, first], headNotedBeforeStop(context))
    return { lastBlockTimeMs: timeMsOf(last), firstBlockTimeMs: timeMsOf(first) }
  }
  return null
}
