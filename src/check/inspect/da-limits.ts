import type { DaAnswers } from '../../chain/da/answers.ts'
import { limitOf } from '../../chain/da/request-limit.ts'
import type { DaContext } from '../../chain/da/route.ts'
import type { Host } from '../../step/step.ts'
import { limitKey } from '../kept-limits.ts'
import { ifKnown, known, type Measured, measure } from '../measured.ts'
import type { DaHeights, LastCheck, MemberSettings } from '../snapshot.ts'

/** A route that took everything is tried again only while submissions are stuck, because a limit may be new. */
export async function withLimit(
  context: DaContext,
  host: Host,
  settings: Measured<MemberSettings>,
  answers: Measured<DaAnswers>,
  heights: Measured<DaHeights>,
  { limits = {} }: LastCheck,
): Promise<Measured<DaAnswers>> {
  const own = ifKnown(answers)
  if (own?.head.kind !== 'ok') return answers
  const before = limits[limitKey(own)]
  if (before === 'none' && ifKnown(heights)?.submitted?.rises !== false)
    return { value: { ...own, limit: before } }
  return measure('its DA node cannot be queried', async () => ({
    ...own,
    limit: await limitOf(context, host, known(settings).config, before === 'none' ? undefined : before),
  }))
}
