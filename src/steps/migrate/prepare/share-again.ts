import type { FileChange } from '../../../check/preflight/starts/changes.ts'
import { copyEnvironment, copyPassphrase, modeAndOwner } from '../../../cluster/member/copy-environment.ts'
import { installContainer } from '../../../cluster/member/install-container.ts'
import { environmentFiles } from '../../../evnode/unit/environment.ts'
import { containerDir } from '../../../host/container/compose-file.ts'
import { isContained } from '../../../host/container/contained.ts'
import { containerFiles } from '../../../host/container/launcher.ts'
import { digests, readDigests } from '../../../host/files/files.ts'
import { fileExists } from '../../../host/files/swap.ts'
import { installBinary } from '../../../host/install-identity.ts'
import { passphraseFileOf } from '../../../host/service-user.ts'
import { digestIn, keepIfEdited, listStartFiles, versionIn } from '../../../host/start-files/start-files.ts'
import { readNodeFiles } from '../../../host/systemd/started-node.ts'
import { signerPath } from '../../../host/systemd/unit-files.ts'
import { digestInStream, sendFile } from '../../../host/transfer/send-file.ts'
import { onEach, runOk } from '../../../step-kit/run-command.ts'
import { fact, type Host, toPeers } from '../../../step-kit/step.ts'
import { sendKey } from '../copy-signer.ts'
import type { MigrationContext } from '../facts.ts'

/** Gives the peers what they share with the sequencer: binary, key, passphrase and environment. */
export async function shareAgain(context: MigrationContext, changes: readonly FileChange[]): Promise<void> {
  const { source, peers, runbook } = context
  const { unit } = await readNodeFiles(context, source)
  const { binarySha256, passphraseFile } = fact(context, 'check')
  const digestBefore = (path: string) =>
    digestIn(changes.find((one) => one.host === source && one.path === path)?.was ?? '')
  // A peer gets the new version only if it still has the source's old one.
  const copyIfUnchanged = async (peer: Host, from: string, to: string) => {
    if (digestBefore(from) === '' || !(await fileExists(context, source, from))) return
    const there = digestIn(versionIn(await listStartFiles(context, peer, [to]), to))
    if (there !== digestBefore(from))
      return there === '' ? undefined : context.tell(`${peer.spec.name} keeps its own ${to}`)
    const [mode = '', owner = ''] = (await runOk(context, peer, modeAndOwner(to))).split(' ')
    const mark = `${peer.spec.paths.evha}/sent.again`
    await sendFile(context, source, [peer], {
      name: from,
      path: from,
      sha256: digestInStream,
      to: () => ({ path: to, owner, mode, mark }),
    })
    context.tell(`${peer.spec.name}: evha has copied the new ${to} from ${source.spec.name}`)
  }
  await onEach(peers, async (peer) => {
    const { spec } = peer
    if (!isContained(spec, unit))
      await installBinary(
        context,
        source,
        peer,
        binarySha256,
        runbook.copy.binary ? digestBefore(source.spec.binary) : '',
      )
    else if (digestBefore(containerFiles(containerDir(source.spec)).compose) !== '')
      await installContainer(context, context.source, peer, unit)
    for (const { path } of environmentFiles(unit)) await copyIfUnchanged(peer, path, path)
    if (runbook.copy.passphrase === true)
      await copyIfUnchanged(
        peer,
        passphraseFileOf(source.spec, passphraseFile),
        passphraseFileOf(spec, passphraseFile),
      )
    const edit = changes.find((one) => one.host === peer && one.path === signerPath(spec))
    if (edit !== undefined)
      await runOk(
        context,
        peer,
        keepIfEdited(context, spec, edit.path, [
          digestIn(edit.was),
          ...readDigests(await runOk(context, source, digests([signerPath(source.spec)]))).values(),
        ]),
      )
  })
  await copyPassphrase(toPeers(context))
  await copyEnvironment(toPeers(context), unit)
  await sendKey(context)
}
