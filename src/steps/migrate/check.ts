import { noBlockFindings } from '../../check/preflight/no-block.ts'
import { otherChainFindings, refuseOtherRun } from '../../check/preflight/other-run.ts'
import { type Serving, whoServes } from '../../check/preflight/starters/who-serves.ts'
import { readSurvey, surveyHost } from '../../check/preflight/survey.ts'
import { listPermits } from '../../host/fence/permits.ts'
import { configOn } from '../../host/systemd/started-node.ts'
import { chooseCure, type Finding, refuseBlocked } from '../../step-kit/finding.ts'
import { orNull, runOk } from '../../step-kit/run-command.ts'
import { done, readsOnly } from '../../step-kit/step.ts'
import { compareWithRunbook } from './check/compare-with-runbook.ts'
import type { MigrationContext, MigrationFacts, MigrationStep } from './facts.ts'

/** Inspects the hosts, and refuses the migration if a finding blocks it. */
export const check: MigrationStep<'check'> = {
  name: 'check',
  plan: ({ nodes }) => [`inspect ${nodes.length} hosts over SSH; nothing is changed`],
  ...readsOnly,
  verify: async (context) => {
    refuseBlocked(await otherChainFindings(context))
    const decision = await refuseOtherRun(context)
    const { findings, facts } = await checkOwnChain(context)
    refuseBlocked(findings)
    if (facts === null) throw new Error('check saw no chain and found nothing wrong')
    return done({ ...facts, decision })
  },
}

/** The findings, and the facts with which the migration continues when nothing blocks. */
export interface CheckedHosts {
  readonly findings: readonly Finding[]
  /** null when the live sequencer could not be read well enough; a finding says why. */
  readonly facts: MigrationFacts['check'] | null
  /** The chain is a cluster already, so there is nothing to migrate. */
  readonly isCluster: boolean
}

/**
 * The same inspection for `evha check`, of all hosts at once. A failed probe is a finding too, so that one sick host does not hide the
 * findings of the others. `context` has only the hosts that evha can log in to, with or without the source.
 */
export async function checkHosts(context: MigrationContext): Promise<CheckedHosts> {
  const findings = await otherChainFindings(context)
  return findings.length === 0 ? checkOwnChain(context) : { findings, facts: null, isCluster: false }
}

async function checkOwnChain(context: MigrationContext): Promise<CheckedHosts> {
  const serving = await whoServes(context)
  if (serving.isAll)
    return {
      ...serving,
      findings: [...(await stalledInOtherRun(context, serving)), ...serving.findings],
      facts: null,
    }
  const { findings, facts, besideUnits } = await compareWithRunbook(context, serving)
  const idle = new Set([...serving.idle].filter((name) => !besideUnits.has(name)))
  return {
    findings: [...serving.findings, ...findings.map((one) => chooseCure(one, idle))],
    facts,
    isCluster: false,
  }
}

/**
 * An abort or a rollback stays open while the sequencer does not come up, so this says why it makes no block. Without its
 * permit the sequencer is down on purpose.
 */
async function stalledInOtherRun(context: MigrationContext, { findings }: Serving): Promise<Finding[]> {
  const { source } = context
  if (!findings.some(({ id }) => id === 'other-run')) return []
  const found = await orNull(context, async () => {
    if (!(await runOk(context, source, listPermits(source.spec))).includes('single')) return []
    const { clockMs } = readSurvey(await runOk(context, source, surveyHost(source.spec)))
    return noBlockFindings(context, source, await configOn(context, source), clockMs)
  })
  return found ?? []
}
