import { advice, thenResume } from '../../base/advice.ts'
import { blocked } from '../../base/errors.ts'
import { queuedTransactions } from '../../chain/queue.ts'
import { tryPresentFiles } from '../../check/preflight/starts/untried.ts'
import { findCluster } from '../../cluster/found.ts'
import { copiedImageRows } from '../../cluster/member/install-container.ts'
import { probeMember } from '../../cluster/members.ts'
import { leadsInWords } from '../../cluster/who-leads.ts'
import { compareStartFiles } from '../../host/guard/lost-start-files.ts'
import { inspectResources } from '../../host/inspect.ts'
import { raftMembers } from '../../host/members.ts'
import { unitStateOn } from '../../host/systemd/unit-state.ts'
import { boundDigest } from '../../step-kit/approval-digest.ts'
import { orNull } from '../../step-kit/run-command.ts'
import { done, fact, type Step } from '../../step-kit/step.ts'
import { clientKeptAt, clientPlace } from './client-aside.ts'
import { type ClientNeed, replayText } from './client-diagnosis.ts'
import { examine, replayMsIn } from './examine.ts'
import type { Cure, Diagnosis, RepairFacts } from './facts.ts'
import { copySource, type DonorChoice, donorFor } from './led-client.ts'
import { askedOf, memberOf, othersOf, type RepairContext, withoutMember } from './sides.ts'

const does: Readonly<Record<Cure, string>> = {
  start: 'enable its unit and start it',
  raft: 'set its Raft directory aside, create a new one in an isolated network, and start the node',
  store:
    'set its store and its Raft directory aside, copy the store of a healthy node, which keeps running, and start the node',
  client:
    'replace its store and its Raft directory, sync its execution client to the head, and start the node',
}

/** What happens to its execution client, unless that stays as it is. */
const leads: Readonly<Record<ClientNeed, string>> = {
  start: 'start or restart it before the node',
  lead: 'a temporary full node, without key or vote, syncs it to the head',
  fromStart:
    'set its data aside; a temporary full node, without key or vote, syncs it from the first block to the head',
  copy: 'set its data aside, and copy that of another client; a temporary full node, without key or vote, syncs the rest',
}

export const collectRepairEvidence: Step<'weighRepair', RepairFacts> = {
  name: 'weighRepair',
  plan: (context) => [
    `inspect ${askedOf(context).node} once more, and show what is wrong and how evha repairs it`,
    'start it on trial if its files have changed since its start',
  ],
  // The trial may fail for the very damage that the repair mends, so the gate only quotes the error.
  apply: async (context) => {
    const refusal = await orNull(context, async () =>
      (await changedFiles(context)).length === 0
        ? null
        : tryPresentFiles(context, memberOf(context), { isDamaged: true }),
    )
    return refusal === null ? {} : { refusal: refusal.why }
  },
  verify: async (context, measured) => {
    const member = memberOf(context)
    const { spec } = member
    const { leader, head } = await findCluster(withoutMember(context))
    const found = { ...fact(context, 'check'), leader, head }
    const diagnosis = await examine(context, found)
    // Without an illness the member became healthy by itself while the gate waited.
    const { donorRows = [], ...next } = await withCopy(
      context,
      found,
      diagnosis ?? { says: 'it is healthy now', cure: 'start' },
    )
    const { says, cure, client, copyOn, restores, givesFiles, getsPassphrase } = next
    const copy =
      cure === 'store' || cure === 'client'
        ? [await queueRow(context), ...(await roomFor(context, cure))]
        : []
    const others = othersOf(context).map((host) => host.spec.name)
    const isBare = (await unitStateOn(context, member)).load !== 'loaded'
    const handsOver = cure !== 'start' && (await probeMember(context, member)).isLeader
    const who = handsOver ? `${spec.name} leads, and hands over first` : leadsInWords(leader)
    return done({
      ...next,
      digest: boundDigest({
        runbook: context.runbook.digest,
        members: raftMembers(context.runbook),
        asked: askedOf(context),
        cure,
        client: client ?? '',
        copyOn: copyOn ?? '',
        ...(restores ? { restores } : {}),
        ...(givesFiles ? { givesFiles } : {}),
        ...(getsPassphrase ? { getsPassphrase } : {}),
      }),
      evidence: [
        [spec.name, says],
        [
          'the repair',
          `${restores ? "give it a member's unit and evnode.yaml; " : ''}${givesFiles ? `make ${found.user} the owner of those files; ` : ''}${getsPassphrase ? "copy another member's passphrase; " : ''}${does[cure]}`,
        ],
        ...changedFilesRows(await changedFiles(context), measured?.refusal),
        ...clientRows({ ...next, donorRows }, replayMsIn(context)),
        ...(isBare ? await copiedImageRows(context, withoutMember(context).source) : []),
        ...copy,
        ['the others', `${others.join(', ')} keep running; ${who}, block ${head}`],
        ...(cure === 'start' && !restores ? [] : [['set aside', setAsideIn(context, next)] as const]),
      ],
    })
  },
}

