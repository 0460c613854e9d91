import { textOf } from '../../../base/advice.ts'
import { type DaPlace, endpointAt } from '../../../chain/da/places.ts'
import { lazyMs } from '../../../chain/lazy.ts'
import { lossRows } from '../../../check/host-loss.ts'
import { inspectChain } from '../../../check/inspect/cluster.ts'
import { withFullNode } from '../../../check/inspect/full-node.ts'
import { paceOf } from '../../../check/inspect/standing.ts'
import { judgeChain } from '../../../check/verdict.ts'
import { clientsOfCluster } from '../../../cluster/clients.ts'
import { type NotSubmitted, whyNotSubmitted } from '../../../cluster/da-turns.ts'
import { isIn, probeMembers } from '../../../cluster/members.ts'
import { leadsInWords } from '../../../cluster/who-leads.ts'
import { wrongIn } from '../../../evm/client-state.ts'
import { daTarget } from '../../../evnode/da.ts'
import { configOn } from '../../../host/systemd/started-node.ts'
import { boundDigest } from '../../../step-kit/approval-digest.ts'
import type { ClientStands, GateEvidence } from '../../../step-kit/facts.ts'
import type { Finding } from '../../../step-kit/finding.ts'
import { orNull, until } from '../../../step-kit/run-command.ts'
import { done, fact, type Host, readsOnly } from '../../../step-kit/step.ts'
import { seenUsers } from '../../../traffic/users.ts'
import type { MigrationContext, MigrationStep } from '../facts.ts'
import { membersOf } from '../members.ts'
import { onlyEmptyNotes } from './only-empty.ts'
import { measuredPace } from './pace.ts'
import { planFields } from './plan-fields.ts'

/** A leader that loses its lease ends by design, and is back within this time. */
const backMs = 5_000

export const collectFinishEvidence: MigrationStep<'weighFinish'> = {
  name: 'weighFinish',
  plan: () => [
    'see which members vote now, compare their chains and clients, and wait until a block of the cluster is on DA',
  ],
  ...readsOnly,
  verify: async (context) => {
    const soak = fact(context, 'soak')
    const { voting, leader, out, clients, others } = await membersNow(context)
    const notVoting = {
      ...Object.fromEntries(out.map(({ host, evidence }) => [host, evidence])),
      ...Object.fromEntries(Object.entries(soak.notVoting).filter(([name]) => !voting.includes(name))),
    }
    // The finish would give up the way back and leave a cluster without blocks, or with two chains.
    const hasQuorum = voting.length >= context.quorum
    const isSound = hasQuorum && !others.some(({ level, id }) => level === 'blocks' || id === 'not-checked')
    const members = membersOf(context).filter(({ spec }) => voting.includes(spec.name))
    const unsubmitted = isSound
      ? await whyNotSubmitted(context, { members, leader }, soak.firstClusterHeight)
      : null
    const refusal = hasQuorum ? null : withoutQuorum
    const lost = out.filter(({ id }) => id === 'host-lost').map(({ host }) => host)
    const digest = boundDigest({
      ...planFields(context),
      run: context.run,
      firstClusterHeight: soak.firstClusterHeight,
      ...(out.length === 0 ? {} : { voting }),
    })
    const paced = await measuredPace(context, members[0])
    return done({
      ...paced,
      ...(await seenUsers(context)),
      voting,
      ...(lost.length === 0 ? {} : { lost }),
      notes: onlyEmptyNotes(soak),
      digest: isSound && unsubmitted === null ? digest : '',
      evidence: [
        [
          'voting',
          `${voting.length} of ${context.nodes.length}${voting.length < context.quorum ? '' : `, ${leadsInWords(leader)}`}`,
        ],
        ...Object.entries(notVoting).map(([name, why]) => ['', `${name} does not: ${why}`] as const),
        ...(out.length === 0
          ? []
          : [['next', refusal ?? '`evha repair RUNBOOK NODE` brings a member back'] as const]),
        ...(lost.length === 0
          ? []
          : [
              [
                'without',
                `the finish leaves out ${lost.join(', ')}; a script names that with --lost ${lost.join(',')}`,
              ] as const,
            ]),
        [
          'block hashes',
          soak.hashContinuity
            ? `unbroken from ${soak.firstClusterHeight - 1} to ${soak.firstClusterHeight}`
            : 'broken',
        ],
        ...paced.evidence,
        ...clientRows(clients),
        ...onlyEmptyNotes(soak).map((note) => ['empty blocks', note] as const),
        ...(isSound ? daRows(unsubmitted, soak.firstClusterHeight) : []),
        ...(isSound ? await lossRowsOf(context, members) : []),
        ...findingRows(others),
        ...(others.some((one) => isFork(one) || one.id === 'not-checked') ? [] : [noForkRow(soak.daChecked)]),
        ['finish', 'makes the new systemd units permanent, and removes temporary files'],
      ],
    })
  },
}

