// `da.tx_signer`, as a double: a key is a file that holds its passphrase, and the consensus endpoint is a DA node.
import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { opened, type Route } from './chain/da-client.ts'
import type { Node } from './chain/node.ts'
import { NodeFailure, textOf } from './failure.ts'
import type { Settings } from './settings.ts'

/** The route over which a node submits. */
export const submitRoute = ({ config, txSignerToken }: Settings): Route =>
  config.txSigner === undefined
    ? config
    : {
        ...config,
        daAddress: `http://${config.txSigner.address}`,
        daAuthToken: txSignerToken ?? config.daAuthToken,
      }

/** Opens the keyring, and then the endpoint (node.md: DA signer). Throws NodeFailure. */
export async function openTxSigner({ settings, environment }: Node): Promise<void> {
  const { txSigner, aggregator } = settings.config
  if (txSigner === undefined || !aggregator) return
  const { address, keyringDir, backend, passphraseFile } = txSigner
  const failed = (what: string, why: unknown) =>
    new NodeFailure(`failed to create DA tx signer: ${what}: ${textOf(why)}`)
  const read = (what: string, path: string) => {
    try {
      return readFileSync(path, 'utf8').trim()
    } catch (thrown) {
      throw failed(what, thrown)
    }
  }
  const passphrase =
    environment.variables['EVNODE_DA_KEYRING_PASSPHRASE'] ||
    (passphraseFile && read('read keyring passphrase file', passphraseFile))
  const loading = `load key "${settings.txSignerKey}" from ${backend} keyring`
  const key = read(
    loading,
    resolve(settings.home, keyringDir, `keyring-${backend}/${settings.txSignerKey}.info`),
  )
  if (backend === 'file' && key !== passphrase) throw failed(loading, 'integrity check failed')
  const [, host = '', port] = /^(.*):(\d+)$/.exec(address) ?? []
  const socket = await opened(host, Number(port)).catch((thrown: unknown) => {
    throw failed('query DA signer account', thrown)
  })
  socket.destroy()
}
