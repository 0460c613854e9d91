import { advice, thenResume } from '../../../base/advice.ts'
import { changes, reads, script, sh } from '../../../base/command.ts'
import { explainError } from '../../../evnode/log/errors.ts'
import { fatalErrors } from '../../../evnode/log/logs.ts'
import { raftLogName } from '../../../evnode/store/raft-heights.ts'
import { membersInRaftLog } from '../../../evnode/store/raft-members.ts'
import type { Unit } from '../../../evnode/unit/file.ts'
import { unitMode } from '../../../evnode/unit/mode.ts'
import type { TrialInput } from '../../../evnode/unit/trial.ts'
import { installInOrder } from '../../../host/files/install-file.ts'
import { parts } from '../../../host/inspect.ts'
import { raftMembers } from '../../../host/members.ts'
import type { MemberFacts } from '../../../host/service-user.ts'
import { eventsIn } from '../../../host/systemd/log.ts'
import { type StartFailure, whyNotStarted } from '../../../host/systemd/start-failure.ts'
import { isUp, readUnit, stateOption, type UnitState } from '../../../host/systemd/systemd.ts'
import { unitPath } from '../../../host/systemd/unit-files.ts'
import { defaults } from '../../../runbook/defaults.ts'
import type { NodeSpec } from '../../../runbook/node-spec.ts'
import type { Smoke } from '../../../step-kit/facts.ts'
import { runCommand, runOk, stuck, until } from '../../../step-kit/run-command.ts'
import type { Host, StepContext } from '../../../step-kit/step.ts'

/** The facts that a trial needs, in every procedure. */
export interface TrialFacts {
  smoke: Smoke
  check: MemberFacts['check'] & { readonly proposerAddress?: string }
  startRest: unknown
}
export type TrialContext = StepContext<TrialFacts> & {
  /** Only for a host of a running cluster: whether its member runs beside the trial. */
  readonly besideLive?: boolean
  /** The member takes over from the source, which still runs. */
  readonly continuesSource?: true
  /** The files to try in place of the member's; `config` is a path. */
  readonly instead?: Pick<TrialInput, 'moreAddresses' | 'binary' | 'settings'> & {
    readonly unit: Unit
    readonly config: string
  }
}

/** A unit that is installed, started and removed while the chain runs. */
export type TrialUnit = 'frame' | 'smoke'

/** Two chains on one host may have nodes of the same name. */
export const trialUnit = ({ name, unit }: NodeSpec, which: TrialUnit) =>
  `evha-${which}-${name}.${unit === defaults.unit ? 'service' : unit.replace('@', '-')}`
const pathOf = (spec: NodeSpec, which: TrialUnit) => `${spec.paths.units}/${trialUnit(spec, which)}`

/** Longer than systemd lets a trial take. */
const startTimeoutMs = 20_000
/** A bootstrap takes about a second (node.md: Late joiner). */
const upTimeoutMs = 20_000
/** A node that cannot start from its directory exits within a second (node.md: Late joiner). */
const upForMs = 3_000
/** The log of a node that has bootstrapped and heard from nobody has 32 KiB. */
const raftLogBytesMax = 256 * 1024

/** Installs the unit and starts it; throws the reason that systemd gives. */
export async function startTrial(
  context: TrialContext,
  host: Host,
  which: TrialUnit,
  text: string,
): Promise<void> {
  const { spec } = host
  const unit = trialUnit(spec, which)
  await installInOrder(context, host, [{ path: pathOf(spec, which), text, mode: unitMode(text), owner: '' }])
  const start = changes(
    `try ${spec.unit} as ${unit}`,
    script(
      // The first release ran its trial under the same name without a file, and its lab keeps that unit loaded.
      `case $(systemctl show "$1" --property=NeedDaemonReload,FragmentPath) in
  *Reload=yes*) systemctl daemon-reload ;;
  *"=$2"*) ;;
  *) systemctl daemon-reload ;;
esac
systemctl start "$1"
if systemctl show "$1" --property=ConditionResult | grep -q no; then echo 'a condition of the unit is not met' >&2; exit 1; fi`,
      unit,
      pathOf(spec, which),
    ),
    { timeoutMs: startTimeoutMs },
  )
  const { exitCode, stderr } = await runCommand(context, host, start)
  if (exitCode !== 0) throw notStartable(context, host, await whyNotStarted(context, host, unit, stderr))
}

