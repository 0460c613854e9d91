import { type BootstrapStep, bootstrapMachine, bootstrapVersion } from '../../machine/bootstrap.ts'
import { bootstrap as searched } from '../../machine/proof/bootstrap.ts'
import { provable } from '../../machine/proof/prove.ts'
import type { BootstrapFacts } from '../../steps/bootstrap/facts.ts'
import { bootstrapSteps } from '../../steps/bootstrap/steps.ts'
import type { Evidence, EvidenceRow } from '../evidence-of.ts'
import { procedure } from '../procedure.ts'
import { clusterProducer, runsOn } from './cluster.ts'
import { clientsIn } from './migration-figures.ts'

function evidence({
  initChain,
  layMembers: installMembers,
  smoke,
  seeBlocks,
}: Partial<BootstrapFacts>): Evidence[] {
  const parts: readonly [string, readonly EvidenceRow[]][] = [
    [
      'the new chain',
      initChain === undefined
        ? []
        : [
            ['proposer', initChain.proposerAddress],
            ['genesis, sha256', initChain.genesisSha256],
            ['signer.json, sha256', initChain.signerSha256 || 'none: a KMS holds the key'],
          ],
    ],
    ['the members', installMembers === undefined ? [] : [['Raft timing', installMembers.timing]]],
    [
      'the trial start',
      Object.entries(smoke?.startMs ?? {}).map(([node, ms]) => [node, `bootstrapped after ${ms} ms`]),
    ],
    [
      'the first blocks',
      seeBlocks === undefined
        ? []
        : [
            ['voting', seeBlocks.voting.join(', ')],
            ['leader', seeBlocks.leader || 'not reported by the nodes yet'],
            ['compared on every node', `blocks 1 to ${seeBlocks.head}: the same hashes, each linked`],
          ],
    ],
  ]
  return parts.flatMap(([title, rows]) => (rows.length === 0 ? [] : [{ title, rows }]))
}

/** A dry run makes no key, so the chain has no proposer yet. */
const found = (step: string): object | undefined =>
  step === 'initChain' ? { proposerAddress: '', genesisSha256: '', signerSha256: '' } : undefined

/** `evha bootstrap`: a new chain on hosts that have none. */
export const bootstrap = procedure<BootstrapFacts, BootstrapStep>({
  name: 'bootstrap',
  noun: 'bootstrap',
  version: bootstrapVersion,
  machine: bootstrapMachine,
  releasedGraphs: [],
  worksOn: 'nothing',
  isRehearsed: false,
  abortDoes: 'removes everything that evha has put on the hosts',
  whenSignedTwice: runsOn,
  gates: ['bootstrap'],
  steps: bootstrapSteps,
  sees: { seeBlocks: clusterProducer },
  evidence,
  figures: ({ seeBlocks, tidy }) => ({
    nodesVoting: seeBlocks?.voting.length ?? null,
    hashContinuity: seeBlocks === undefined ? null : true,
    firstClusterHeight: seeBlocks === undefined ? null : 1,
    ...clientsIn(seeBlocks === undefined ? {} : { soak: seeBlocks }),
    leftBehind: tidy?.leftBehind ?? [],
  }),
  dryRun: {
    inspected: new Set<BootstrapStep>(['check']),
    readOnly: new Set<BootstrapStep>(['weighBootstrap', 'seeBlocks']),
    found,
  },
  proof: provable(searched),
})
