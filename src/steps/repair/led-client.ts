import { advice, cited, onHost, thenResume } from '../../base/advice.ts'
import { blocked, rethrowUnless } from '../../base/errors.ts'
import { inspectPlace, placeFindings } from '../../check/preflight/clients/client-copy-findings.ts'
import { clusterOf } from '../../cluster/found.ts'
import { clientCopy } from '../../evm/client-copy/copy.ts'
import {
  donorInWords,
  findDonor,
  isPruned,
  noDonorCure,
  noDonorInWords,
  wantsCopy,
} from '../../evm/client-copy/donor.ts'
import { copiedClientOf } from '../../evm/client-copy/place.ts'
import { inspectRest, whyNotCopied } from '../../evm/client-copy/rest.ts'
import { endFullNode } from '../../evm/warm-up/commands.ts'
import { stopFullNode } from '../../evm/warm-up/end.ts'
import { warmUp } from '../../evm/warm-up/warm-up.ts'
import { fileExists } from '../../host/files/swap.ts'
import { restartUnit, startAgain } from '../../host/systemd/systemd.ts'
import { unitStateOn } from '../../host/systemd/unit-state.ts'
import { refuseBlocked } from '../../step-kit/finding.ts'
import { runOk, stuck, until } from '../../step-kit/run-command.ts'
import type { ClientContext } from '../../step-kit/step.ts'
import { fact, type Host } from '../../step-kit/step.ts'
import { clientKeptAt, clientPlace, knownOfClient, setClientAside } from './client-aside.ts'
import type { ClientNeed } from './client-diagnosis.ts'
import type { RepairFacts } from './facts.ts'
import { clientIn } from './inspect-client.ts'
import { memberOf, othersOf, type RepairContext, withoutMember } from './sides.ts'

/** A client opens a large database in well below that. */
const upTimeoutMs = 10 * 60_000

/** The warm-up of a migration, with the member as the peer and a good one as the sequencer that it follows. */
function scene(context: RepairContext, found: RepairFacts['check'], good: Host): ClientContext {
  const { members } = clusterOf({ nodes: [good, memberOf(context)], quorum: context.quorum }, found)
  const [source = good, ...peers] = members
  return { ...context, source, peers, nodes: members, facts: { check: found } }
}

/**
 * A good member whose host has a client's data at rest, as the runbook names it; null when the client has to be led all
 * the way.
 */
export async function copySource(context: RepairContext, found: RepairFacts['check']): Promise<Host | null> {
  if (copiedClientOf(memberOf(context).spec) === null) return null
  const leads = ({ spec }: Host) => spec.name === found.leader
  const others = othersOf(context).toSorted((one, other) => Number(leads(one)) - Number(leads(other)))
  for (const host of others) {
    const dir = host.spec.execution?.copyFrom
    if (dir === undefined) continue
    const rest = await inspectRest(scene(context, found, host), host, dir)
    if (whyNotCopied(dir, rest) === null) return host
  }
  return null
}

const donorsIn = (context: RepairContext, found: RepairFacts['check']) =>
  clusterOf({ nodes: othersOf(context), quorum: context.quorum }, found).members

/** What the gate says about donors. Without `isFound` the member's client follows the chain. */
export interface DonorChoice {
  readonly isFound: boolean
  readonly donorRows: readonly (readonly [string, string])[]
}

