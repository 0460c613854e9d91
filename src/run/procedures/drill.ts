import type { JournalRecord } from '../../journal/record.ts'
import { type DrillStep, drillMachine, drillVersion } from '../../machine/drill.ts'
import { drill as searched } from '../../machine/proof/drill.ts'
import { provable } from '../../machine/proof/prove.ts'
import type { StepContext } from '../../step-kit/step.ts'
import type { AskedDrill, DrillFacts, DrillRound } from '../../steps/drill/facts.ts'
import { drillSteps } from '../../steps/drill/steps.ts'
import type { EvidenceRow } from '../evidence-of.ts'
import { procedure } from '../procedure.ts'
import { clusterProducer, runsOn } from './cluster.ts'

/** The rounds, with the one after which the cluster did not recover; that one has no figures. */
function roundsIn(
  { strikeNode, seeWhole: verifyHealthy }: Partial<DrillFacts>,
  records: readonly JournalRecord[],
): readonly DrillRound[] {
  const rounds = verifyHealthy?.rounds ?? []
  const last = records.findLast((record) => record.type === 'outcome')
  if (strikeNode === undefined || last?.type !== 'outcome' || last.step !== 'seeWhole' || last.ok)
    return rounds
  const { node, led, by } = strikeNode
  return [...rounds, { node, by, led, gapMs: null, allVotingMs: null, ok: false }]
}

const row = ({ node, led, by, gapMs, allVotingMs }: DrillRound, i: number): EvidenceRow => [
  `${i + 1}. ${node}${led ? ', the leader' : ''}`,
  `${by}: at most ${gapMs} ms between two blocks, all members voted again after ${allVotingMs} ms`,
]

/** A dry run shows one round, because all rounds are alike. */
function found(step: string, { facts, asked }: StepContext<DrillFacts>): object | undefined {
  if (step === 'seeWhole') return { rounds: [] }
  if (step !== 'chooseNode') return undefined
  const next = (asked as AskedDrill).node ?? facts.check?.leader
  return {
    next: facts.seeWhole === undefined ? next : null,
    led: next === facts.check?.leader,
    invocation: '',
  }
}

/** `evha drill`: lets nodes of a running cluster fail and measures the effect. */
export const drill = procedure<DrillFacts, DrillStep>({
  name: 'drill',
  noun: 'drill',
  version: drillVersion,
  machine: drillMachine,
  releasedGraphs: ['ce8aa39ff51b3663bf072a1987f123d63464c172bcd9962bbfba026f60dd4723'],
  worksOn: 'cluster',
  isRehearsed: false,
  abortDoes: 'ends the drill without another failure; the cluster keeps running',
  whenSignedTwice: runsOn,
  gates: ['drill'],
  steps: drillSteps,
  sees: { check: clusterProducer },
  evidence: ({ seeWhole: verifyHealthy }) =>
    verifyHealthy === undefined ? [] : [{ title: 'the rounds', rows: verifyHealthy.rounds.map(row) }],
  figures: (facts, records) => ({ rounds: roundsIn(facts, records) }),
  rank: 'upkeep',
  dryRun: {
    inspected: new Set<DrillStep>(['check']),
    readOnly: new Set<DrillStep>(['weighDrill', 'chooseNode', 'seeWhole', 'rest']),
    found,
  },
  proof: provable(searched),
})
