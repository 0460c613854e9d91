import { sizeInWords } from '../../base/byte-words.ts'
import { provable } from '../../machine/proof/prove.ts'
import { repair as searched } from '../../machine/proof/repair.ts'
import { type RepairStep, repairMachine, repairVersion } from '../../machine/repair.ts'
import type { RepairFacts } from '../../steps/repair/facts.ts'
import { repairSteps } from '../../steps/repair/steps.ts'
import type { EvidenceRow } from '../evidence-of.ts'
import { procedure } from '../procedure.ts'
import { clusterProducer, runsOn } from './cluster.ts'

const rows = ({
  weighRepair: collectRepairEvidence,
  copyStore,
  seeBack,
}: Partial<RepairFacts>): EvidenceRow[] => [
  ...(collectRepairEvidence === undefined
    ? []
    : ([['what was wrong', collectRepairEvidence.says]] satisfies EvidenceRow[])),
  ...(copyStore === undefined
    ? []
    : ([
        ['store copied from', `${copyStore.from}, ${sizeInWords(copyStore.bytes)}`],
      ] satisfies EvidenceRow[])),
  ...(seeBack?.isBack === true
    ? ([['voting at the end', `${seeBack.voting.join(', ')}; block ${seeBack.head}`]] satisfies EvidenceRow[])
    : []),
]

/** In a dry run the node comes back with the first fix. */
const found = (step: string): object | undefined => (step === 'seeBack' ? { isBack: true } : undefined)

/** `evha repair`: brings one member back and does not touch the others. */
export const repair = procedure<RepairFacts, RepairStep>({
  name: 'repair',
  noun: 'repair',
  version: repairVersion,
  machine: repairMachine,
  releasedGraphs: ['34895f0cbf9c3074077fcc2ac50ee4f88757cb2a2d9523e05b2a3fea4966631e'],
  worksOn: 'cluster',
  isRehearsed: false,
  abortDoes: 'does nothing more to the node; it stays out of the cluster, and the others keep running',
  whenSignedTwice: runsOn,
  gates: ['repair'],
  steps: repairSteps,
  sees: { check: clusterProducer },
  evidence: (facts) => {
    const seen = rows(facts)
    return seen.length === 0 ? [] : [{ title: 'the repair', rows: seen }]
  },
  figures: ({ weighRepair: collectRepairEvidence, holdMember, copyStore, seeBack, letGo }) => ({
    nodesVoting: seeBack?.isBack === true ? seeBack.voting.length : null,
    bytesSeeded: copyStore?.bytes ?? 0,
    ...(collectRepairEvidence === undefined
      ? {}
      : {
          repair: {
            found: collectRepairEvidence.says,
            done: holdMember === undefined ? null : collectRepairEvidence.cure,
          },
        }),
    leftBehind: letGo?.leftBehind ?? [],
  }),
  rank: 'upkeep',
  dryRun: {
    inspected: new Set<RepairStep>(['check', 'weighRepair']),
    readOnly: new Set<RepairStep>(['seeBack']),
    found,
  },
  proof: provable(searched),
})
