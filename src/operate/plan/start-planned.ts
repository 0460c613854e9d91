import { advice, cited, evha } from '../../base/advice.ts'
import { blocked, type EvhaError, usage } from '../../base/errors.ts'
import { hashAt, heightOf } from '../../chain/head.ts'
import type { CheckReport, DriveOptions, RunEnd } from '../../run/api.ts'
import { startRun } from '../../run/drive/drive.ts'
import { goesOnFrom } from '../../run/graph-hash.ts'
import { migration } from '../../run/procedures/migrate.ts'
import { acceptsRelease } from '../../run/version.ts'
import { loadRunbook } from '../../runbook/load.ts'
import type { StepContext } from '../../step-kit/step.ts'
import { afterCheck } from '../check/check.ts'
import { worldOf } from './plan.ts'
import { readPlan, type SavedPlan } from './plan-file.ts'

/** Begins the migration of a saved plan if none of its facts has changed. */
export async function startPlanned(planPath: string, options: DriveOptions): Promise<RunEnd> {
  const plan = readPlan(planPath)
  await refuseMoved(plan, options)
  return startRun(migration, plan.runbook.path, options)
}

/** Throws EvhaError 'usage' with everything that has changed since the plan. */
async function refuseMoved(plan: SavedPlan, options: DriveOptions): Promise<void> {
  const runbook = loadRunbook(plan.runbook.path)
  const here = [
    ...(runbook.digest === plan.runbook.digest ? [] : [`the runbook ${plan.runbook.path} was changed`]),
    ...(acceptsRelease(plan.evha.version) && goesOnFrom(migration, plan.evha.graph)
      ? []
      : [`it was made by evha ${plan.evha.version}, but this is another version`]),
  ]
  if (here.length > 0) throw voided(here, plan)
  const moved = await afterCheck(runbook, options.passphraseOf, async ({ report, seen }) => {
    // An obstacle may be gone when the run inspects the hosts, so no run begins without the comparison.
    if (seen === null) throw uncompared(report)
    return [...worldMoved(plan, seen), ...(await chainMoved(plan, seen.context))]
  })
  if (moved.length > 0) throw voided(moved, plan)
}

const words = {
  binarySha256: 'the binary of the node has changed',
  genesisSha256: 'genesis.json has changed',
  sourceConfigSha256: "the single sequencer's evnode.yaml was changed",
  sourceUnitSha256: "the single sequencer's unit was changed",
  proposerAddress: 'the chain has another proposer',
} as const

function worldMoved(
  { world }: SavedPlan,
  { facts }: { readonly facts: Parameters<typeof worldOf>[0] },
): string[] {
  const now = worldOf(facts, world.head)
  return Object.entries(words).flatMap(([name, sentence]) =>
    now[name as keyof typeof words] === world[name as keyof typeof words] ? [] : [sentence],
  )
}

/** The live chain must still have the planned head. */
async function chainMoved({ world }: SavedPlan, context: StepContext): Promise<string[]> {
  const { height, hash } = world.head
  const now = await heightOf(context, context.source)
  if (now === null)
    throw blocked(
      `${context.source.spec.name} does not report its head, so evha cannot compare the chain with the plan`,
      again,
    )
  if (now < height) return [`the chain ends at block ${now}, below the planned ${height}`]
  const found = await hashAt(context, context.source, height)
  return found === hash ? [] : [`block ${height} of the chain is not the block for which the plan was made`]
}

const again = advice`${cited('check')} says why; then type the command again`

function uncompared({ findings, isCluster, chain }: CheckReport): EvhaError {
  const [first] = findings.filter(({ level }) => level === 'blocks')
  if (isCluster)
    return blocked(`${chain} is a cluster already`, advice`there is nothing to migrate: ${evha('check')}`)
  const why = first === undefined ? '' : `: ${first.host}: ${first.what}`
  return blocked(`evha cannot compare the hosts with the plan${why}`, first?.cure ?? again)
}

function voided(moved: readonly string[], plan: SavedPlan): EvhaError {
  return usage(
    `the plan is out of date: ${moved.join('; ')}`,
    advice`read a new one: ${evha('plan', { runbook: plan.runbook.path, out: 'FILE' })}`,
  )
}