/** Those that have changed since the node's start, unless a trial start has passed with them. */
const changedFiles = async (context: RepairContext) =>
  (await compareStartFiles(context, memberOf(context))).changed.paths

function changedFilesRows(
  paths: readonly string[],
  refusal: string | undefined,
): (readonly [string, string])[] {
  const result =
    refusal === undefined
      ? 'that is untried'
      : `a trial start has failed: ${refusal}. Unless the repair mends that, correct or undo the change first`
  return paths.length === 0
    ? []
    : [['its files', `${paths.join(', ')} changed after its start, and ${result}`]]
}

const sendsOn = 'evha sends on those that no block has, or else keeps them in a file'

/** A store's queue has what its node accepted as the leader and put into no block (node.md: Queue). */
async function queueRow(context: RepairContext): Promise<readonly [string, string]> {
  const queued = await queuedTransactions(context, memberOf(context))
  if (typeof queued !== 'number') return ['its queue', `not counted yet (${queued.unknown}); ${sendsOn}`]
  return ['its queue', queued === 0 ? 'empty' : `transactions: ${queued}; ${sendsOn}`]
}

type Next = Diagnosis & { readonly copyOn?: string; readonly donorRows?: DonorChoice['donorRows'] }

/** A copy is shorter than a long replay: the one that the runbook names, or a donor's. */
async function withCopy(
  context: RepairContext,
  found: RepairFacts['check'],
  diagnosis: Diagnosis,
): Promise<Next> {
  if (diagnosis.cure !== 'client') return diagnosis
  const from = await copySource(context, found)
  if (from !== null) return { ...diagnosis, client: 'copy', copyOn: from.spec.name }
  const { isFound, donorRows } = await donorFor(
    context,
    found,
    diagnosis.client === 'fromStart' ? found.head : 0,
  )
  return { ...diagnosis, ...(isFound ? { client: 'copy' } : {}), donorRows }
}

function clientRows(
  { client, copyOn, donorRows = [], replays = 0 }: Next,
  msPerBlock: number,
): (readonly [string, string])[] {
  if (replays === 0 && client === undefined) return []
  const how = client === undefined ? 'its node replays what it lacks when it starts' : leads[client]
  const from = copyOn === undefined ? '' : ` (from ${copyOn})`
  // The end of a copy is unknown until it is in place.
  const long = client === 'copy' ? '' : `: ${replayText(replays, msPerBlock)}`
  return [['its execution client', `${how}${from}${long}`], ...donorRows]
}

function setAsideIn(context: RepairContext, { client }: Next): string {
  const { spec } = memberOf(context)
  const place = client === 'fromStart' || client === 'copy' ? clientPlace(spec, context.facts.check) : null
  const own =
    place === null ? '' : `, the data of its execution client in ${clientKeptAt(place, context.run)}`
  return `in ${spec.paths.evha}/old on ${spec.name}${own}`
}

/** Its own store stays beside the copy, and so does the store of the full node that leads its client. */
async function roomFor(context: RepairContext, cure: Cure): Promise<readonly (readonly [string, string])[]> {
  const member = memberOf(context)
  const dataBytes = fact(context, 'check').dataBytes * (cure === 'client' ? 2 : 1)
  const { resources } = await inspectResources(context, member)
  const free = resources.free[member.spec.home] ?? 0
  if (free < dataBytes)
    throw blocked(
      `${member.spec.name} has no room for the copy: ${mib(free)} MiB are free, it needs ${mib(dataBytes)}`,
      advice`make room below ${member.spec.home}, ${thenResume}`,
    )
  return [['copy', `${mib(dataBytes)} MiB; ${mib(free)} MiB are free`]]
}

const mib = (bytes: number) => Math.ceil(bytes / 1_048_576)
