// A second chain in the namespaces of the first. Its blobs have the node's format; conformance shows that the real node takes them.

import { createPublicKey, randomBytes, sign } from 'node:crypto'
import { encodeDataBlob, signBlock } from '../../lab/standin/chain/signed-block.ts'
import { privateKeyOf, type SigningKey } from '../../lab/standin/keys.ts'
import { daTarget } from '../../src/evnode/da.ts'
import { encodeHeaderBlob } from '../../src/evnode/da-blob.ts'
import type { Open } from '../../src/evnode/rpc/exchange.ts'
import { jsonRpc } from '../../src/evnode/rpc/json-rpc.ts'
import { namespacesOf } from '../site/blocks.ts'
import type { Sources } from '../site/site.ts'

const privateKey = privateKeyOf(randomBytes(32))
const key: SigningKey = {
  publicKey: createPublicKey(privateKey).export({ format: 'der', type: 'spki' }).subarray(-32),
  sign: (bytes) => sign(null, bytes, privateKey),
}
const hash = Buffer.alloc(32, 1).toString('base64')

/** The two blobs of one block, in base64. The block has a transaction. */
export function otherBlock(height: number, chainId = 'staging') {
  const parent = { height: height - 1, hash, dataHash: hash, appHash: hash }
  const timeNs = BigInt(Date.now()) * 1_000_000n
  const block = signBlock({ chainId, parent, timeNs, transactions: [btoa(`other=${height}`)] }, key)
  return {
    header: encodeHeaderBlob(block.header, key.publicKey, key.sign).toString('base64'),
    data: encodeDataBlob(block, key).toString('base64'),
  }
}

/** Returns a function that submits the blocks `first` to `last`, or only one part of them. The namespaces are in hex. */
export const otherChainOn =
  (open: Open, namespaces: { readonly header: string; readonly data: string }) =>
  async (first: number, last: number, items: readonly ('header' | 'data')[] = ['data', 'header']) => {
    const blocks = Array.from({ length: last - first + 1 }, (_, k) => otherBlock(first + k))
    for (const item of blocks.length === 0 ? [] : items) {
      const namespace = Buffer.from(namespaces[item], 'hex').toString('base64')
      const blobs = blocks.map((block) => ({
        namespace,
        data: block[item],
        share_version: 0,
        commitment: randomBytes(32).toString('base64'),
      }))
      const target = daTarget('http://localhost')
      const answer = await jsonRpc(open, target, { timeoutMs: 60_000 }, 'blob.Submit', [blobs, {}])
      if (answer.kind !== 'ok') throw new Error(`DA refuses the other chain: ${JSON.stringify(answer)}`)
    }
  }

/** The same on the DA and in the namespaces of a running chain. */
export const otherChainBeside = async (site: Sources) => otherChainOn(site.openDa, await namespacesOf(site))
