import { provable } from '../../machine/proof/prove.ts'
import { upgrade as searched } from '../../machine/proof/upgrade.ts'
import { type UpgradeStep, upgradeMachine, upgradeVersion } from '../../machine/upgrade.ts'
import { check } from '../../steps/upgrade/check.ts'
import { endUpgrade } from '../../steps/upgrade/end.ts'
import { collectEvidence } from '../../steps/upgrade/evidence.ts'
import type { UpgradeFacts } from '../../steps/upgrade/facts.ts'
import { installVersion } from '../../steps/upgrade/install.ts'
import { awaitBlock, switchVersion } from '../../steps/upgrade/switch.ts'
import { tryVersion } from '../../steps/upgrade/trial.ts'
import { procedure } from '../procedure.ts'
import { runsOn } from './cluster.ts'

/** `evha restart` with `--binary`, `--image` or `--client-*` on a single sequencer. */
export const upgrade = procedure<UpgradeFacts, UpgradeStep>({
  name: 'upgrade',
  noun: 'upgrade',
  version: upgradeVersion,
  machine: upgradeMachine,
  releasedGraphs: [],
  worksOn: 'single',
  isRehearsed: false,
  abortDoes: 'removes the new version; a restart that has already begun is completed first',
  whenSignedTwice: runsOn,
  gates: ['restart'],
  steps: {
    check,
    installVersion,
    tryVersion,
    collectEvidence,
    switchVersion,
    awaitBlock,
    endUpgrade,
  },
  sees: {
    check: ({ head: { height } }, node) => ({
      by: 'single',
      node,
      height,
      says: `${node} produces alone, block ${height}`,
    }),
  },
  evidence: ({ collectEvidence: gate }) =>
    gate === undefined ? [] : [{ title: 'the new version', rows: gate.evidence }],
  figures: ({ endUpgrade: end }) => ({
    leftBehind: end?.leftBehind ?? [],
    // The step measures the gap only on blocks that link.
    ...(end?.gapMs === undefined ? {} : { gapMs: end.gapMs, hashContinuity: true }),
  }),
  rank: 'upkeep',
  dryRun: {
    inspected: new Set<UpgradeStep>(['check']),
    readOnly: new Set<UpgradeStep>(['collectEvidence', 'awaitBlock']),
    found: () => undefined,
  },
  proof: provable(searched),
})
