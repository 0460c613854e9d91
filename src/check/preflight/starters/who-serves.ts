import { advice, evha } from '../../../base/advice.ts'
import { rethrowIfStopped, rethrowUnless, withoutHost } from '../../../base/errors.ts'
import { heightOf } from '../../../chain/head.ts'
import { effectiveConfig } from '../../../evnode/config/effective.ts'
import { permitDirs } from '../../../host/fence/permits.ts'
import { fileExists } from '../../../host/files/swap.ts'
import { raftMembers } from '../../../host/members.ts'
import { configOn, readNodeFiles } from '../../../host/systemd/started-node.ts'
import { isUnitUp } from '../../../host/systemd/unit-state.ts'
import { blocks, type Finding } from '../../../step-kit/finding.ts'
import { orNull } from '../../../step-kit/run-command.ts'
import type { Host, StepContext } from '../../../step-kit/step.ts'
import { inspectStanding } from '../../inspect/standing.ts'
import { type Producing, producingIn } from '../../producing.ts'
import { refuseOtherRun } from '../other-run.ts'

/**
 * The role of a node by its unit and its configuration: it `signs` alone, `votes` in a cluster, `follows`, or `rests`.
 * `unclear`: it runs, but its configuration cannot be read.
 */
export type NodeRole = 'signs' | 'votes' | 'follows' | 'rests' | 'unclear'

/** The roles of the hosts that the runbook calls the single sequencer and its future peers. */
export interface Serving {
  /** Peers whose node neither signs nor votes; a cure may stop, move and remove things there. */
  readonly idle: ReadonlySet<string>
  /** Peers whose only finding is the one here. */
  readonly apart: ReadonlySet<string>
  readonly findings: readonly Finding[]
  /** These findings are complete: the runbook does not fit the chain, so a comparison with it would say nothing. */
  readonly isAll: boolean
  /** A cluster makes the chain, so there is nothing to migrate. */
  readonly isCluster: boolean
}

/** Finds out which hosts sign and vote, before anything is compared with the runbook. */
export async function whoServes(context: StepContext): Promise<Serving> {
  const { nodes, source, runbook } = context
  const parts = await Promise.all(nodes.map(async (host) => ({ host, part: await partOf(context, host) })))
  const named = (part: NodeRole) => parts.filter((one) => one.part === part).map(({ host }) => host)
  const resting = [...named('follows'), ...named('rests')]
  const idle = new Set(resting.filter((host) => host !== source).map(({ spec }) => spec.name))
  const nothing = { idle, apart: new Set<string>(), findings: [], isAll: false, isCluster: false }
  const other = nodes.includes(source) ? await otherRun(context) : null
  const voting = named('votes')
  const former = other === null && named('signs').includes(source) ? await formerMembers(context, voting) : []
  if (former.length > 0)
    return { ...nothing, findings: former.map((host) => notFenced(host, source)), isAll: true }
  const producing = voting.length === 0 ? null : producingIn(await inspectStanding(context))
  if (producing !== null && (producing.by === 'cluster' || (producing.by !== 'single' && other === null)))
    return { ...nothing, findings: [clusterFound(source, producing)], isAll: true, isCluster: true }
  if (other !== null) return { ...nothing, findings: [other], isAll: true }
  const signing = named('signs')
  const [only, ...more] = signing
  if (resting.includes(source) && only !== undefined && more.length === 0)
    return { ...nothing, findings: [await wrongSource(context, only, runbook.path)], isAll: true }
  const besides = [...signing, ...voting, ...named('unclear')].filter((host) => host !== source)
  return {
    ...nothing,
    apart: new Set(besides.map(({ spec }) => spec.name)),
    findings: besides.map((host) => {
      if (signing.includes(host)) return signsToo(host, source)
      return voting.includes(host) ? votesElsewhere(host, source) : howItRuns(host)
    }),
  }
}

