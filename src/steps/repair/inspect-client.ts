import { reads, script } from '../../base/command.ts'
import { partingBelow } from '../../chain/first-other.ts'
import { withDonor } from '../../check/preflight/clients/client-copy-findings.ts'
import { missingClients } from '../../check/preflight/clients/missing-clients.ts'
import { clusterOf } from '../../cluster/found.ts'
import { isPruned } from '../../evm/client-copy/donor.ts'
import { failedPath } from '../../evm/client-copy/place.ts'
import { damageOfClient } from '../../evm/client-damage.ts'
import { askClient, silence } from '../../evm/client-state.ts'
import { clientOn, executionOn } from '../../evm/execution.ts'
import type { ExecutionRpc } from '../../evnode/rpc/execution-rpc.ts'
import { fileExists } from '../../host/files/swap.ts'
import { unitStateOn } from '../../host/systemd/unit-state.ts'
import { refuseBlocked } from '../../step-kit/finding.ts'
import { succeeds } from '../../step-kit/run-command.ts'
import type { Host } from '../../step-kit/step.ts'
import { clientPlace } from './client-aside.ts'
import type { ClientInspection } from './client-diagnosis.ts'
import type { RepairFacts } from './facts.ts'
import { othersOf, type RepairContext, withoutMember } from './sides.ts'

/** For one question to a client on its own host. */
const timeoutMs = 3_000

/** Compares the client of a member with a good member's; null on a chain without clients. Reads only. */
export async function inspectClient(
  context: RepairContext,
  host: Host,
  found: RepairFacts['check'],
): Promise<ClientInspection | null> {
  const rpc = clientIn(context, host, found)
  if (found.execution === undefined) return null
  const { latest } = await askClient(context, rpc, 0)
  if (latest.kind !== 'ok' && (await unitStateOn(context, host)).load === 'not-found') {
    const missing = await missingClients(withoutMember(context), [host], found.execution)
    refuseBlocked(
      await withDonor(
        withoutMember(context),
        { peers: [host], members: othersOf(context) },
        found.execution,
        missing.findings,
      ),
      true,
    )
    if (missing.names.size > 0) return { silent: '', height: 0, differsAt: null, isMissing: true }
  }
  const place = clientPlace(host.spec, found)
  if (place !== null && (await fileExists(context, host, failedPath(place))))
    return { silent: '', height: 0, differsAt: null, hasFailedCopy: true }
  if (latest.kind !== 'ok')
    return {
      silent: silence(latest),
      height: null,
      differsAt: null,
      isEmptied: await isEmptied(context, host, found),
    }
  const height = latest.value.number
  const damaged = await damageOfClient(context, host, found.execution)
  if (damaged !== '') return { silent: '', height, differsAt: null, damaged }
  for (const other of othersOf(context)) {
    const good = clientIn(context, other, found)
    const said = await askClient(context, good, 0)
    if (said.latest.kind !== 'ok' || rpc === null || good === null) continue
    const top = Math.min(height, said.latest.value.number)
    const cannotReplay = await isPruned(context, other, height, found.head - 1)
    return { silent: '', height, cannotReplay, differsAt: await partsAt(rpc, good, top) }
  }
  return { silent: '', height, differsAt: null }
}

async function isEmptied(context: RepairContext, host: Host, found: RepairFacts['check']): Promise<boolean> {
  const place = clientPlace(host.spec, found)
  if (place === null) return false
  const find = script(
    '[ -d "$1" ] && [ -z "$(find -L "$1" -maxdepth 2 -name db -o -name chaindata)" ]',
    place.dataDir,
  )
  return succeeds(context, host, reads("look for the execution client's database", find))
}

/** The first different block. A client has a single chain, so a common newest block means that all are common. */
async function partsAt(own: ExecutionRpc, good: ExecutionRpc, top: number): Promise<number | null> {
  const same = async (height: number) => {
    const [one, other] = await Promise.all([own.block(height), good.block(height)])
    return one.kind !== 'ok' || other.kind !== 'ok' ? null : one.value.hash === other.value.hash
  }
  return (await same(top)) === false ? partingBelow(same, top) : null
}

/** The JSON-RPC of a member's client; null when it has none. */
export function clientIn(
  context: RepairContext,
  host: Host,
  found: RepairFacts['check'],
): ExecutionRpc | null {
  const [member = host] = clusterOf({ nodes: [host], quorum: context.quorum }, found).members
  return found.execution === undefined
    ? null
    : executionOn(context, member, clientOn(member, found.execution), timeoutMs)
}
