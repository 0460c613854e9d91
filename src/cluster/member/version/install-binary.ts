import { hash } from 'node:crypto'
import { advice, cited } from '../../../base/advice.ts'
import { binaryProblem, newerThanTested } from '../../../evnode/version.ts'
import { type Binary, binaryOn } from '../../../host/binary.ts'
import { installInOrder } from '../../../host/files/install-file.ts'
import type { CommonContext, Host, StepContext } from '../../../step-kit/step.ts'
import { pointless } from '../../found.ts'
import { newBinary } from './swap.ts'

/** `--binary` and `--image`, as plain JSON in the journal's header. */
export interface AskedVersion {
  /** A file of the workstation that replaces the node's binary. */
  readonly binary?: { readonly path: string; readonly sha256: string }
  /** The image that replaces the one of a node in a container. */
  readonly image?: string
}

/** A run keeps what it was asked for, so `evha resume` would only fail again. */
export const again = (right: string) =>
  advice`no node was restarted; ${cited('abort')} ends this restart, then type it again with ${right}`

export async function readAskedBinary(
  { ops }: Pick<StepContext, 'ops'>,
  { path, sha256 }: NonNullable<AskedVersion['binary']>,
): Promise<Buffer> {
  const content = await ops.readHere(path)
  if (hash('sha256', content) === sha256) return content
  throw pointless(`${path} has changed since you typed the command`, again('the right file'))
}

/** Returns the new build; null in a dry run. */
export async function installBinary(
  context: CommonContext,
  host: Host,
  content: Buffer,
): Promise<Binary | null> {
  const { next } = newBinary(host.spec)
  await installInOrder(context, host, [{ path: next, text: content, mode: 0o755, owner: '' }])
  if (context.dryRun) return null
  const build = await binaryOn(context, host, next)
  refuseUnfit(context, host, build, 'binary')
  return build
}

export function refuseUnfit(
  context: CommonContext,
  host: Host,
  { version, knownFlags }: Binary,
  what: 'binary' | 'image',
): void {
  if (context.dryRun) return
  const newer = newerThanTested({ version, knownFlags })
  if (newer !== null) context.tell(`${host.spec.name}: ${newer}`)
  const problem = binaryProblem(version, knownFlags)
  if (knownFlags === null || problem?.blocks === true)
    throw pointless(
      `${host.spec.name}: ${problem?.blocks === true ? problem.problem : `the new ${what} does not run there: ${version || 'it prints nothing'}`}`,
      again('a build for the architecture of that host'),
    )
}
