import { advice, cited } from '../../base/advice.ts'
import { type Command, changes, reads, script } from '../../base/command.ts'
import { EvhaError } from '../../base/errors.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { runCommand, runOk } from '../../step-kit/run-command.ts'
import { type CommonContext, type Host, type NodesContext, sourceIfThere } from '../../step-kit/step.ts'
import { remove } from '../files/files.ts'
import { fileExists } from '../files/swap.ts'
import { permitDropInPath, staged } from '../systemd/unit-files.ts'
import { whoDrives } from '../who.ts'
import { parseDecision, readDecisionFile } from './decision.ts'

/** The file on the source that names the run at work here: one run at a time, from any workstation. */
export const claimPath = (spec: Pick<NodeSpec, 'paths'>) => `${spec.paths.evha}/claim`

/**
 * Claims the source for a run. The file is written first and then linked, so it is never there without its text. Prints
 * the holder; exit 3 when that is another run.
 */
export function claim(spec: NodeSpec, run: string, who: string): Command {
  return changes(
    'claim the source for this run',
    script(
      `mkdir -p "\${1%/*}"
new=$1.new.$$
printf '%s %s %s\\n' "$2" "$3" "$(date -u +%Y-%m-%dT%H:%M:%SZ)" > "$new"
sync "$new"
if ln "$new" "$1" 2>/dev/null; then sync "\${1%/*}"; fi
rm -f "$new"
IFS=' ' read -r run rest < "$1"
echo "$run $rest"
[ "$run" = "$2" ] || exit 3`,
      claimPath(spec),
      run,
      who,
    ),
  )
}

const adoptHint = (run: string, isCommitted = false) =>
  advice`${cited('adopt', { run })} brings that run to this workstation and continues it. A workstation that has the run can cancel it: ${isCommitted ? cited('rollback', { run }) : cited('abort', { run })}`

/** Claims the source for this run; throws EvhaError 'locked' when another one has it. */
export async function claimSource(context: CommonContext, source: Host): Promise<void> {
  const { exitCode, stdout } = await runCommand(context, source, claim(source.spec, context.run, whoDrives()))
  if (exitCode === 0) return
  throw new EvhaError({
    kind: 'locked',
    message: `${source.spec.name} is claimed by the run ${stdout.trim()}`,
    changedAnything: 'no',
    retryable: true,
    hint: adoptHint(stdout.split(' ')[0] ?? ''),
  })
}

/** False when another run works on the source, so this one has cleaned the hosts before. A lost source has no claim. */
export async function claimForCleaning(context: NodesContext): Promise<boolean> {
  for (const source of sourceIfThere(context))
    if ((await runCommand(context, source, claim(source.spec, context.run, whoDrives()))).exitCode !== 0)
      return false
  return true
}

export async function endClaim(context: NodesContext): Promise<void> {
  for (const source of sourceIfThere(context))
    await runOk(context, source, remove('end the claim of this run', [claimPath(source.spec)]))
}

/** For the `verify` of a step that ends the claim: why it is not done, or null. A claim that stays refuses every later run. */
export async function claimLeft(context: NodesContext): Promise<string | null> {
  for (const source of sourceIfThere(context))
    if ((await runOk(context, source, readClaim(source.spec))).startsWith(`${context.run} `))
      return `${source.spec.name}: the claim of this run is still there`
  return null
}

export const readClaim = (spec: Pick<NodeSpec, 'paths'>) =>
  reads('read who works on the source', script('if [ -e "$1" ]; then cat "$1"; fi', claimPath(spec)))

/** Throws EvhaError 'locked' when another run has claimed the source; `claimed` is what `readClaim` printed, `isCommitted` says that only a rollback leads back from that run. */
export function refuseClaimed({ spec }: Host, run: string, claimed: string, isCommitted = false): void {
  const [holder, who, since] = claimed.trim().split(' ')
  if (holder !== undefined && holder !== '' && holder !== run)
    throw new EvhaError({
      kind: 'locked',
      message: `${spec.name} is claimed by the run ${holder} of ${who ?? 'somebody'} since ${since ?? 'some time'}`,
      changedAnything: 'no',
      retryable: true,
      hint: adoptHint(holder, isCommitted),
    })
}

/** Throws like `refuseClaimed`, unless the claim is that of a migration whose cluster is complete and not finished. */
export async function refuseClaimedCluster(context: CommonContext, source: Host): Promise<void> {
  const { spec } = source
  const claimed = await runOk(context, source, readClaim(spec))
  const [holder = ''] = claimed.split(' ')
  if (holder === '' || holder === context.run) return
  const decided = parseDecision(await runOk(context, source, readDecisionFile(spec)))
  const awaitsFinish =
    decided?.decision === 'committed' &&
    decided.run === holder &&
    (await fileExists(context, source, permitDropInPath(spec))) &&
    !(await fileExists(context, source, staged(spec).unit))
  if (!awaitsFinish) refuseClaimed(source, context.run, claimed)
}