/** Throws when the client can neither get a copy nor follow. */
export async function donorFor(
  context: RepairContext,
  found: RepairFacts['check'],
  lacks: number,
): Promise<DonorChoice> {
  const none = { isFound: false, donorRows: [] }
  const [member, good] = [memberOf(context), withoutMember(context)]
  const { execution, head } = found
  const own = await clientIn(context, member, found)?.head()
  const height = own?.kind === 'ok' ? Math.max(0, Math.min(own.value, head - lacks)) : 0
  if (execution === undefined || !(await wantsCopy(good, member, height, head))) return none
  const place = clientPlace(member.spec, found)
  if (place === null && own?.kind === 'ok') return none
  const [taker = member] = clusterOf({ nodes: [member], quorum: context.quorum }, found).members
  const search = await findDonor(good, { taker, members: donorsIn(context, found) }, execution)
  const { donor, refused } = search
  if (donor === null && (await isPruned(context, good.source, height, head - 1)))
    throw blocked(
      `${member.spec.name}: block ${height + 1} is pruned, and ${noDonorInWords(search)}`,
      advice`${cited('resume')} when such a client runs. Or ${cited('abort')}, and ${noDonorCure}`,
    )
  if (donor !== null && place !== null) {
    const one = { peer: member, client: place }
    refuseBlocked(placeFindings(one, await inspectPlace(context, one), donor.bytes), true)
  }
  const rows = refused.map((why) => ['no donor', why] as const)
  if (donor !== null) return { isFound: true, donorRows: [['donor', donorInWords(context, donor)], ...rows] }
  return rows.length === 0 ? none : { ...none, donorRows: [...rows, ['for a copy', noDonorCure]] }
}

/** Brings the member's client near the head of a good one while no member drives it; returns its newest block. */
export async function leadClient(
  context: RepairContext,
  found: RepairFacts['check'],
  { need, good }: { readonly need: ClientNeed; readonly good: Host },
): Promise<number> {
  const member = memberOf(context)
  const { spec } = member
  const led = scene(context, found, good)
  const place = clientPlace(spec, found)
  // A failed attempt leaves its full node running, and the client's data is not touched beside a node.
  await stopFullNode(context, member)
  // In this run's copy the client may be unable to start, until `clientCopy` has finished or replaced it.
  const isCopied =
    place !== null &&
    (await fileExists(context, member, clientKeptAt(place, context.run))) &&
    (await clientCopy.isInPlace(led))
  if (need !== 'lead' && place !== null && !isCopied) {
    await runOk(context, member, setClientAside(spec, place, context.run))
    await clientAnswers(context, found)
  }
  if (need === 'copy') await clientCopy.begin(led, donorsIn(context, found))
  await warmUp.begin(led)
  const { heads } = await warmUp.follow(led)
  await warmUp.undo(led)
  return heads[spec.name] ?? 0
}

/** Removes the leftovers of an interrupted lead; a client in the middle of an exchange gets its whole copy. */
export async function endLeading(context: RepairContext, found: RepairFacts['check']): Promise<void> {
  for (const good of othersOf(context).slice(0, 1)) {
    const led = scene(context, found, good)
    await warmUp.undo(led)
    await clientCopy.undo(led)
  }
}

/** A run that was taken over may have left its full node there. */
export async function endFullNodeOf(context: RepairContext): Promise<void> {
  if (fact(context, 'check').execution === undefined) return
  const member = memberOf(context)
  await runOk(context, member, endFullNode(member.spec, 'stop'))
}

/** Starts the client through its unit, or restarts one that runs, and waits until it answers. */
export async function startClient(context: RepairContext, found: RepairFacts['check']): Promise<void> {
  const member = memberOf(context)
  const { unit } = knownOfClient(member.spec, found)
  if (unit === undefined) return
  const runs = (await clientIn(context, member, found)?.head())?.kind === 'ok'
  await runOk(context, member, runs ? restartUnit(unit) : startAgain(unit))
  await clientAnswers(context, found).catch(async (thrown: unknown) => {
    rethrowUnless(thrown, 'failed')
    // A client that keeps running may still be opening its database. One that exits gets the next cure.
    const { active, restarts } = await unitStateOn(context, member, unit)
    if (active === 'active' && restarts === 0) throw thrown
  })
}

async function clientAnswers(context: RepairContext, found: RepairFacts['check']): Promise<void> {
  const member = memberOf(context)
  const { name } = member.spec
  const waits = { timeoutMs: upTimeoutMs, everyMs: 500, dryRun: true }
  const answers = await until(context, waits, async () =>
    (await clientIn(context, member, found)?.head())?.kind === 'ok' ? true : null,
  )
  if (answers === null)
    throw stuck(
      `${name}: its execution client was started and does not answer`,
      advice`read its log ${onHost(name, `journalctl -u ${knownOfClient(member.spec, found).unit ?? 'UNIT'}`)}; ${thenResume}`,
    )
}
