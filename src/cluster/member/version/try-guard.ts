// Tests the guard against a build on a throwaway cluster, beside a member and away from its chain (decision 0013).

import { type Advice, advice, cited } from '../../../base/advice.ts'
import { type Command, changes, sh } from '../../../base/command.ts'
import { shellProgram } from '../../../base/shell-files.ts'
import { effectiveConfig } from '../../../evnode/config/effective.ts'
import { lazyFlag } from '../../../evnode/config/throwaway.ts'
import { drivesClient } from '../../../evnode/execution.ts'
import { readOfflineHeight } from '../../../evnode/store/store.ts'
import { rehearsable } from '../../../evnode/unit/rehearsed.ts'
import { containerDir } from '../../../host/container/compose-file.ts'
import { memberContainer } from '../../../host/container/launcher.ts'
import { recordProved } from '../../../host/guard/proved-builds.ts'
import { everyLabelled, labelledLines } from '../../../host/labelled-lines.ts'
import { type NodeFiles, readNodeFiles } from '../../../host/systemd/started-node.ts'
import type { NodeSpec } from '../../../runbook/node-spec.ts'
import { runCommand, whyIn } from '../../../step-kit/run-command.ts'
import type { Host, NodesContext } from '../../../step-kit/step.ts'
import { pointless } from '../../found.ts'
import { again } from './install-binary.ts'
import { type BuildPlace, presentBuild, stagedBuild } from './which-build.ts'

/** An idle host needs a quarter of a minute. */
const trialSeconds = 240
const lastLinesMax = 4
const lineMax = 300

interface Trial {
  readonly verdict: 'held' | 'leaked' | 'unknown'
  /** Of the program that was tried. */
  readonly sha256: string
  /** For any verdict but `held`: the reason, and the node's last lines. */
  readonly why: string
  /** For `held`: the sentences of the node that did not come. */
  readonly lacks: readonly string[]
}

/**
 * Tests the build that a restart has staged on this host; `image` is the pinned name of `--image`. Throws EvhaError (blocked) unless the
 * guard holds it, and it has each sentence that the present build has. Returns false for an application that runs on no throwaway cluster, as the present build then shows.
 */
export async function tryGuardOnNewBuild(
  context: NodesContext,
  host: Host,
  image?: string,
): Promise<boolean> {
  const { spec } = host
  const files = await readNodeFiles(context, host)
  const { verdict, why, lacks, sha256 } = await tryBuild(
    context,
    host,
    files,
    stagedBuild(spec, files.unit, image),
  )
  if (verdict === 'held') {
    if (lacks.length > 0) await refuseReworded(context, host, files, lacks)
    if (!context.dryRun) await recordProved(context, sha256)
    return true
  }
  if (verdict === 'leaked') throw leaks(spec, 'new', why, again('another build'))
  const present = await tryPresent(context, host, files)
  if (present.verdict === 'unknown') return isUntestable(context, spec, present.why)
  throw pointless(
    `${spec.name}: the new build fails on a throwaway cluster, on which the present build runs: ${why}`,
    advice`${again('another build')}. If the host was overloaded, ${cited('resume')} repeats the test`,
  )
}

/** An application of the operator's own may never have had a sentence, and must still get its upgrades. */
async function refuseReworded(
  context: NodesContext,
  host: Host,
  files: NodeFiles,
  lacks: readonly string[],
): Promise<void> {
  const { name } = host.spec
  const present = await tryPresent(context, host, files)
  const lost = lacks.filter((sentence) => !present.lacks.includes(sentence))
  if (lost.length === 0) return tellLacks(context, host.spec, lacks)
  throw pointless(
    `${name}: on a throwaway cluster the new build does not say ${quoted(lost)}. The guard and \`evha recover\` rely on those words, so evha has stopped no member`,
    advice`${again('a release that this evha knows')}, or use a newer evha. If the host was overloaded, ${cited('resume')} repeats the test`,
  )
}

const quoted = (sentences: readonly string[]) => sentences.map((one) => `"${one}"`).join(', ')

