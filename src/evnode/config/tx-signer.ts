// How evha starts a node that signs its own submissions to DA (node.md: DA signer).
import { resolve } from 'node:path'
import type { TxSigner } from './config.ts'
import type { ConfigChanges } from './text.ts'

/** The passphrase of `da.tx_signer`, for which the node has no flag. */
export const keyringVariable = 'EVNODE_DA_KEYRING_PASSPHRASE'

export const withoutTxSigner: ConfigChanges = { 'da.tx_signer.enabled': false }

/** The member's own keyring, and an endpoint that leads nowhere even if the member's is a socket's file. */
export const keyringOnly = (home: string, { keyringDir }: TxSigner): ConfigChanges => ({
  'da.tx_signer.enabled': true,
  'da.tx_signer.keyring_dir': resolve(home, keyringDir),
  'da.tx_signer.grpc_address': '127.0.0.1:1',
})
