import { boundDigest, planFields } from '../../shared/approval-digest.ts'
import { onlyEmptyNotes } from '../../shared/chain/only-empty.ts'
import { forkFindings } from '../../shared/checkup/forks.ts'
import { clientsOfCluster } from '../../shared/cluster/clients.ts'
import { explainStatus, isIn, type MemberStatus, probeMembers } from '../../shared/cluster/members.ts'
import { markCutOff } from '../../shared/cluster/raft-state.ts'
import { leadsInWords, whoLeads } from '../../shared/cluster/who-leads.ts'
import { type NotSubmitted, whyNotSubmitted } from '../../shared/da/turns.ts'
import { wrongIn } from '../../shared/evm/client-state.ts'
import type { ClientStands, GateEvidence } from '../../shared/facts.ts'
import type { Finding } from '../../shared/finding.ts'
import { until } from '../../shared/run-command.ts'
import { done, fact, readsOnly, type Step, type StepContext } from '../../shared/step.ts'
import { membersOf } from '../members.ts'

/** A leader that loses its lease ends by design, and is back within this time. */
const backMs = 5_000

export const collectFinishEvidence: Step<'weighFinish'> = {
  name: 'weighFinish',
  plan: () => [
    'see which members vote now, compare their chains and clients, and wait until a block of the cluster is on DA',
  ],
  ...readsOnly,
  verify: async (context) => {
    const soak = fact(context, 'soak')
    const { voting, leader, out, clients, forks } = context.dryRun
      ? { ...soak, out: [], forks: [] }
      : await membersNow(context)
    const notVoting = {
      ...Object.fromEntries(out.map((one) => [one.host.spec.name, explainStatus(one, 'check')])),
      ...Object.fromEntries(Object.entries(soak.notVoting).filter(([name]) => !voting.includes(name))),
    }
    // The finish would give up the way back and leave a cluster without blocks, or with two chains.
    const hasQuorum = voting.length >= context.quorum
    const isSound = hasQuorum && !forks.some(({ level }) => level === 'blocks')
    const members = membersOf(context).filter(({ spec }) => voting.includes(spec.name))
    const unsubmitted =
      isSound && !context.dryRun
        ? await whyNotSubmitted(context, { members, leader }, soak.firstClusterHeight)
        : null
    const refusal = hasQuorum ? null : withoutQuorum
    const lost = out.filter(({ reason }) => reason === 'hostUnreachable').map(({ host }) => host.spec.name)
    const digest = boundDigest({
      ...planFields(context),
      run: context.run,
      firstClusterHeight: soak.firstClusterHeight,
      ...(out.length === 0 ? {} : { voting }),
    })
    return done({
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
          'hash link',
          soak.hashContinuity
            ? `unbroken from ${soak.firstClusterHeight - 1} to ${soak.firstClusterHeight}`
            : 'broken',
        ],
        ...clientRows(clients),
        ...onlyEmptyNotes(soak).map((note) => ['empty blocks', note] as const),
        ...(isSound ? daRows(unsubmitted, soak.firstClusterHeight) : []),
        ...forkRows(forks, soak.daChecked),
        ['finish', 'makes the drop-ins part of the units, and removes the staged files'],
      ],
    })
  },
}

/** The gate may have waited for days since the soak. */
async function membersNow(context: StepContext) {
  const { voting, firstClusterHeight } = fact(context, 'soak')
  let seen: readonly MemberStatus[] = []
  await until(context, { timeoutMs: backMs, everyMs: 500 }, async () => {
    seen = await probeMembers(context, membersOf(context))
    return seen.every((one) => isIn(one) || !voting.includes(one.host.spec.name)) ? true : null
  })
  const all = await markCutOff(context, seen)
  const members = all.filter(isIn)
  const leader = await whoLeads(context, members)
  const { execution } = fact(context, 'check')
  const heads = members.map(({ host, height }) => ({ host, head: height }))
  return {
    voting: members.map(({ host }) => host.spec.name),
    leader,
    out: all.filter((one) => !isIn(one)),
    forks: await forkFindings(context, all),
    clients:
      execution === undefined
        ? undefined
        : await clientsOfCluster(context, heads, { client: execution, leader, block: firstClusterHeight }),
  }
}

const forkRows = (forks: readonly Finding[], daChecked: boolean): GateEvidence['evidence'] =>
  forks.length === 0
    ? [
        [
          'signed twice',
          `none on the nodes now; ${daChecked ? 'none on DA' : 'DA did not answer'} in the soak`,
        ],
      ]
    : forks.map(({ host, what, cure }) => ['chains', `${host}: ${what}; ${cure}`])

const daRows = (not: NotSubmitted | null, first: number): GateEvidence['evidence'] =>
  not === null
    ? [['DA', `has block ${first}, the first one of the cluster`]]
    : [
        ['DA', not.why],
        ['next', `${not.cure}; then \`evha resume\`; or go back with \`evha rollback\``],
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
