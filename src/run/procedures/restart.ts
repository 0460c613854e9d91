import { provable } from '../../machine/proof/prove.ts'
import { restart as searched } from '../../machine/proof/restart.ts'
import { type RestartStep, restartMachine, restartVersion } from '../../machine/restart.ts'
import type { StepContext } from '../../step/step.ts'
import type { RestartedNode, RestartFacts } from '../../steps/restart/facts.ts'
import { askedNodes, askedOf } from '../../steps/restart/install-files.ts'
import { restartSteps } from '../../steps/restart/steps.ts'
import type { EvidenceRow } from '../evidence-of.ts'
import { procedure } from '../procedure.ts'
import { clusterProducer, runsOn } from './cluster.ts'

const row = ({ node, led, gapMs, allVotingMs }: RestartedNode): EvidenceRow => [
  node,
  `${led ? 'led until then; ' : ''}longest time between two blocks ${gapMs} ms${allVotingMs === null ? '' : `, all voted again after ${allVotingMs} ms`}`,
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
  evidence: ({ layNew, seeBack }) => [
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
        : [{ node: putOldBack.node, led: false, gapMs: 0, allVotingMs: null, ok: false }]),
    ],
    leftBehind: clearUp?.leftBehind ?? [],
  }),
  rank: 'upkeep',
  dryRun: {
    inspected: new Set<RestartStep>(['check']),
    readOnly: new Set<RestartStep>(['weighRestart', 'chooseNode', 'seeBack']),
    found,
  },
  proof: provable(searched),
})
