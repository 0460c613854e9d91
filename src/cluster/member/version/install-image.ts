import { changes, reads, script, sh } from '../../../base/command.ts'
import { blocked } from '../../../base/errors.ts'
import { Secret } from '../../../base/secret.ts'
import { type Binary, readBinary } from '../../../host/binary.ts'
import { containerDir } from '../../../host/container/compose-file.ts'
import { type ImageOnHost, shareImage } from '../../../host/container/image.ts'
import { containerFiles, memberContainer } from '../../../host/container/launcher.ts'
import { readSecretFile } from '../../../host/files/files.ts'
import { installInOrder } from '../../../host/files/install-file.ts'
import { fileExists } from '../../../host/files/swap.ts'
import { labelledLines } from '../../../host/labelled-lines.ts'
import type { NodeSpec } from '../../../runbook/node-spec.ts'
import { runOk, stuck } from '../../../step-kit/run-command.ts'
import type { CommonContext, Host, StepContext } from '../../../step-kit/step.ts'
import { newCompose } from './swap.ts'

/** The first start of an image of some GB unpacks it. */
const tryTimeoutMs = 600_000

/** An image on one host. Its `sha256` is that of its content. */
export interface NewImage extends Binary {
  /** The member runs this content already. */
  readonly isRunning: boolean
  /** A name that no pull moves. */
  readonly pinned: string
  readonly program: string
}

/** Installs a compose file with another image beside the member's, once the host has the image and its program runs. */
export async function installImage(
  context: StepContext,
  host: Host,
  name: string,
  found: ImageOnHost | undefined,
): Promise<NewImage> {
  const { spec } = host
  const { compose, wanted } = containerFiles(containerDir(spec))
  if (!(await fileExists(context, host, compose)))
    throw blocked(
      `${spec.name}: its node does not run in a container under a unit of evha`,
      'give it a new build with --binary; keep --image beside it for the nodes in containers',
    )
  if (found !== undefined) await shareImage(context, host, found)
  const pinned = found?.image ?? name
  const answer = await runOk(context, host, tryImage(host, pinned))
  const value = labelledLines(answer)
  const text = withImage(await runOk(context, host, readSecretFile(compose)), pinned)
  // The swap gives it the mode of the present file.
  await installInOrder(context, host, [
    { path: newCompose(spec).next, text: new Secret(text), mode: 0o600, owner: '' },
    { path: wanted, text: `${value('binary')}\n`, mode: 0o644, owner: '' },
  ])
  return {
    ...readBinary(answer),
    isRunning: value('running') === value('binary'),
    pinned,
    program: value('program'),
  }
}

/** Throws when the member's container has another content than `installImage` found. */
export async function seeImageRuns(context: CommonContext, host: Host, image: string): Promise<void> {
  const { name } = host.spec
  const { compose } = containerFiles(containerDir(host.spec))
  if ((await runOk(context, host, compareImage(host.spec))).trim() === '') return
  throw stuck(
    `${name} has restarted, but does not run the content of ${image}`,
    `see what else sets the image in ${compose} on ${name}; fix the cause, then begin again`,
  )
}

/** Prints nothing for the wanted content, and on a host without a container. */
export const compareImage = (spec: NodeSpec) =>
  reads(
    'see which image the member runs',
    script(
      `. image-content.sh
[ ! -e "$2" ] || has_content "$(docker inspect --format '{{.Image}}' "$1")" "$(cat "$2")" || echo differs`,
      memberContainer(containerDir(spec)),
      containerFiles(containerDir(spec)).wanted,
    ),
  )

const tryImage = ({ spec }: Host, pinned: string) =>
  changes(
    `see that ${pinned} runs there`,
    sh('try-image.sh', { pinned, member: memberContainer(containerDir(spec)) }),
    { timeoutMs: tryTimeoutMs },
  )

/** The compose file is the operator's, so only the image in it changes. */
const withImage = (text: string, image: string) =>
  text.replace(
    /^(\s+image:).*$/m,
    (_, key: string) => `${key} ${JSON.stringify(image).replaceAll('$', () => '$$')}`,
  )
