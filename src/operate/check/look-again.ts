// A command that `check` prints as a cure takes the verdict again, and is no success while its finding stands.
import { type Advice, advice, evha, isWait, ownWorkIn } from '../../base/advice.ts'
import { failureOf } from '../../base/errors.ts'
import { type Change, type Concerns, concernsOf, isHealing, type Typed } from '../../check/cures.ts'
import { uncompared } from '../../check/inspect/cluster.ts'
import { judge } from '../../check/verdict.ts'
import type { Cure, DoneRun, DriveOptions } from '../../run/api.ts'
import { withoutRun } from '../../run/state/without-run.ts'
import { withRunbook } from '../../run/with-runbook.ts'
import { realWorld } from '../../run/world.ts'
import type { LoadedRunbook } from '../../runbook/load.ts'
import { everyNode, type Finding } from '../../step-kit/finding.ts'
import type { AskedRepair } from '../../steps/repair/facts.ts'
import { askedOf } from '../../steps/restart/facts.ts'
import { afterLogins, snapshotOf } from './check.ts'
import { readLastCheck } from './last-check.ts'

const everyMs = 5_000
/** A member needs a moment to catch up, and a guard about three minutes to heal it. */
const [momentMs, healingMs] = [30_000, 240_000]

/** What a command says of itself when a finding stands. */
interface Done {
  readonly runbook: LoadedRunbook
  readonly changed: string
}

/** Looks once, and again for a bounded time while a finding stands or a member catches up or comes back. */
export async function untilCured(
  look: () => Promise<Concerns>,
  sleep: (ms: number) => Promise<void>,
  tell: (text: string) => void,
): Promise<Concerns> {
  const { clock } = realWorld
  const startedMs = clock.now()
  for (let isFirst = true; ; isFirst = false) {
    const seen = await look()
    // A chain that is down may only be electing its leader.
    const passing = seen.unknown.filter(({ id, cure }) => id === 'chain-down' || isWait(cure))
    const [awaited] = [...seen.standing, ...passing]
    const limitMs = seen.standing.some(isHealing) ? healingMs : momentMs
    if (awaited === undefined || clock.now() - startedMs >= limitMs) return seen
    if (isFirst) tell(`${lineOf(awaited)}; evha waits up to ${limitMs / 1_000} s`)
    await sleep(everyMs)
  }
}

/** For a run that has reached its goal; null when no cure names its command. */
export async function lookAgain(run: DoneRun, options: DriveOptions): Promise<Cure | null> {
  const typed = typedIn(run)
  if (typed === null) return null
  const [{ runbook }, { stateDir }] = [run, options]
  const tell = (text: string) => options.observer.progress(text)
  const signal = AbortSignal.any([options.stopNow, options.turnBack ?? options.stopNow])
  // Comparing blocks takes longest, and only a repair cures a difference.
  const last = typed.verb === 'repair' ? readLastCheck(stateDir, runbook.chain) : uncompared
  const done = { runbook, changed: `the ${typed.verb} of ${typed.nodes.join(', ')} is done` }
  let seen: Concerns = { standing: [], unknown: [] }
  try {
    await withoutRun(runbook, { ask: options.passphraseOf, signal }, (context) => {
      const look = async () => {
        const snapshot = await afterLogins(context, (hosts, logins) =>
          snapshotOf(context, hosts, logins, last),
        )
        seen = concernsOf(typed, judge(snapshot).findings)
        return seen
      }
      return untilCured(look, (ms) => context.sleep(ms), tell)
    })
  } catch (thrown) {
    // The run's work is done, whatever ends this inspection.
    if (seen.standing.length === 0)
      return unknownCure(
        [],
        signal.aborted ? 'it was interrupted' : failureOf(thrown).message,
        runbook,
        stateDir,
      )
  }
  return cureOf(seen, done, stateDir)
}

function typedIn({ procedure, asked, runbook }: DoneRun): Typed | null {
  const on = (node?: string, without: readonly string[] = []) => ({
    nodes:
      node === undefined ? runbook.nodes.flatMap(({ name }) => (without.includes(name) ? [] : name)) : [node],
    isPartial: node !== undefined || without.length > 0,
  })
  if (procedure === 'replace') return { verb: 'replace', ...on(), changes: [] }
  if (procedure === 'repair') return { verb: 'repair', ...on((asked as AskedRepair).node), changes: [] }
  if (procedure !== 'restart' && procedure !== 'halt') return null
  const { node, without = [], reboot, binary, image, client, config = {}, ...others } = askedOf({ asked })
  const changes: Change[] = Object.entries(config).flatMap(([key, value]) =>
    key.startsWith('raft.') ? [['config', `${key}=${value}`] as const] : [],
  )
  if (reboot) changes.push(['reboot', true])
  // A cure writes `--binary` also for members in containers.
  if ((binary ?? image) !== undefined) changes.push(['binary', 'FILE'])
  if ((client?.binary ?? client?.image) !== undefined) changes.push(['client-binary', 'FILE'])
  if (client?.spec !== undefined) changes.push(['client-spec', 'FILE'])
  for (const flag of client?.flags ?? []) changes.push(['client-flag', flag])
  const isChore = Object.keys({ ...config, ...others }).length > 0
  return changes.length === 0 && isChore ? null : { verb: 'restart', ...on(node, without), changes }
}

const named = ({ id, host, what }: Finding) => ({ id, host, what })
const lineOf = ({ host, what }: Finding) => `${host}: ${what}`

export function cureOf({ standing, unknown }: Concerns, { runbook, changed }: Done, stateDir: string): Cure {
  const [first, ...more] = standing
  if (first === undefined && unknown.length > 0)
    return unknownCure(unknown.map(named), unknown.map(lineOf).join('; '), runbook, stateDir)
  if (first === undefined)
    return {
      state: 'cured',
      findings: [],
      says: 'no finding remains that this command should fix',
      next: null,
    }
  const others = more.length === 0 ? '' : ` (and ${more.length} more)`
  return {
    state: 'stands',
    findings: standing.map(named),
    says: `${changed}, but the finding ${first.id} remains${others}. ${lineOf(first)}; seen: ${first.evidence}`,
    next: withRunbook(insteadOf(first, runbook), runbook.path, stateDir),
  }
}

const unknownCure = (
  findings: Cure['findings'],
  why: string,
  { path }: LoadedRunbook,
  stateDir: string,
): Cure => ({
  state: 'unknown',
  findings,
  says: `evha does not know whether this command has fixed its findings: ${why}`,
  next: withRunbook(evha('check'), path, stateDir),
})

/** The cure has failed, so the operator gets the logs, and the part of the cure that evha cannot do. */
function insteadOf({ host, cure }: Finding, { nodes, source }: LoadedRunbook): Advice {
  const node = host === everyNode ? source : nodes.find(({ name }) => name === host)
  const log = node === undefined ? 'journalctl -p warning -n 100' : `journalctl -u ${node.unit} -n 100`
  const read = `read the log on ${node?.name ?? host}: ${log}`
  const own = ownWorkIn(cure)
  return own === null
    ? `repeating the command will not help; ${read}`
    : advice`make sure that you did this: ${own}. Otherwise ${read}`
}
