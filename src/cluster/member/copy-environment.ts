import { changes, reads, script } from '../../base/command.ts'
import { environmentFiles } from '../../evnode/unit/environment.ts'
import type { Unit } from '../../evnode/unit/unit.ts'
import { digests, readDigests } from '../../host/files/files.ts'
import { type MemberFacts, passphraseFileOf } from '../../host/service-user.ts'
import { sendFile } from '../../host/transfer/send-file.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { onEach, runOk } from '../../step-kit/run-command.ts'
import { type Between, fact, type Host, hostsAt } from '../../step-kit/step.ts'
import { copiedDir } from '../keys/marks.ts'
import { copyCarried, copyWhereMissing } from './carried-files.ts'
import { kmsFilesOf } from './install-container.ts'

/** A file of the unit's environment that the source has and a peer lacks. */
interface MissingFile {
  readonly peer: Host
  readonly path: string
  readonly sha256: string
}

/** The environment files that the members' unit needs and a peer lacks; a peer's own file stays. */
export async function environmentLacking(
  context: Between<MemberFacts>,
  unit: Unit,
): Promise<readonly MissingFile[]> {
  const paths = [
    ...environmentFiles(unit).map(({ path }) => path),
    ...(await kmsFilesOf(context, context.from, unit)),
  ]
  if (paths.length === 0) return []
  const found = await onEach(hostsAt(context), async (host) =>
    readDigests(await runOk(context, host, digests(paths))),
  )
  const here = found[context.from.spec.name] ?? new Map<string, string>()
  return context.to.flatMap((peer) =>
    [...here]
      .filter(([path]) => found[peer.spec.name]?.has(path) === false)
      .map(([path, sha256]) => ({ peer, path, sha256 })),
  )
}

/** Environment files are copied with owner and mode, because they may hold secrets. The files that settings name follow. */
export async function copyEnvironment(context: Between<MemberFacts>, unit: Unit): Promise<void> {
  const { from: source } = context
  const lacking = await environmentLacking(context, unit)
  for (const path of new Set(lacking.map((one) => one.path))) {
    const [mode = '', owner = ''] = (await runOk(context, source, modeAndOwner(path))).split(' ')
    const peers = lacking.filter((one) => one.path === path)
    await sendFile(
      context,
      source,
      peers.map(({ peer }) => peer),
      {
        name: path,
        path,
        sha256: peers[0]?.sha256 ?? '',
        to: (spec) => ({ path, owner, mode, mark: `${copiedDir(spec)}${path}` }),
      },
    )
  }
  await copyCarried(context)
}

/** Copies the source's passphrase to each peer that lacks it, when the runbook allows that. */
export async function copyPassphrase(context: Between<MemberFacts>): Promise<void> {
  if (context.runbook.copy.passphrase !== true) return
  const pathOn = (spec: NodeSpec) => passphraseFileOf(spec, fact(context, 'check').passphraseFile)
  if (pathOn(context.from.spec) !== '') await copyWhereMissing(context, 'the passphrase', pathOn)
}

export const modeAndOwner = (path: string) =>
  reads(`see mode and owner of ${path}`, ['stat', '-c', '%a %U:%G', '--', path])

export const removeEnvironment = (spec: NodeSpec) =>
  changes(
    'remove the environment files that evha brought',
    script(
      `if [ ! -d "$1" ]; then exit 0; fi
find "$1" -type f | while IFS= read -r mark; do rm -f -- "\${mark#"$1"}" "$mark"; done
rm -rf -- "$1"`,
      copiedDir(spec),
    ),
  )
