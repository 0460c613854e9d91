import { sizeInWords } from '../../base/byte-words.ts'
import { provable } from '../../machine/proof/prove.ts'
import { replace as searched } from '../../machine/proof/replace.ts'
import { type ReplaceStep, replaceMachine, replaceVersion } from '../../machine/replace.ts'
import type { StepContext } from '../../step-kit/step.ts'
import type { ReplaceFacts } from '../../steps/replace/facts.ts'
import { replaceSteps } from '../../steps/replace/steps.ts'
import type { EvidenceRow } from '../evidence-of.ts'
import { procedure } from '../procedure.ts'
import { clusterProducer, runsOn } from './cluster.ts'

const listed = (names: readonly string[]) => (names.length === 0 ? 'none' : names.join(', '))

function rows({ check, copyStore, stopMembers, joinRest }: Partial<ReplaceFacts>): EvidenceRow[] {
  if (check === undefined) return []
  const { stays, comes, leaves } = check
  return [
    ['stayed', listed(stays)],
    ['came', listed(comes)],
    ['left', listed(leaves)],
    ...(copyStore === undefined
      ? []
      : ([['copied before the switch', `${sizeInWords(copyStore.bytes)}`]] satisfies EvidenceRow[])),
    ...(stopMembers === undefined
      ? []
      : ([['last block of the old members', String(stopMembers.height)]] satisfies EvidenceRow[])),
    ...(joinRest === undefined
      ? []
      : ([
          ['voting at the end', `${joinRest.voting.join(', ')}; block ${joinRest.head}`],
        ] satisfies EvidenceRow[])),
  ]
}

/** In a dry run the switch succeeds at the first attempt. */
function found(step: string, { facts, source }: StepContext<ReplaceFacts>): object | undefined {
  return step === 'goOver' ? { over: [source.spec.name, ...(facts.startWaiting?.waits ?? [])] } : undefined
}

/** `evha replace`: gives the cluster the members that the runbook names. */
export const replace = procedure<ReplaceFacts, ReplaceStep>({
  name: 'replace',
  noun: 'replacement',
  version: replaceVersion,
  machine: replaceMachine,
  releasedGraphs: ['7fc331ad28b60b1d4831da165ce30a35b36b8ada3d013c8f9738ddacd56e54dd'],
  worksOn: 'cluster',
  isRehearsed: false,
  abortDoes: 'removes what was prepared; the members keep running as they were',
  whenSignedTwice: runsOn,
  gates: ['replace'],
  steps: replaceSteps,
  sees: { check: clusterProducer, joinRest: clusterProducer },
  evidence: (facts) => {
    const seen = rows(facts)
    return seen.length === 0 ? [] : [{ title: 'the members', rows: seen }]
  },
  figures: ({ copyStore, stopMembers, joinRest, tidy }) => ({
    nodesVoting: joinRest?.voting.length ?? null,
    hashContinuity: joinRest === undefined ? null : true,
    gapMs: joinRest?.gapMs ?? null,
    lastOldHeight: stopMembers?.height ?? null,
    firstClusterHeight: joinRest === undefined || stopMembers === undefined ? null : stopMembers.height + 1,
    bytesSeeded: copyStore?.bytes ?? 0,
    leftBehind: tidy?.leftBehind ?? [],
  }),
  dryRun: {
    inspected: new Set<ReplaceStep>(['check']),
    readOnly: new Set<ReplaceStep>(['weighReplace']),
    found,
  },
  proof: provable(searched),
})
