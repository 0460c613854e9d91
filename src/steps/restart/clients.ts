// What a restart does with the execution clients.

import { advice, cited } from '../../base/advice.ts'
import { duration } from '../../base/time-words.ts'
import { pointless } from '../../cluster/found.ts'
import { type ChosenImages, imageRow } from '../../cluster/member/version/choose-images.ts'
import { again } from '../../cluster/member/version/install-binary.ts'
import {
  clientChangeInWords,
  installClients,
  type NewBuilds,
  type NewClients,
  refuseOldNode,
  specForecast,
} from '../../cluster/member/version/install-clients.ts'
import { clientOn, executionOn } from '../../evm/execution.ts'
import { type ClientRestart, restartClient, seeNewClient } from '../../evm/upgrade/restart-client.ts'
import { specRows } from '../../evm/upgrade/spec-rows.ts'
import type { Build } from '../../evnode/version.ts'
import type { GateEvidence } from '../../step-kit/facts.ts'
import { onEach } from '../../step-kit/run-command.ts'
import { fact, type Host, type StepContext } from '../../step-kit/step.ts'
import { askedOf, type RestartFacts } from './facts.ts'

type Context = StepContext<RestartFacts>

/** One member's turn on overloaded hosts. */
const turnMs = 180_000

function clientIn(context: Context, host: Host) {
  const own = fact(context, 'check').clients?.[host.spec.name]
  if (own === undefined)
    throw pointless(`${host.spec.name} has no execution client`, again('no option for clients'))
  return clientOn(host, own)
}

export async function installMemberClients(
  context: Context,
  images: ChosenImages,
  builds: NewBuilds,
): Promise<NewClients> {
  const { client } = askedOf(context)
  if ((client?.binary ?? client?.image) === undefined)
    await onEach(context.nodes, (host) => refuseOlderNode(context, host, builds[host.spec.name]))
  return installClients(
    context,
    context.nodes,
    (host) => clientIn(context, host),
    client,
    images.client,
    builds,
  )
}

/** A new build of the node must fit the client that stays. */
async function refuseOlderNode(context: Context, host: Host, build?: Build | null): Promise<void> {
  if (!build || fact(context, 'check').clients?.[host.spec.name] === undefined) return
  const version = await executionOn(context, host, clientIn(context, host), 3_000)?.version()
  if (version?.kind === 'ok') await refuseOldNode(context, host, version.value, build)
}

/** Throws when new rules would apply before the last member has them. */
export function clientRows(context: Context, head: number): GateEvidence['evidence'] {
  const { client, together } = askedOf(context)
  if (client === undefined) return []
  const { blockTimeMs } = fact(context, 'check')
  const spec = specForecast(fact(context, 'layNew'), { nowMs: context.now(), head, blockTimeMs })
  const neededMs = turnMs * (context.nodes.length - (context.facts.seeBack?.nodes.length ?? 0))
  const early = spec.lines.flatMap(({ says, inMs }) => (inMs < neededMs ? says : []))
  if (!together && early.length > 0)
    throw pointless(
      `the new chain spec applies ${spec.inMs > 0 ? `in ${duration(spec.inMs)}` : 'at once'}, before every member would have it: ${early.join('. ')}`,
      advice`${cited('abort')} ends this restart; then give each of these keys a time or an activation height that is more than ${duration(neededMs)} away, or add --together`,
    )
  return [
    ...imageRow('client image', client.image, fact(context, 'layNew').images?.client),
    ['clients', clientChangeInWords(client)],
    ...specRows(spec, context.runbook.traffic.fullNodes),
  ]
}

/** null unless the restart includes the member's client. */
export function clientRestartOf(
  context: Context,
  host: Host,
  afterwards: ClientRestart['afterwards'],
): ClientRestart | null {
  const own = context.facts.layNew?.clients?.[host.spec.name]
  return own === undefined ? null : { own, client: clientIn(context, host), node: host.spec.unit, afterwards }
}

/** The files are in place already. */
export async function restartMemberClient(
  context: Context,
  host: Host,
  afterwards: 'start' | 'stay',
): Promise<void> {
  const how = clientRestartOf(context, host, afterwards)
  if (how !== null) await restartClient(context, host, how)
}

export async function seeMemberClient(context: Context, host: Host): Promise<void> {
  const [asked, own] = [askedOf(context).client, context.facts.layNew?.clients?.[host.spec.name]]
  if (asked === undefined || own === undefined) return
  await seeNewClient(context, host, { own, client: clientIn(context, host) }, asked)
}
