import type { Advice } from '../../base/advice.ts'
import type { NodeConfig } from './config.ts'
import { losingThreshold, safeThreshold } from './database.ts'

/** Something about a sequencer that a cluster cannot use, or that the operator must know. */
export interface Problem {
  readonly problem: string
  readonly why: string
  readonly cure: Advice
  /** The cure is another release, and the caller knows how to install one. */
  readonly needsUpgrade?: true
}

/** `blocks` is false for a mere note. */
export type ConfigProblem = Problem & { readonly blocks: boolean }

type Rule = readonly [holds: (config: NodeConfig) => boolean, problem: Problem]

const then = 'in evnode.yaml of the sequencer, and restart it once when a short downtime is acceptable'

/** Settings that the node refuses or handles wrongly (node.md: Configuration and flags, Clocks). */
const blockers: readonly Rule[] = [
  [
    ({ raft }) => raft.enable,
    {
      problem: 'raft.enable is already true',
      why: 'this node is a cluster member, not a single sequencer',
      cure: 'name the single sequencer as `source` in the runbook',
    },
  ],
  [
    ({ aggregator }) => !aggregator,
    {
      problem: 'node.aggregator is not true',
      why: 'only a sequencer may run in Raft mode: the node exits with "raft config must be used in sequencer setup only"',
      cure: 'name the node that signs the blocks as `source` in the runbook',
    },
  ],
  [
    ({ catchupTimeoutMs }) => catchupTimeoutMs > 0,
    {
      problem: 'node.catchup_timeout is set',
      why: 'catch-up and Raft exclude each other: the node refuses to start with both',
      cure: `set node.catchup_timeout: 0s ${then}, and take the flag out of its command line`,
    },
  ],
  [
    ({ promotable }) => promotable,
    {
      problem: 'node.promotable is true',
      why: 'promotable mode cannot be combined with Raft',
      cure: `set node.promotable: false ${then}`,
    },
  ],
  [
    ({ basedSequencer }) => basedSequencer,
    {
      problem: 'node.based_sequencer is true',
      why: 'a based sequencer takes its order from DA and needs no cluster',
      cure: 'do not migrate this chain',
    },
  ],
  [
    ({ light }) => light,
    {
      problem: 'node.light is true',
      why: 'a light node does not sign blocks',
      cure: 'name the node that signs the blocks as `source` in the runbook',
    },
  ],
  [
    ({ daAddress }) => daAddress === '',
    {
      problem: 'da.address is absent',
      why: 'the node exits with "DA address is required when aggregator or promotable mode is enabled"',
      cure: `set da.address ${then}`,
    },
  ],
  [
    ({ daNamespace }) => daNamespace === '',
    {
      problem: 'da.namespace is absent',
      why: 'without it every start of every node picks another random namespace, and the chain scatters over DA',
      cure: `set da.namespace to the one the chain writes to ${then}`,
    },
  ],
  [
    ({ signerType }) => signerType !== 'file' && signerType !== 'kms',
    {
      problem: 'signer.signer_type is neither file nor kms',
      why: 'the node knows no other signer',
      cure: `set signer.signer_type: file ${then}`,
    },
  ],
  [
    ({ blockTimeMs }) => !(blockTimeMs > 0),
    {
      problem: 'node.block_time is not a duration',
      why: 'every wait of the migration is counted in block times',
      cure: `write node.block_time as 1s or 100ms ${then}`,
    },
  ],
]

const warnings: readonly Rule[] = [
  [
    ({ daNamespace }) => /^[0-9A-Za-z]{10}$/.test(daNamespace),
    {
      problem: 'da.namespace looks like one picked at random by the node',
      why: 'it is fine if the running node writes there; evha compares the two',
      cure: 'keep this value in evnode.yaml',
    },
  ],
  [
    ({ lazyMode }) => lazyMode,
    {
      problem: 'node.lazy_mode is true',
      why: 'without a transaction the first cluster block comes only after node.lazy_block_interval',
      cure: 'set the downtime budget above that interval, or send a transaction after the start',
    },
  ],
  [
    ({ maxPending }) => maxPending > 0,
    {
      problem: 'node.max_pending_headers_and_data is set',
      why: 'a backlog on DA at that limit pauses block production on the new leader',
      cure: 'wait until DA has taken the backlog before the cutover',
    },
  ],
  [
    ({ pruningMode }) => pruningMode !== 'disabled',
    {
      problem: 'pruning is on',
      why: 'while DA refuses blobs, a follower may prune blocks that are not on DA yet',
      cure: 'make sure that pruning.pruning_keep_recent outlasts any outage of DA',
    },
  ],
]

/** The settings of a single sequencer under which evha must not end it. */
export function databaseProblems(config: NodeConfig): readonly ConfigProblem[] {
  const losing = losingThreshold(config)
  const cure = `set ${safeThreshold.replace('=', ': ')} ${then}; a flag or a variable that overrides it needs that value too`
  return losing === null ? [] : [{ blocks: true, ...losing, cure }]
}

/** The problems of a sequencer's configuration for a cluster, blockers first (node.md: Configuration and flags). */
export function configProblems(config: NodeConfig): readonly ConfigProblem[] {
  const found = (rules: readonly Rule[], blocks: boolean) =>
    rules.filter(([holds]) => holds(config)).map(([, problem]) => ({ blocks, ...problem }))
  return [...found(blockers, true), ...databaseProblems(config), ...found(warnings, false)]
}
