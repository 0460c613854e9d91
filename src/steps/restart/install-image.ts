import { changes, reads, script } from '../../base/command.ts'
import { blocked } from '../../base/errors.ts'
import { containerDir } from '../shared/container/compose-file.ts'
import { containerFiles, memberContainer } from '../shared/container/launcher.ts'
import { type Binary, readBinary } from '../shared/host/binary.ts'
import { installInOrder } from '../shared/host/files/install-file.ts'
import { fileExists } from '../shared/host/files/swap.ts'
import { runOk } from '../shared/run-command.ts'
import type { CommonContext, Host } from '../shared/step.ts'
import { newCompose } from './new-files.ts'

/** For an image of some GB over a slow link. */
const pullTimeoutMs = 1_800_000

/** Installs a compose file with another image beside the member's, once the host has the image and its program runs. */
export async function installImage(context: CommonContext, host: Host, image: string): Promise<Binary> {
  const { spec } = host
  const { compose } = containerFiles(containerDir(spec))
  if (!(await fileExists(context, host, compose)))
    throw blocked(
      `${spec.name}: its node does not run in a container under a unit of evha`,
      'give it a new build with --binary',
    )
  const answer = await runOk(context, host, tryImage(host, image))
  const text = withImage(await runOk(context, host, reads(`read ${compose}`, ['cat', '--', compose])), image)
  await installInOrder(context, host, [{ path: newCompose(spec).next, text, mode: 0o644, owner: '' }])
  return readBinary(answer)
}

const tryImage = ({ spec }: Host, image: string) =>
  changes(
    `see that ${image} runs there`,
    script(
      `. about-binary.sh
image=$1 member=$2
docker image inspect "$image" >/dev/null 2>&1 || docker pull --quiet "$image" >/dev/null
program=$(docker inspect --format '{{index .Config.Entrypoint 3}}' "$member")
docker image inspect --format '{{.Id}}' "$image" | sed 's/^sha256:/binary /'
about_program docker run --rm --network none --entrypoint "$program" "$image"`,
      image,
      memberContainer(containerDir(spec)),
    ),
    { timeoutMs: pullTimeoutMs },
  )

/** The compose file is the operator's, so only the image in it changes. */
const withImage = (text: string, image: string) =>
  text.replace(
    /^(\s+image:).*$/m,
    (_, key: string) => `${key} ${JSON.stringify(image).replaceAll('$', () => '$$')}`,
  )
