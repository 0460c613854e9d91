import { resolve } from 'node:path'
import type { StepName } from '../../base/names.ts'
import { evhaRelease } from '../../base/release.ts'
import { headOf } from '../../chain/head.ts'
import type { PassphraseOf } from '../../remote/ssh/target.ts'
import type { CheckReport } from '../../run/api.ts'
import { graphHash } from '../../run/graph-hash.ts'
import type { Described } from '../../run/json/fields.ts'
import type { planSchema } from '../../run/json/plan.ts'
import { refuseOtherKind } from '../../run/other-kind.ts'
import { migration } from '../../run/procedures/migrate.ts'
import { type LoadedRunbook, loadRunbook } from '../../runbook/load.ts'
import type { Head } from '../../step-kit/facts.ts'
import type { StepContext } from '../../step-kit/step.ts'
import type { MigrationFacts } from '../../steps/migrate/facts.ts'
import { afterCheck } from '../check/check.ts'
import { type Assumed, assumed } from './assumed.ts'
import { notPlanned, walkDry } from './dry-run.ts'

/** The facts for which a plan was made; any change makes the plan void. */
export type World = Plan['world']

/** The whole migration in a dry run; the output of `plan --json`. */
export type Plan = Described<typeof planSchema>

/** The result of planning: a plan, unless the preflight blocks. */
export interface Planned {
  readonly check: CheckReport
  readonly plan: Plan | null
}

/**
 * Inspects every host as `check` does, then walks through the machine with every step in a dry run: hosts really answer,
 * but nothing changes on them. Throws EvhaError as `check` does.
 */
export async function planRunbook(runbookPath: string, ask?: PassphraseOf): Promise<Planned> {
  const runbook = loadRunbook(runbookPath)
  refuseOtherKind(migration, runbook)
  return afterCheck(runbook, ask, async ({ report, seen }) => {
    if (!report.ok || seen === null) return { check: report, plan: null }
    return { check: report, plan: await planFor(runbook, seen.context, seen.facts) }
  })
}

async function planFor(
  runbook: LoadedRunbook,
  live: StepContext,
  check: MigrationFacts['check'],
): Promise<Plan> {
  const head = await headOf(live, live.source)
  if (head === null) throw notPlanned(`${live.source.spec.name}: its RPC does not report its head`)
  const found: Assumed = { ...assumed(live), check }
  const walked = await walkDry(migration, live, {
    found: (step) => found[step as StepName],
    inspected: new Set(),
    readOnly,
  })
  const facts = walked.facts as Partial<MigrationFacts>
  return {
    chain: runbook.chain,
    source: runbook.source.name,
    nodes: runbook.nodes.map((node) => node.name),
    runbook: { path: resolve(runbook.path), digest: runbook.digest },
    evha: { version: evhaRelease, graph: graphHash(migration) },
    world: worldOf(check, head),
    states: walked.states,
    diff: facts.preparePeers?.diff ?? {},
    timing: facts.preparePeers?.timing ?? '',
    unknown: unknownIn(facts, check, head),
  }
}

/** The facts of a preflight to which a plan is bound. */
export function worldOf(check: MigrationFacts['check'], head: Head): World {
  const { binarySha256, genesisSha256, sourceConfigSha256, sourceUnitSha256, proposerAddress } = check
  return { binarySha256, genesisSha256, sourceConfigSha256, sourceUnitSha256, proposerAddress, head }
}

/** Steps that change nothing and would only wait for something that a dry run does not start. */
const readOnly: ReadonlySet<string> = new Set<StepName>([
  'check',
  'weighCutover',
  'weighCommit',
  'verifyElection',
  'soak',
  'weighFinish',
])

function unknownIn(facts: Partial<MigrationFacts>, check: MigrationFacts['check'], head: Head): string[] {
  const keyless = Object.values(facts.preparePeers?.diff ?? {}).flatMap((lines) =>
    lines.flatMap((line) => [...line.matchAll(/<peer id of ([^>]+)>/g)].map(([, name]) => name ?? '')),
  )
  const names = [...new Set(keyless)].sort()
  return [
    ...(names.length === 0
      ? []
      : [`the peer ids of ${names.join(', ')}: the step preparePeers makes their node keys`]),
    ...(check.rttMaxMs === null
      ? ['the round trip between the hosts: Raft gets the timing of a near network']
      : []),
    `the last block of the single sequencer: this was planned at block ${head.height}`,
    'the size of the last copy and the downtime: measured during the copy, shown at the cutover gate',
    'the files that change or disappear during the copy: later passes copy or remove only those',
    'whether every peer will have the same content: the plan assumes it; evha does not start a peer that differs',
    'the id of the run (paths have RUN instead), and the stamps and names that contain it',
  ]
}