function tellLacks(context: NodesContext, { name }: NodeSpec, lacks: readonly string[]): void {
  if (lacks.length > 0)
    context.tell(
      `${name}: the present build does not say ${quoted(lacks)}, on which the guard or \`evha recover\` relies`,
    )
}

/** The same for the build that the member runs. */
export async function tryGuardOnPresentBuild(context: NodesContext, host: Host): Promise<boolean> {
  const { spec } = host
  const files = await readNodeFiles(context, host)
  const { verdict, why, lacks } = await tryPresent(context, host, files)
  tellLacks(context, spec, lacks)
  if (verdict === 'leaked')
    throw leaks(spec, 'present', why, again('--binary FILE or --image NAME of another build'))
  return verdict === 'held' || isUntestable(context, spec, why)
}

const leaks = ({ name }: NodeSpec, which: string, why: string, hint: Advice) =>
  pointless(
    `${name}: the guard cannot stop the ${which} build from signing, so a leader with an outdated store would sign heights twice: ${why}`,
    hint,
  )

function isUntestable(context: NodesContext, { name }: NodeSpec, why: string): false {
  context.tell(`${name}: this application does not run on a throwaway cluster: ${why}`)
  return false
}

/** Records the build if it was held. */
async function tryPresent(context: NodesContext, host: Host, files: NodeFiles): Promise<Trial> {
  const trial = await tryBuild(context, host, files, presentBuild(host.spec, files.unit))
  if (trial.verdict === 'held' && !context.dryRun) await recordProved(context, trial.sha256)
  return trial
}

async function tryBuild(
  context: NodesContext,
  host: Host,
  files: NodeFiles,
  build: BuildPlace,
): Promise<Trial> {
  context.tell(`${host.spec.name}: testing the guard on a throwaway cluster; the chain runs on`, 'detail')
  const { stdout, stderr } = await runCommand(context, host, trialCommand(host.spec, files, build))
  return context.dryRun ? { verdict: 'held', sha256: '', why: '', lacks: [] } : readTrial(stdout, stderr)
}

/** The nodes get the unit's plain flags and the chain's way to begin a block. They get no key, file or address of the member. */
function trialCommand(spec: NodeSpec, files: NodeFiles, { binary, image }: BuildPlace): Command {
  const { user, flags } = rehearsable(files.unit)
  const engine = drivesClient(spec) ? shellProgram('empty-engine.sh').text : ''
  const lazy = lazyFlag(effectiveConfig(files))
  return changes(
    'test the guard on a throwaway cluster, in an empty network',
    sh(
      'run-apart.sh',
      {
        dir: `${spec.paths.run}-guard-trial`,
        user,
        binary,
        image,
        member: memberContainer(containerDir(spec)),
        seconds: trialSeconds,
      },
      engine,
      ...flags,
      lazy,
    ),
    { stdin: shellProgram('try-guard.sh').text, timeoutMs: (trialSeconds + 60) * 1_000 },
  )
}

function readTrial(stdout: string, stderr: string): Trial {
  const value = labelledLines(stdout)
  const said = value('verdict')
  const log = everyLabelled(stdout)('log').filter((line) => line.trim() !== '')
  // After an error the node prints its help.
  const help = log.indexOf('Usage:')
  const lines = (help === -1 ? log : log.slice(0, help))
    .slice(-lastLinesMax)
    .map((line) => line.slice(0, lineMax))
  const why = value('why') || whyIn(stderr) || `the test had no result in ${trialSeconds} s`
  return {
    verdict: said === 'held' || said === 'leaked' ? said : 'unknown',
    sha256: value('build'),
    why: lines.length === 0 ? why : `${why}. Its last lines: ${lines.join(' | ')}`,
    lacks: said === 'held' ? lacksIn(stdout) : [],
  }
}

/** The script has judged what the guard reads. evha's own reader judges the answers of `rollback`. */
function lacksIn(stdout: string): string[] {
  const lines = everyLabelled(stdout)
  const kindOf = (label: string) => readOfflineHeight(lines(label).join('\n')).kind
  return [
    ...lines('lacks'),
    ...(kindOf('running') === 'locked' ? [] : ['Cannot acquire directory lock']),
    ...(kindOf('stopped') === 'height' ? [] : ['is already less than or equal to rollback height']),
  ]
}
