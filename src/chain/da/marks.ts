// A single sequencer knows where its blocks are on DA only from its own submissions, and saves these marks only at a clean stop.
// Without them its included height stops for good. evha does not wait for a clean stop, so it reads the marks from DA beforehand,
// and leaves them on the host for the stop (docs/dev/decisions/0016).

import { changes, script } from '../../base/command.ts'
import type { DaRoute } from '../../evnode/config/da-route.ts'
import { marksLog, type OnDa, versionAfter } from '../../evnode/store/da-marks.ts'
import { firstKeyWithinBytes, firstVersionIn } from '../../evnode/store/memtable-log.ts'
import { lockDir } from '../../host/files/tree.ts'
import { configOn } from '../../host/systemd/started-node.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { runOk, stretched } from '../../step-kit/run-command.ts'
import type { CommonContext, Host } from '../../step-kit/step.ts'
import { type DaContext, daBy } from './route.ts'
import { SubmittedBlocks } from './submitted-blocks.ts'

/** The marks for the next stops, a line for each. They are true for a moment only, so a reboot removes them. */
export const marksPath = ({ paths, unit }: NodeSpec): string => `${paths.run}/da-marks-${unit}`

/** Removes the marks of an earlier stop, and prints the beginning of each memtable's log. */
export const beginMarks = (spec: NodeSpec) =>
  changes(
    "prepare the sequencer's DA marks",
    script(
      `rm -f -- "$1"
for log in "$2"/*.mem; do if [ ! -L "$log" ]; then head -c "$3" -- "$log" 2>/dev/null | base64 -w 0; echo; fi; done`,
      marksPath(spec),
      lockDir(spec),
      String(firstKeyWithinBytes),
    ),
    { sensitive: true },
  )

/** The version for marks that the running node's own writes do not hide; null for a store whose format evha does not know. */
export async function versionForMarks(context: CommonContext, host: Host): Promise<bigint | null> {
  const heads = await runOk(context, host, beginMarks(host.spec))
  const versions = heads.split('\n').flatMap((head) => firstVersionIn(Buffer.from(head, 'base64')) ?? [])
  const newest = versions.sort((one, other) => Number(other - one))[0]
  return newest === undefined ? null : versionAfter(newest)
}

/** Leaves marks for `place_marks` in end-sequencer.sh. The second line is for an upgrade that goes back, and so stops the node twice. */
export const leaveMarks = (spec: NodeSpec, onDa: OnDa, version: bigint) =>
  changes(
    "leave the sequencer's DA marks for its stop",
    script('mkdir -p "${1%/*}"\ncat > "$1.new"\nmv -f "$1.new" "$1"', marksPath(spec)),
    {
      stdin: [version, versionAfter(version)]
        .map((one) => `${marksLog(onDa, one).toString('base64')}\n`)
        .join(''),
    },
  )

export const noMarks: OnDa = { header: { marks: [] }, data: { marks: [] } }

/** The marks of one stop. */
interface Marks {
  readonly version: bigint
  readonly blocks: SubmittedBlocks
  readonly route: DaRoute
  /** What the host has, as JSON. */
  left: string
}

/** null for a store that cannot take marks. */
const prepared = new WeakMap<Host['remote'], Marks | null>()

/** A healthy sequencer has not included a few blocks of DA. */
const usualMs = 20_000
/** Users' requests may be held meanwhile. */
const renewalMs = 2_000

/** Reads the marks, some time before the stop. With more time it also finds those that a sequencer has lost long ago. */
export async function prepareMarks(context: DaContext, host: Host, withinMs = usualMs): Promise<boolean> {
  prepared.delete(host.remote)
  const version = await versionForMarks(context, host)
  if (context.dryRun) await runOk(context, host, leaveMarks(host.spec, noMarks, 0n))
  const marks =
    version === null
      ? null
      : {
          version,
          blocks: new SubmittedBlocks(context.rpc(host)),
          route: await configOn(context, host),
          left: '',
        }
  prepared.set(host.remote, marks)
  return marks === null || update(context, host, marks, withinMs)
}

/**
 * Adds what was submitted since. False when DA does not show it yet: the node would then submit it again, so the marks
 * fit the store at any time.
 */
export async function renewMarks(context: DaContext, host: Host): Promise<boolean> {
  const marks = prepared.get(host.remote)
  if (marks === undefined) return prepareMarks(context, host, renewalMs)
  return marks === null || update(context, host, marks, renewalMs)
}

async function update(context: DaContext, host: Host, marks: Marks, withinMs: number): Promise<boolean> {
  const limitMs = stretched(context, withinMs)
  const endMs = context.now() + limitMs
  const da = daBy(context, host, { ...marks.route, daTimeoutMs: Math.min(marks.route.daTimeoutMs, limitMs) })
  const found = await marks.blocks.find({
    da,
    isOver: () => context.signal.aborted || context.now() >= endMs,
  })
  if (found === null) return false
  const text = JSON.stringify(found.onDa)
  if (text !== marks.left) await runOk(context, host, leaveMarks(host.spec, found.onDa, marks.version))
  marks.left = text
  return found.isComplete
}
