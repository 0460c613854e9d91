// What the upgrade of a single sequencer does with execution clients. The switch restarts the sequencer's own.

import { rethrowIfStopped, usage } from '../../base/errors.ts'
import { WhyNot } from '../../base/why-not.ts'
import { beside, removeUnused, swapFiles } from '../../cluster/member/version/swap.ts'
import { clientOf, clientOn } from '../../evm/execution.ts'
import { runningClient } from '../../evm/install/running-client.ts'
import {
  type ClientRestart,
  notApplied,
  restartClient,
  seeNewClient,
} from '../../evm/upgrade/restart-client.ts'
import type { ExecutionClient } from '../../evnode/execution.ts'
import { containerDir } from '../../host/container/compose-file.ts'
import { holdImages } from '../../host/container/image.ts'
import { containerFiles } from '../../host/container/launcher.ts'
import { onEach, runOk } from '../../step-kit/run-command.ts'
import type { Host } from '../../step-kit/step.ts'
import { installRouteAtEnd } from '../../traffic/keep-route.ts'
import { askedOf, type UpgradeContext } from './facts.ts'

/** The future members with a running client. They get the same change, because `check` asks it of every client. */
export async function peersWithClients(
  context: UpgradeContext,
  client: ExecutionClient | undefined,
): Promise<string[]> {
  if (client === undefined)
    throw usage(
      `${context.source.spec.name} has no execution client`,
      'leave out the options that begin with --client',
    )
  const running = await onEach(context.peers, (host) => runningClient(context, host, clientOn(host, client)))
  return Object.keys(running).filter((name) => running[name] !== null)
}

/** null when the host's client gets no new files. */
export function restartOf(context: UpgradeContext, host: Host): ClientRestart | null {
  const [own, client] = [context.facts.installVersion?.clients?.[host.spec.name], clientOf(context, host)]
  if (own === undefined || client === null) return null
  if (host !== context.source) return { own, client, node: '', afterwards: 'stay' }
  const { held } = containerFiles(containerDir(host.spec))
  return { own, client, node: host.spec.unit, afterwards: 'stay', held }
}

export const clientFiles = (context: UpgradeContext, host: Host) =>
  restartOf(context, host)?.own.files.map(beside) ?? []

/** After the switch. With `isNew` the other clients follow the sequencer's. Returns warnings, and the files that stay. */
export async function endClients(context: UpgradeContext, isNew: boolean) {
  const hosts = context.nodes.filter((host) => restartOf(context, host) !== null)
  const failures = await onEach(isNew ? hosts : [], (host) =>
    host === context.source ? verifyClient(context, host) : restartClientOrRevert(context, host),
  )
  const warnings = Object.values(failures).flatMap((failure) => failure?.why ?? [])
  const kept = await onEach(hosts, (host) => runOk(context, host, removeUnused(clientFiles(context, host))))
  // A client's flags say where its forwarders lead, and the node's settings how fast the proxy passes held requests on.
  const { notes = [] } = isNew ? await installRouteAtEnd(context) : {}
  return {
    notes: [...warnings, ...notes].map((why) => `WARNING: ${why}`),
    leftBehind: Object.entries(kept).flatMap(([name, paths]) =>
      paths.split('\n').flatMap((path) => (path === '' ? [] : `${name}: ${path}, as it was before`)),
    ),
  }
}

/** The switch has restarted this client. null when it runs with the change. */
async function verifyClient(context: UpgradeContext, host: Host): Promise<WhyNot | null> {
  const [how, asked] = [restartOf(context, host), askedOf(context).client]
  if (how === null || asked === undefined || context.dryRun) return null
  const lacks = await notApplied(context, host, how, asked)
  return lacks === undefined
    ? null
    : new WhyNot(`${host.spec.name}: the change ${lacks} has no effect on its execution client`)
}

/** Restarts a peer's client with its new files, and with the old ones if that fails. null when it runs with the new ones. */
async function restartClientOrRevert(context: UpgradeContext, host: Host): Promise<WhyNot | null> {
  const [how, asked] = [restartOf(context, host), askedOf(context).client]
  if (how === null || asked === undefined) return null
  const restartWith = async (files: 'new' | 'old') => {
    const says = `give the execution client its ${files} files`
    await runOk(context, host, swapFiles(says, host.spec, clientFiles(context, host), files, 'stay'))
    await restartClient(context, host, how)
  }
  await holdImages(context, host, [how.own.newImage?.image])
  await restartWith('new')
  try {
    await seeNewClient(context, host, how, asked)
    return null
  } catch (thrown) {
    rethrowIfStopped(thrown, context.signal)
    if (thrown.kind !== 'failed') throw thrown
    await restartWith('old')
    return new WhyNot(`${thrown.message}. It has its old files again; ${thrown.hint}`)
  }
}