async function lossRowsOf(context: MigrationContext, members: readonly Host[]) {
  const [places, fullNodesOn] = await Promise.all([
    daPlacesOf(context, members),
    withFullNode(context, members, fact(context, 'check').execution),
  ])
  return lossRows(context.runbook, places, fullNodesOn)
}

/** By the members' present files. Whether DA is a local one is known since the check. */
async function daPlacesOf(context: MigrationContext, members: readonly Host[]): Promise<DaPlace[]> {
  const { daPlaces: first = [] } = fact(context, 'check')
  const places = await Promise.all(
    members.map((host) =>
      orNull(context, async () => {
        const { daAddress, txSigner } = await configOn(context, host)
        const place = {
          member: host.spec.name,
          host: daTarget(daAddress).host,
          ...endpointAt(txSigner?.address),
        }
        return { ...place, isLocal: first.some((one) => one.isLocal && one.host === place.host) }
      }),
    ),
  )
  return places.includes(null) ? [] : places.filter((one) => one !== null)
}

/** The gate may have waited for days since the soak. It judges by the rules of `check`. */
async function membersNow(context: MigrationContext) {
  const { voting, firstClusterHeight, head } = fact(context, 'soak')
  const { execution, blockTimeMs } = fact(context, 'check')
  const { nodes } = context
  await until(context, { timeoutMs: backMs, everyMs: 500 }, async () => {
    const seen = await probeMembers(context, nodes)
    return seen.every((one) => isIn(one) || !voting.includes(one.host.spec.name)) ? true : null
  })
  const pace = paceOf({ blockTimeMs, isLazy: lazyMs(context) > 0 })
  const { roster, findings } = judgeChain(await inspectChain(context, pace, head))
  const heads = roster.seats.flatMap(({ is, height }, k) =>
    is === 'in' && nodes[k] ? [{ host: nodes[k], head: height }] : [],
  )
  const leader = roster.leader ?? ''
  const out = roster.seats.filter(({ is }) => is !== 'in').map(({ spec }) => spec.name)
  const isAbsence = ({ host, id }: Finding) =>
    out.includes(host) && id !== 'not-checked' && id !== 'member-forked'
  return {
    voting: heads.map(({ host }) => host.spec.name),
    leader,
    out: findings.filter(isAbsence),
    // Without a quorum the gate says so itself.
    others: findings.filter(
      (one) => !isAbsence(one) && (one.id !== 'chain-down' || heads.length >= context.quorum),
    ),
    clients:
      execution === undefined
        ? undefined
        : await clientsOfCluster(context, heads, { client: execution, leader, block: firstClusterHeight }),
  }
}

const findingRows = (findings: readonly Finding[]): GateEvidence['evidence'] =>
  findings.flatMap(({ level, host, what, cure }) => [
    [level, `${host}: ${what}`] as const,
    ['', textOf(cure)] as const,
  ])

const isFork = ({ id }: Finding) => id === 'member-forked' || id === 'chain-forked'

const noForkRow = (daChecked: boolean) =>
  [
    'signed twice',
    `none on the nodes now; ${daChecked ? 'none on DA' : 'DA did not answer'} after the cutover`,
  ] as const

const daRows = (not: NotSubmitted | null, first: number): GateEvidence['evidence'] =>
  not === null
    ? [['DA', `has block ${first}, the first one of the cluster`]]
    : [
        ['DA', not.why],
        ['next', `${textOf(not.cure)}; then \`evha resume\`; or go back with \`evha rollback\``],
      ]

const withoutQuorum = 'bring members back, then `evha resume`; or go back with `evha rollback`'

/** The state of the execution clients, and each one that does not follow the cluster. */
function clientRows(clients: ClientStands | undefined): GateEvidence['evidence'] {
  if (clients === undefined) return []
  const wrong = wrongIn(clients)
  const all = Object.keys(clients).length
  return [
    ['clients', `${all - wrong.length} of ${all} have the cluster's first block and advance`],
    ...wrong.map(([name, why]) => ['', `${name}: ${why}`] as const),
  ]
}
