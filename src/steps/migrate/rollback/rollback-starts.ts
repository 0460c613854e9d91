import { Secret } from '../../../base/secret.ts'
import { readFutureNode } from '../../../check/preflight/starts/needs.ts'
import { proveStarts } from '../../../check/preflight/starts/prove.ts'
import { isIn, probeMembers } from '../../../cluster/members.ts'
import { addressFor, daAddressKey, isPolled } from '../../../evnode/config/da-polling.ts'
import { optionsKey, syncedWritesRow } from '../../../evnode/config/database.ts'
import { forSingleSequencer, unitOverrides } from '../../../evnode/config/effective.ts'
import { settings } from '../../../evnode/config/settings.ts'
import { configValues, mergeConfig, withValuesOf } from '../../../evnode/config/text.ts'
import { digests, readDigests, readSecretFile } from '../../../host/files/files.ts'
import { installInOrder } from '../../../host/files/install-file.ts'
import { serviceUser } from '../../../host/service-user.ts'
import { configPath, keptFiles } from '../../../host/systemd/unit-files.ts'
import type { NodeSpec } from '../../../runbook/node-spec.ts'
import type { GateEvidence } from '../../../step-kit/facts.ts'
import { orNull, runOk } from '../../../step-kit/run-command.ts'
import type { MigrationContext, MigrationFacts, SingleFiles } from '../facts.ts'
import { membersOf } from '../members.ts'
import { preparedDigests } from '../prepare-again.ts'

/** The old evnode.yaml with the settings that the operator has changed on the member since, and what evha adds. */
export const carriedConfig = ({ paths }: NodeSpec) => `${paths.evha}/old/with-edits.yaml`

/** The other settings make the node a member, or name its places. */
function mayCarry(key: string): boolean {
  const { is, members } = settings.get(key) ?? {}
  return is !== 'evha' && (members !== undefined || /^(pruning|log|instrumentation|node|da)\./.test(key))
}

type Proved = Pick<MigrationFacts['weighRollback'], 'starts' | 'single'>
type Changes = Pick<SingleFiles, 'carried' | 'syncsWrites'>
const unchanged: Changes = { carried: [] }

/** Shows that the single sequencer can start, and whether the cluster could start again. */
export async function proveRollback(context: MigrationContext): Promise<Proved> {
  const { source, quorum } = context
  const seen = await probeMembers(context, membersOf(context))
  const reached = seen.flatMap(({ host, unit }) => (unit === null ? [] : host))
  // The gate itself says that the source is silent.
  if (!reached.includes(source)) return {}
  const prove = async (changes: Changes, earlier = context.facts.weighRollback?.starts): Promise<Proved> => {
    const { next, ...edits } = await singleFiles(context, changes.carried)
    const proved = await proveStarts(context, {
      gate: 'rollback',
      earlier,
      fallback: { mode: 'raft', on: reached, needed: quorum },
      goal: { mode: 'single', on: [source] },
      leaves: seen.filter(isIn).length >= quorum ? 'running cluster' : 'stopped chain',
      prepare: () => Promise.resolve({ next: { [source.spec.name]: next } }),
    })
    return { ...proved, single: { ...changes, ...edits } }
  }
  const changes = (await orNull(context, () => carryEdits(context))) ?? unchanged
  if (changes.carried.length === 0) return prove(unchanged)
  // Those edits may be what has broken the cluster.
  const withEdits = await orNull(context, () => prove(changes))
  return withEdits?.starts?.obstacles.goal.length === 0 ? withEdits : prove(unchanged, withEdits?.starts)
}

/** Where each file of the single sequencer comes from. */
export const singleSources = (context: MigrationContext, carried: readonly string[] = []) =>
  keptFiles(context).map(({ live, old }) => ({
    live,
    old:
      carried.length > 0 && live === configPath(context.source.spec)
        ? carriedConfig(context.source.spec)
        : old,
  }))

async function singleFiles(context: MigrationContext, carried: readonly string[]) {
  const { source } = context
  const all = singleSources(context, carried)
  const found = readDigests(
    await runOk(context, source, digests(all.flatMap(({ live, old }) => [live, old]))),
  )
  const made = Object.values(await preparedDigests(context, source))
  // Before the source has joined, its old files are still in their places.
  const replaced = all.filter(({ old }) => found.has(old))
  const edited = replaced.filter(
    ({ live, old }) => ![undefined, found.get(old), ...made].includes(found.get(live)),
  )
  return {
    next: Object.fromEntries(replaced.map(({ live, old }) => [live, old])),
    edited: edited.map(({ live }) => live),
    known: Object.fromEntries(replaced.map(({ live, old }) => [live, [found.get(old) ?? '', ...made]])),
  }
}

/** Writes `carriedConfig`, and returns its changed keys. A flag of the old unit overrides the file, so its key is left out. */
async function carryEdits(context: MigrationContext): Promise<Changes> {
  const { source } = context
  const { spec } = source
  const { next, edited } = await singleFiles(context, [])
  if (next[configPath(spec)] === undefined) return unchanged
  const single = await readFutureNode(context, source, next)
  const [old, flags] = [configValues(single.configText), unitOverrides(single.unit)]
  const present = await runOk(context, source, readSecretFile(configPath(spec)))
  // The address with which a member follows DA is evha's change, and no edit of the operator.
  const isEdit = (key: string, value: string) =>
    value !== old.get(key) &&
    (key !== daAddressKey || value !== addressFor(old.get(key) ?? '', isPolled(value)))
  const keys = [...(edited.includes(configPath(spec)) ? configValues(present) : [])].flatMap(
    ([key, value]) => (mayCarry(key) && isEdit(key, value) && !(key in flags) ? key : []),
  )
  const configText = withValuesOf(single.configText, present, keys)
  const added = forSingleSequencer(spec, { ...single, configText })
  const carried = [...new Set([...keys, ...Object.keys(added)])]
  const text = new Secret(mergeConfig(configText, added).text)
  if (carried.length > 0)
    await installInOrder(context, source, [
      { path: carriedConfig(spec), text, mode: 0o600, owner: serviceUser(context, spec) },
    ])
  return optionsKey in added ? { carried, syncsWrites: true } : { carried }
}

export function editRows({
  carried = [],
  syncsWrites,
  edited = [],
}: Partial<SingleFiles> = {}): GateEvidence['evidence'] {
  const kept = carried.filter((key) => !syncsWrites || key !== optionsKey)
  return [
    ...(kept.length === 0
      ? []
      : [['edits kept', `the single sequencer gets the present ${kept.join(', ')}`] as const]),
    ...(syncsWrites ? [syncedWritesRow] : []),
    ...edited.map(
      (path) =>
        [
          'set aside',
          `${path} was edited since the cutover; evha keeps it as *.evha-edited beside the sequencer's own`,
        ] as const,
    ),
  ]
}
