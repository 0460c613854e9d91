import { changes, reads, script } from '../../base/command.ts'
import { orNull, runCommand, runOk, stuck, succeeds } from '../../step/run-command.ts'
import type { CommonContext, Host, StepContext } from '../../step/step.ts'
import { pinImage } from './hold.ts'

/** An image has some GB at most; the slowest link that is worth a migration carries it in this time. */
const copyTimeoutMs = 1_800_000

export interface PinnedImage {
  /** A name that no pull moves. */
  readonly image: string
  /** A digest of its content, the same on every host. */
  readonly content: string
}

const contentOf = (image: string) =>
  reads('look for the image', script('. image-content.sh\nimage_content "$1"', image))

export async function pinnedImage(
  context: CommonContext,
  host: Host,
  id: string,
  name: string,
): Promise<PinnedImage> {
  const image = (await runOk(context, host, pinImage(id, name))).trim() || name
  return { image, content: (await runOk(context, host, contentOf(id))).trim() }
}

/** Copies an image to a host that lacks it. */
export async function bringImage(
  context: CommonContext & Pick<StepContext, 'ops'>,
  from: Host,
  to: Host,
  { image, content }: PinnedImage,
): Promise<void> {
  if ((await runCommand(context, to, contentOf(image))).stdout.trim() === content) return
  context.tell(`${to.spec.name}: receiving the image ${image}`, 'detail')
  const load = script(
    '. image-content.sh\ndocker load --quiet >/dev/null\n[ "$(image_content "$1")" = "$2" ]',
    image,
    content,
  )
  const limit = { timeoutMs: copyTimeoutMs }
  const relayed = await context.ops.relay(
    { remote: from.remote, command: reads('read the image', ['docker', 'save', image], limit) },
    [{ remote: to.remote, command: changes('receive the image', load, limit) }],
    context.signal,
  )
  const [end] = relayed.to
  if (end?.kind !== 'finished' || end.exitCode !== 0)
    throw stuck(`${to.spec.name}: the image ${image} did not arrive whole`)
}

/** Copies an image from another node to a host that lacks it and cannot pull it. Does nothing when no node has it. */
export async function shareImage(context: StepContext, to: Host, image: string): Promise<void> {
  const digests = ['docker', 'image', 'inspect', '--format', '{{len .RepoDigests}}', image] as const
  const digestsOn = (host: Host) =>
    orNull(context, () => runOk(context, host, reads('look for the image', digests)))
  // `docker save` drops a name with a digest.
  if (image.includes('@') || (await digestsOn(to)) !== null) return
  for (const from of context.nodes.filter((host) => host !== to)) {
    const count = await digestsOn(from)
    if (count === null) continue
    // An image that was built or loaded there is asked of no registry, where a stranger may own that name.
    const pull = changes(`get ${image}`, ['docker', 'pull', '--quiet', image], { timeoutMs: copyTimeoutMs })
    if (count.trim() !== '0' && (await succeeds(context, to, pull))) return
    return bringImage(context, from, to, {
      image,
      content: (await runOk(context, from, contentOf(image))).trim(),
    })
  }
}
