import { type HaltStep, haltMachine, haltVersion } from '../../machine/halt.ts'
import { provable } from '../../machine/proof/prove.ts'
import { halt as atOnce } from '../../machine/proof/restart/halt.ts'
import { restart as searched } from '../../machine/proof/restart/rolling.ts'
import { type RestartStep, restartMachine, restartVersion } from '../../machine/restart.ts'
import type { StepContext } from '../../step-kit/step.ts'
import { askedOf, type RestartedNode, type RestartFacts } from '../../steps/restart/facts.ts'
import { askedNodes } from '../../steps/restart/install-files.ts'
import { haltSteps, restartSteps } from '../../steps/restart/steps.ts'
import type { EvidenceRow } from '../evidence-of.ts'
import { procedure } from '../procedure.ts'
import { clusterProducer, runsOn } from './cluster.ts'

const row = ({ node, led, gapMs, allVotingMs }: RestartedNode): EvidenceRow => [
  node,
  `${led ? 'was the leader; ' : ''}longest time between two blocks ${gapMs} ms${allVotingMs === null ? '' : `, all members voted again after ${allVotingMs} ms`}`,
]

/** In a dry run every node comes back, in runbook order, the leader last. */
function found(step: string, context: StepContext<RestartFacts>): object | undefined {
  const { check, chooseNode, seeBack } = context.facts
  const over = seeBack?.nodes ?? []
  if (step === 'seeBack')
    return { nodes: [...over, { node: chooseNode?.next, led: false, gapMs: 0, allVotingMs: null, ok: true }] }
  if (step !== 'chooseNode') return undefined
  const left = askedNodes(context, check?.leader)
    .map(({ spec }) => spec.name)
    .filter((name) => !over.some(({ node }) => node === name))
  const next = left.find((name) => name !== check?.leader) ?? left[0] ?? null
  return {
    next,
    led: next === check?.leader,
    invocation: '',
    noted: { height: 0, hash: '' },
    ...(askedOf(context).reboot ? { bootId: '' } : {}),
  }
}

/** `evha restart`: restarts every node of a running cluster, one after the other. */
export const restart = procedure<RestartFacts, RestartStep>({
  name: 'restart',
  noun: 'restart',
  version: restartVersion,
  machine: restartMachine,
  releasedGraphs: ['a78c378951589cfb7390ed67fd7fbaae5e13f1883c6ac083575c76581b579e43'],
  worksOn: 'cluster',
  isRehearsed: false,
  abortDoes: 'restarts no further node; the cluster keeps running as it is',
  whenSignedTwice: runsOn,
  gates: ['restart'],
  steps: restartSteps,
  sees: { check: clusterProducer },
  evidence: ({ layNew, startAll, seeBack = startAll }) => [
    ...(layNew?.isNew === true
      ? [
          {
            title: 'the new files',
            rows: Object.entries(layNew.diff).flatMap(([node, lines]) =>
              lines.map((line): EvidenceRow => [node, line]),
            ),
          },
        ]
      : []),
    ...(seeBack === undefined ? [] : [{ title: 'the nodes in their order', rows: seeBack.nodes.map(row) }]),
  ],
  figures: ({ seeBack, putOldBack, clearUp }) => ({
    nodes: [
      ...(seeBack?.nodes ?? []),
      ...(putOldBack === undefined
        ? []
        : [
            {
              node: putOldBack.node,
              led: false,
              gapMs: 0,
              allVotingMs: null,
              ok: false,
              ...(putOldBack.needsRepair && { needsRepair: true }),
            },
          ]),
    ],
    leftBehind: [
      ...(clearUp?.leftBehind ?? []),
      ...(putOldBack?.needsRepair
        ? [
            `${putOldBack.node}: application state that the new version computed; \`evha repair RUNBOOK ${putOldBack.node}\` replaces it`,
          ]
        : []),
    ],
  }),
  rank: 'upkeep',
  dryRun: {
    inspected: new Set<RestartStep>(['check']),
    readOnly: new Set<RestartStep>(['weighRestart', 'chooseNode', 'seeBack']),
    found,
  },
  proof: provable(searched),
})

const started = () =>
  ({ by: 'cluster', node: null, height: null, says: 'the members are started again' }) as const

/** `evha restart --together`: stops all members at one height, changes them, and starts them. */
export const halt = procedure<RestartFacts, HaltStep>({
  name: 'halt',
  noun: 'restart',
  version: haltVersion,
  machine: haltMachine,
  releasedGraphs: [],
  worksOn: 'cluster',
  isRehearsed: false,
  abortDoes: 'starts the members, with their old files unless the chain has continued',
  whenSignedTwice: runsOn,
  gates: ['restart', 'start'],
  steps: haltSteps,
  sees: {
    check: clusterProducer,
    haltAll: ({ height }) => ({
      by: 'nobody',
      node: null,
      height,
      says: `nobody produces: all members are stopped after block ${height}`,
    }),
    startAll: started,
    startOld: started,
  },
  evidence: restart.evidence,
  figures: ({ startAll, startOld, clearUp }) => ({
    nodes: startAll?.nodes ?? [],
    leftBehind: [...(startOld?.leftBehind ?? []), ...(clearUp?.leftBehind ?? [])],
  }),
  rank: 'upkeep',
  dryRun: {
    inspected: new Set<HaltStep>(['check']),
    readOnly: new Set<HaltStep>(['weighRestart', 'weighStart']),
    found: (step, context) => (step === 'swapAll' ? { halts: askedOf(context).halt === true } : undefined),
  },
  proof: provable(atOnce),
})