/** Members of the cluster that a recovery has ended. Only evha gives a node the permit of the single sequencer. */
async function formerMembers(context: StepContext, voting: readonly Host[]): Promise<Host[]> {
  const { source } = context
  if (
    voting.length === 0 ||
    !(await fileExists(context, source, `${permitDirs(source.spec).durable}/single`))
  )
    return []
  const [id = ''] = raftMembers({ nodes: [source.spec] })
  const configs = await Promise.all(voting.map((host) => orNull(context, () => configOn(context, host))))
  return voting.filter((_, k) => configs[k]?.raft.peers.includes(id) === true)
}

const notFenced = ({ spec }: Host, source: Host): Finding =>
  blocks('member-not-fenced', spec.name, {
    what: `it runs as a member of the old cluster, and ${source.spec.name} makes the blocks alone since the recovery`,
    why: 'a majority of the old members would sign blocks beside the sequencer',
    cure: advice`${evha('recover')}; it fences the hosts that are back, and the sequencer keeps running`,
    evidence: `${spec.unit} runs with Raft on, and lists ${source.spec.name} as a member`,
  })

async function partOf(context: StepContext, host: Host): Promise<NodeRole> {
  try {
    if (!(await isUnitUp(context, host))) return 'rests'
    const { raft, aggregator } = effectiveConfig(await readNodeFiles(context, host))
    if (raft.enable) return 'votes'
    return aggregator ? 'signs' : 'follows'
  } catch (thrown) {
    rethrowIfStopped(thrown)
    return 'unclear'
  }
}

/** A run that works on the source or has taken its chain to a cluster; null if absent. */
async function otherRun(context: StepContext): Promise<Finding | null> {
  try {
    await refuseOtherRun(context)
    return null
  } catch (thrown) {
    rethrowUnless(thrown, 'locked', 'blocked')
    const { name } = context.source.spec
    return blocks('other-run', name, {
      what: withoutHost(name, thrown.message),
      why: 'the files on the hosts belong to that run, and the chain may need them',
      cure: thrown.advice,
      evidence: `evha's claim and decision files on ${name}`,
    })
  }
}

const clusterFound = ({ spec }: Host, { says }: Producing): Finding =>
  blocks('cluster-already', spec.name, {
    what: 'the chain is a cluster already; there is nothing to migrate',
    why: 'evha migrates a single sequencer to a cluster; this migration is done',
    cure: 'nothing: leave the nodes as they are',
    evidence: says,
  })

async function wrongSource(context: StepContext, real: Host, runbook: string): Promise<Finding> {
  const { name, unit } = real.spec
  const height = await heightOf(context, real)
  return blocks('wrong-source', context.source.spec.name, {
    what: `it is not the sequencer of this chain: ${name} is`,
    why: 'evha compares all other hosts with the source, so the other findings would be wrong',
    cure: `write \`source: ${name}\` into ${runbook}`,
    evidence: `${unit} of ${name} runs as a sequencer${height === null ? '' : `, at block ${height}`}; that of ${context.source.spec.name} does not`,
  })
}

const signsToo = ({ spec }: Host, source: Host): Finding =>
  blocks('second-sequencer', spec.name, {
    what: `it runs as a sequencer too, beside ${source.spec.name}`,
    why: 'two sequencers sign the same heights, and other nodes follow only one of them',
    cure: `compare the hash of one height on both with a full node or DA; name the node that agrees as source in the runbook; only that node may run`,
    evidence: `${spec.unit} runs, and its configuration makes it a sequencer`,
  })

const votesElsewhere = ({ spec }: Host, source: Host): Finding =>
  blocks('member-of-other-cluster', spec.name, {
    what: `it runs as a member of a cluster, but ${source.spec.name} makes the blocks of this chain alone`,
    why: 'evha cannot see which cluster that is; without this node it may lose its majority',
    cure: 'look up its cluster under raft.peers in its evnode.yaml; name another host in the runbook',
    evidence: `${spec.unit} runs, and its configuration has Raft on`,
  })

const howItRuns = ({ spec }: Host): Finding =>
  blocks('role-unknown', spec.name, {
    what: `${spec.unit} runs, but evha cannot read whether it signs or votes`,
    why: 'evha does not touch a node that may be part of a chain',
    cure: 'correct its unit and home in the runbook: node.unit, node.home',
    evidence: 'evha asked for its unit and its configuration',
  })
