import { isUtf8 } from 'node:buffer'
import { advice, cited } from '../../base/advice.ts'
import { reads, script } from '../../base/command.ts'
import { Secret } from '../../base/secret.ts'
import { pointless } from '../../cluster/found.ts'
import { sharersOf } from '../../cluster/member/version/shared-files.ts'
import { beside } from '../../cluster/member/version/swap.ts'
import { signerFile } from '../../evnode/config/effective.ts'
import { openKey, passphraseIn, sealKey } from '../../evnode/signer-key.ts'
import { nodeCommand, passphraseFileIn } from '../../evnode/unit/unit.ts'
import { installInOrder } from '../../host/files/install-file.ts'
import { passphraseFileOf } from '../../host/service-user.ts'
import { readNodeFiles } from '../../host/systemd/started-node.ts'
import { onEach, runOk } from '../../step-kit/run-command.ts'
import { fact, type NodesContext, type StepContext } from '../../step-kit/step.ts'
import type { KeyFiles, RestartFacts } from './facts.ts'

const bytesMax = 4_096

/** Throws for a file that holds no passphrase, or one that no person could type again. */
export async function readNewPassphrase({ ops }: Pick<StepContext, 'ops'>, path: string): Promise<string> {
  const bytes = await ops.readHere(path)
  const text =
    bytes.length <= bytesMax && isUtf8(bytes) ? passphraseIn(bytes.toString().replace(/^\uFEFF/, '')) : ''
  if (text !== '' && !/\p{Cc}/u.test(text)) return text
  throw pointless(
    `${path} holds no passphrase`,
    `write one line of UTF-8 text into it, of at most ${bytesMax} bytes`,
  )
}

/** Where each member has its key and its passphrase. */
export const findKeyFiles = (context: NodesContext): Promise<Record<string, KeyFiles>> =>
  onEach(context.nodes, async (host) => {
    const files = await readNodeFiles(context, host)
    const passphraseFile = passphraseFileOf(host.spec, passphraseFileIn(nodeCommand(files.unit)))
    const sharers = await sharersOf(context, host, passphraseFile)
    if (sharers === '') return [signerFile(files), passphraseFile]
    throw pointless(
      `${host.spec.name}: ${sharers} reads ${passphraseFile} too, and would not start with a new passphrase`,
      `point ${sharers} to a copy of that file, then: systemctl daemon-reload`,
    )
  })

const readOwn = (path: string) =>
  reads(`read ${path}`, script('. no-links.sh\nopen_file "$1"\ncat "$opened"', path), { sensitive: true })

/** Installs each member's key under the new passphrase, and that passphrase, beside the present files. */
export async function installPassphrase(context: StepContext<RestartFacts>, path: string): Promise<void> {
  const passphrase = await readNewPassphrase(context, path)
  // Members with the same key keep equal files.
  const sealed = new Map<string, string>()
  for (const host of context.nodes) {
    const { name } = host.spec
    const [keyPath = '', passphrasePath = ''] = fact(context, 'check').keyFiles?.[name] ?? []
    const read = (file: string) => runOk(context, host, readOwn(file))
    const key = openKey(await read(keyPath), passphraseIn(await read(passphrasePath)))
    if (key === null)
      throw pointless(
        `${name}: ${passphrasePath} does not decrypt ${keyPath}, so the node would not start again`,
        advice`no node was restarted; ${cited('abort')} ends this restart. Write the present passphrase into that file, then type the command again`,
      )
    const publicKey = key.subarray(-32).toString('hex')
    const text = sealed.get(publicKey) ?? sealKey(key, passphrase)
    sealed.set(publicKey, text)
    key.fill(0)
    await installInOrder(context, host, [
      { path: beside(keyPath).next, text: new Secret(text), mode: 0o600, owner: '' },
      { path: beside(passphrasePath).next, text: new Secret(`${passphrase}\n`), mode: 0o600, owner: '' },
    ])
  }
}
