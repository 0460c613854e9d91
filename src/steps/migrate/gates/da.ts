import { advice, thenResume } from '../../../base/advice.ts'
import { blocked } from '../../../base/errors.ts'
import { duration } from '../../../base/time-words.ts'
import { type Change, type DaAccess, inspectAccess, slowestMs } from '../../../chain/da/access.ts'
import { type DaPlace, daPlaceOf } from '../../../chain/da/places.ts'
import { ownRoute } from '../../../chain/da/route.ts'
import { isPolled, polledAddress } from '../../../evnode/config/da-polling.ts'
import { daTripsToLead, daTripsToStart } from '../../../evnode/da.ts'
import { configOn } from '../../../host/systemd/started-node.ts'
import { configPath, staged } from '../../../host/systemd/unit-files.ts'
import { onEach } from '../../../step-kit/run-command.ts'
import { fact, type Host } from '../../../step-kit/step.ts'
import type { MigrationContext } from '../facts.ts'

/** DA before the cutover. */
export interface DaAtGate {
  /** The lowest head of the members' DA nodes; null in a dry run. */
  readonly height: number | null
  /** What one question takes the slowest host. */
  readonly answerMs: number
  /** Every member polls DA. */
  readonly pollsDa: boolean
  readonly places: readonly DaPlace[]
}

/** Below this an answer is as quick as the network. */
const noticedMs = 250

/**
 * Asks each member's DA node with the files that the member will start with. Throws when one could not submit.
 * `roundMs` is a round over SSH, which a member does not have in its way.
 */
export async function inspectDa(context: MigrationContext, roundMs: number): Promise<DaAtGate> {
  const { source, nodes } = context
  const change: Change = (spec) =>
    `write it under \`da\` into ${spec.name === source.spec.name ? staged(spec).config : configPath(spec)} on ${spec.name}`
  const inspect = async (host: Host): Promise<DaAccess> => {
    const route = {
      ...(await configOn(context, host)),
      ...(host === source ? await ownRoute(context, host) : {}),
    }
    // The source still has the single sequencer's files.
    const polls = host === source && fact(context, 'check').daPolls?.includes(host.spec.name) === true
    const daAddress = polls ? polledAddress(route.daAddress) : route.daAddress
    return inspectAccess(context, host, { ...route, daAddress }, change)
  }
  const all = Object.values(await onEach(nodes, inspect))
  const blocker = all.flatMap(({ findings }) => findings).find(({ level }) => level === 'blocks')
  if (blocker !== undefined)
    throw blocked(`${blocker.host}: ${blocker.what}: ${blocker.why}`, advice`${blocker.cure}; ${thenResume}`)
  const ms = slowestMs(all) - roundMs
  return {
    height: Math.min(...all.flatMap(({ head }) => (head.kind === 'ok' ? head.value : []))),
    answerMs: ms < noticedMs ? 0 : ms,
    pollsDa: all.every(({ route }) => isPolled(route.daAddress)),
    places: all.map(daPlaceOf),
  }
}

export const slowDaInWords = (answerMs: number, polls: boolean) =>
  `it answers after ${duration(answerMs)}; the nodes wait for ${polls ? 'one answer' : `${daTripsToStart + daTripsToLead} answers in a row`} before the first block`
