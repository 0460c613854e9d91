import { advice, cited } from '../../base/advice.ts'
import { gates, type StepName } from '../../base/names.ts'
import { everCommitted } from '../../machine/migrate/rules.ts'
import { machineVersion, migrateMachine } from '../../machine/migrate/table.ts'
import { migrate as searched } from '../../machine/proof/migrate.ts'
import { provable } from '../../machine/proof/prove.ts'
import type { Verified } from '../../step-kit/facts.ts'
import type { MigrationFacts } from '../../steps/migrate/facts.ts'
import { steps } from '../../steps/migrate/steps.ts'
import { evidenceOf } from '../evidence-of.ts'
import { type ProducerStatus, procedure } from '../procedure.ts'
import { figuresOf } from './migration-figures.ts'

const single = (source: string, height: number): ProducerStatus => ({
  by: 'single',
  node: source,
  height,
  says: `${source} produces as the single sequencer, block ${height}`,
})
const cluster = ({ leader, voting, head }: Verified): ProducerStatus => ({
  by: 'cluster',
  node: leader,
  height: head,
  says: `the cluster produces, block ${head}: ${voting.length} nodes vote, ${leader} leads`,
})
const nobody = (says: string, height: number | null = null): ProducerStatus => ({
  by: 'nobody',
  node: null,
  height,
  says: `nobody produces: ${says}`,
})

/** `evha migrate`: turns a single sequencer into a cluster, and back. */
export const migration = procedure<MigrationFacts, StepName>({
  name: 'migrate',
  noun: 'migration',
  version: machineVersion,
  machine: migrateMachine,
  releasedGraphs: [
    '238ba05f6c194412ebabe5f6b3458e3fdbfedc1b12ad26ab73d36771955e7992',
    'dc175cd0dbde1d947064d0629a9f5da9535a0460ee5832a21b7a14b4abc66f28',
  ],
  worksOn: 'single',
  hasRollback: true,
  isRehearsed: true,
  abortDoes: 'brings {source} back as the single sequencer, and removes all prepared files',
  whenSignedTwice: (run) =>
    advice`every node is stopped, and none starts by itself; read ${cited('report', { run })}, find out which nodes signed, then ${cited('abort')} before the commit or ${cited('rollback')} after it`,
  gates,
  steps,
  sees: {
    check: ({ head }, source) => single(source, head),
    stopSource: ({ height }, source) => nobody(`${source} was stopped at block ${height}`, height),
    startQuorum: () => ({
      by: 'cluster',
      node: null,
      height: null,
      says: 'the cluster has made its first block',
    }),
    verifyElection: cluster,
    soak: cluster,
    seeBlock: ({ height }, source) => single(source, height),
    stopAll: () => nobody('every node of the cluster was stopped'),
    stopWriters: () => nobody('every node was stopped, because a height was signed twice'),
    seeSingleBlock: ({ height }, source) => single(source, height),
  },
  evidence: evidenceOf,
  needsSource: (context) => !everCommitted(context),
  lost: ({ weighFinish }) => weighFinish?.lost ?? [],
  figures: figuresOf,
  proof: provable(searched),
})