/**
 * The node's home during the trial. It lies in the future home, so that whatever prevents writing there shows in the
 * trial.
 */
export const scratchOf = ({ home }: NodeSpec) => `${home}/evha-trial`

/** Ends the trials and removes their units and home; safe to repeat, also when there are none. */
export const endTrials = (spec: NodeSpec) =>
  changes(
    'end the trial',
    sh('end-trials.sh', { home: scratchOf(spec) }, pathOf(spec, 'smoke'), pathOf(spec, 'frame')),
    { timeoutMs: 60_000 },
  )

/** Waits until a node has bootstrapped, and returns the members in its Raft log. */
export async function seenBootstrapped(context: TrialContext, host: Host): Promise<readonly string[]> {
  return seenUp(context, host, [...raftMembers(context.runbook)].sort(), async ({ log }) => {
    const members = await membersInRaftLog(log)
    return members.length === 0 ? null : members
  })
}

/** Waits until a node runs from its existing membership: its log says so, or, without a log, it stays up. */
export async function seenRunning(context: TrialContext, host: Host): Promise<true> {
  const sinceMs = context.now()
  return seenUp(context, host, true, async ({ state }) => {
    const events = await eventsIn(context, host, state.invocation)
    const isStarted = events.some((event) => event.kind === 'raftStarted' || event.kind === 'configuration')
    return isStarted || context.now() - sinceMs >= upForMs ? true : null
  })
}

interface TrialInspection {
  readonly state: UnitState
  /** The Raft log, as much as a new one has. */
  readonly log: Buffer
}

async function seenUp<T>(
  context: TrialContext,
  host: Host,
  dryRun: T,
  seen: (look: TrialInspection) => Promise<T | null>,
): Promise<T> {
  const { spec } = host
  const unit = trialUnit(spec, 'smoke')
  const found = await until(context, { timeoutMs: upTimeoutMs, everyMs: 250, dryRun }, async () => {
    const [shown = '', log = ''] = parts(await runOk(context, host, inspectNode(spec, unit)), 2)
    const state = readUnit(shown)
    if (!isUp(state)) throw await exited(context, host, unit, state)
    return seen({ state, log: Buffer.from(log, 'base64') })
  })
  if (found !== null) return found
  throw stuck(`${spec.name}: the node did not come up in its private network within ${upTimeoutMs / 1000} s`)
}

const inspectNode = (spec: NodeSpec, unit: string) =>
  reads(
    'inspect the node on trial',
    script(
      `systemctl show "$1" '${stateOption}'
echo --
if [ -f "$2" ]; then head -c "$3" "$2" | base64 -w 0; fi`,
      unit,
      `${spec.raftDir}/${raftLogName}`,
      String(raftLogBytesMax),
    ),
    { often: true },
  )

/** The reason in the node's own words, if it left any. */
async function exited(context: TrialContext, host: Host, unit: string, { invocation }: UnitState) {
  const [fatal] = fatalErrors(await eventsIn(context, host, invocation))
  if (fatal !== undefined)
    return stuck(
      `${host.spec.name}: the node does not start: ${fatal}`,
      advice`${explainError(fatal)?.cure ?? `fix that on ${host.spec.name}`}; ${thenResume}`,
    )
  return notStartable(context, host, await whyNotStarted(context, host, unit, 'the node exited'))
}

/** Nothing starts the member's unit yet, and an existing chain runs on, so the operator can change the unit at once. */
function notStartable(
  { runbook, besideLive }: TrialContext,
  { spec }: Host,
  { why, cure = 'find out why' }: StartFailure,
) {
  return stuck(
    `${spec.name}: ${spec.unit} cannot be started there: ${why}`,
    advice`${runbook.newChain === null || besideLive !== undefined ? 'the chain keeps running' : 'no chain runs yet'}. On ${spec.name} ${cure}, or change ${unitPath(spec)}, which is its own file; ${thenResume}`,
  )
}
