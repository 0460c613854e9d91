import { reads } from '../../base/command.ts'
import { nodeCommand, type Unit } from '../../evnode/unit/unit.ts'
import { containerDir } from '../../host/container/compose-file.ts'
import { holdsContainer } from '../../host/container/contained.ts'
import { containerFiles, launcherText, launcherVerbs } from '../../host/container/launcher.ts'
import { installInOrder, notAsInstalled } from '../../host/files/install-file.ts'
import { fileExists } from '../../host/files/swap.ts'
import { runCommand } from '../../step-kit/run-command.ts'
import type { CommonContext, Host } from '../../step-kit/step.ts'
import type { Unseen } from './unseen.ts'

/** Whether a sequencer that `evha attach` holds could start again. */
export interface ContainerWayBack {
  readonly inTheWay: readonly Unseen[]
  /** The operator's own container would not start as it is. */
  readonly needsSpare: boolean
}

const launcherOf = ({ spec }: Host) => [{ path: spec.binary, text: launcherText(), mode: 0o755, owner: '' }]

const hasOldLauncher = async (context: CommonContext, host: Host) =>
  (await notAsInstalled(context, host, launcherOf(host))) !== null

/** False where the runbook names another program than the unit: no fix may put a launcher there. */
export const runsOldLauncher = async (context: CommonContext, host: Host, unit: Unit): Promise<boolean> =>
  holdsContainer(unit) && nodeCommand(unit).binary === host.spec.binary && hasOldLauncher(context, host)

/** True when `evha attach` has put the sequencer's container under a unit. */
export const isAttached = (context: CommonContext, source: Host): Promise<boolean> =>
  fileExists(context, source, containerFiles(containerDir(source.spec)).held)

/** For a single sequencer, whose procedures never ask for `check --fix`. */
export async function updateLauncher(context: CommonContext, host: Host): Promise<void> {
  if (await hasOldLauncher(context, host)) await installInOrder(context, host, launcherOf(host))
}

/** Starts the image as the way back would. */
export async function proveWayBack(context: CommonContext, source: Host): Promise<ContainerWayBack> {
  const { name, binary } = source.spec
  if (!(await isAttached(context, source))) return { inTheWay: [], needsSpare: false }
  const tried = reads('try the container of the way back', [binary, launcherVerbs.wayBack], {
    timeoutMs: 120_000,
  })
  const { exitCode, stdout, stderr } = await runCommand(context, source, tried)
  const failed = {
    what: `${name}: Docker cannot start the node's image (${stderr.trim().split('\n').slice(-2).join(' ')})`,
    cure: `fix Docker, Compose or ${containerFiles(containerDir(source.spec)).compose} on ${name} until this works: ${binary} ${launcherVerbs.wayBack}`,
  }
  return { inTheWay: exitCode === 0 ? [] : [failed], needsSpare: stdout.trim() === 'spare' }
}
