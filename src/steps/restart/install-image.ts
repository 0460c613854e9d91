import { changes, sh } from '../../base/command.ts'
import { blocked } from '../../base/errors.ts'
import { Secret } from '../../base/secret.ts'
import { containerDir } from '../shared/container/compose-file.ts'
import { containerFiles, memberContainer } from '../shared/container/launcher.ts'
import { type Binary, readBinary } from '../shared/host/binary.ts'
import { readSecretFile } from '../shared/host/files/files.ts'
import { installInOrder } from '../shared/host/files/install-file.ts'
import { fileExists } from '../shared/host/files/swap.ts'
import { labelledLines } from '../shared/host/labelled-lines.ts'
import { runOk } from '../shared/run-command.ts'
import type { CommonContext, Host } from '../shared/step.ts'
import { newCompose } from './new-files.ts'

/** For an image of some GB over a slow link. */
const pullTimeoutMs = 1_800_000

/** An image on one host. Its `sha256` is that of its content. */
export interface NewImage extends Binary {
  /** The member runs this content already. */
  readonly isRunning: boolean
}

/** Installs a compose file with another image beside the member's, once the host has the image and its program runs. */
export async function installImage(context: CommonContext, host: Host, image: string): Promise<NewImage> {
  const { spec } = host
  const { compose } = containerFiles(containerDir(spec))
  if (!(await fileExists(context, host, compose)))
    throw blocked(
      `${spec.name}: its node does not run in a container under a unit of evha`,
      'give it a new build with --binary',
    )
  const answer = await runOk(context, host, tryImage(host, image))
  const value = labelledLines(answer)
  const text = withImage(await runOk(context, host, readSecretFile(compose)), value('pinned') || image)
  // The swap gives it the mode of the present file.
  await installInOrder(context, host, [
    { path: newCompose(spec).next, text: new Secret(text), mode: 0o600, owner: '' },
  ])
  return { ...readBinary(answer), isRunning: value('running') === value('binary') }
}

const tryImage = ({ spec }: Host, image: string) =>
  changes(
    `see that ${image} runs there`,
    sh('try-image.sh', { image, member: memberContainer(containerDir(spec)) }),
    { timeoutMs: pullTimeoutMs },
  )

/** The compose file is the operator's, so only the image in it changes. */
const withImage = (text: string, image: string) =>
  text.replace(
    /^(\s+image:).*$/m,
    (_, key: string) => `${key} ${JSON.stringify(image).replaceAll('$', () => '$$')}`,
  )
