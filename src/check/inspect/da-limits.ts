import type { DaAnswers } from '../../chain/da/answers.ts'
import { limitOf } from '../../chain/da/request-limit.ts'
import type { DaContext } from '../../chain/da/route.ts'
import { isPolled, pollingLogsKey } from '../../evnode/config/da-polling.ts'
import { needsPolling } from '../../evnode/version.ts'
import type { Host } from '../../step-kit/step.ts'
import { limitKey } from '../kept-limits.ts'
import { ifKnown, known, type Measured, measure } from '../measured.ts'
import type { DaHeights, LastCheck, MemberSettings } from '../snapshot.ts'

/** No limit of POSTs matters to a member that submits over a WebSocket, and is not to poll. */
function keepsWebSocket(member: MemberSettings | undefined): boolean {
  if (member === undefined || member.following === 'polls' || isPolled(member.config.daAddress)) return false
  return !needsPolling(member.binary) || pollingLogsKey(member.config.daAddress)
}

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
  if (own?.head.kind !== 'ok' || own.signer !== undefined) return answers
  const before = limits[limitKey(own)]
  if (ifKnown(heights)?.submitted?.rises !== false) {
    if (before === 'none') return { value: { ...own, limit: before } }
    if (keepsWebSocket(ifKnown(settings))) return answers
  }
  return measure('its DA node cannot be queried', async () => ({
    ...own,
    limit: await limitOf(context, host, known(settings).config, before === 'none' ? undefined : before),
  }))
}
