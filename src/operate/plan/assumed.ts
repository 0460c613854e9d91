import type { StepName } from '../../base/names.ts'
import type { StepContext } from '../../step-kit/step.ts'
import type { MigrationFacts } from '../../steps/migrate/facts.ts'

/**
 * The assumed results of each step on the straight path in a dry run: everything goes well on every host. They override
 * what a step measured in a dry run; for missing ones the step's own results count.
 */
export type Assumed = { readonly [K in StepName]?: Partial<MigrationFacts[K]> }

const noPass = { lastPassBytes: 0, lastPassMs: 0, manifestMs: 0, at: '' }

/** For the attempt in `context`; no step in a dry run inspects heights or times. */
export function assumed({ peers, nodes, source, quorum }: StepContext): Assumed {
  const peerNames = peers.map(({ spec }) => spec.name)
  const warm = peerNames.slice(0, quorum - 1)
  const started = { invocation: '', startedAtMs: 0, raftStartedAtMs: 0 }
  const startMs = Object.fromEntries(nodes.map(({ spec }) => [spec.name, 0]))
  const cluster = {
    leader: warm[0] ?? '',
    voting: nodes.map(({ spec }) => spec.name),
    notVoting: {},
    hashContinuity: true,
    firstClusterHeight: 0,
    lastBlockTimeMs: 0,
    firstBlockTimeMs: 0,
    head: 0,
  }
  return {
    preparePeers: { configSha256: {}, unitSha256: {} },
    copySigner: { sha256: '', copiedTo: peerNames },
    seedData: { bytes: 0, passes: 0, ...noPass },
    smoke: { stamp: '', startMs },
    weighCutover: { predictedMs: 0, predictedP95Ms: 0, parts: [], pass: noPass },
    arm: { epoch: 1, bootIds: {}, daHeight: null },
    fence: { noted: { height: 0, hash: '' }, invocation: '' },
    stopSource: { height: 0, stopAtMs: 0, exitAtMs: 0 },
    finalSync: { bytes: 0, files: 0 },
    proveEqual: { equal: peerNames, different: {}, manifestSha256: '', refusal: '' },
    warmPeers: { warm, started: Object.fromEntries(warm.map((name) => [name, started])) },
    weighCommit: { roundAtMs: 0 },
    decide: { decision: 'committed' },
    startQuorum: { quorum: peerNames.slice(0, quorum), last: peerNames[quorum - 1] ?? '', startedAtMs: 0 },
    startRest: { started: [...peerNames, source.spec.name] },
    verifyElection: cluster,
    soak: { ...cluster, daChecked: true },
    finish: { leftBehind: [] },
  }
}
