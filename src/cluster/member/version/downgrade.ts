// `--binary` and `--image` also lead back to an older build. The gate says so, because the operator may have taken the wrong file.

import { reads, script } from '../../../base/command.ts'
import { type Build, isDowngrade, releaseInWords } from '../../../evnode/version.ts'
import { binaryOn, readBinary } from '../../../host/binary.ts'
import { containerDir } from '../../../host/container/compose-file.ts'
import { memberContainer } from '../../../host/container/launcher.ts'
import { readNodeFiles } from '../../../host/systemd/started-node.ts'
import type { GateEvidence } from '../../../step-kit/facts.ts'
import { runOk } from '../../../step-kit/run-command.ts'
import type { CommonContext, Host } from '../../../step-kit/step.ts'
import { stagedBuild } from './which-build.ts'

/** `hosts` have a staged build; `image` is the pinned name of `--image`. */
export async function downgradeRows(
  context: CommonContext,
  hosts: readonly Host[],
  image?: string,
): Promise<GateEvidence['evidence']> {
  const changes = await Promise.all(
    hosts.map((host) =>
      Promise.all([binaryOn(context, host, host.spec.binary), stagedOn(context, host, image)]),
    ),
  )
  const back = changes.find(([present, next]) => isDowngrade(present, next))
  if (back === undefined) return []
  const [present, next] = back.map(releaseInWords)
  return [['DOWNGRADE', `from ${present} back to ${next}; the faults that were fixed in between return`]]
}

async function stagedOn(context: CommonContext, host: Host, asked?: string): Promise<Build> {
  const { spec } = host
  const { binary, image } = stagedBuild(spec, (await readNodeFiles(context, host)).unit, asked)
  if (binary !== '') return binaryOn(context, host, binary)
  // By its id, because Docker would pull a name that the host has lost.
  const ask = script(
    `. about-binary.sh
id=$(docker image inspect --format '{{.Id}}' "$1")
about_program docker run --rm --network none --entrypoint "$(docker inspect --format '{{index .Config.Entrypoint 3}}' "$2")" "$id"`,
    image,
    memberContainer(containerDir(spec)),
  )
  return readBinary(await runOk(context, host, reads(`inspect ${image}`, ask, { timeoutMs: 60_000 })))
}
