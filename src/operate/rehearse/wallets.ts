// The users of an EVM chain. Their keys are made for one rehearsal, and have funds only in its genesis.

import { isObject } from '../../evnode/json.ts'
import type { Open } from '../../evnode/rpc/exchange.ts'
import { jsonRpc } from '../../evnode/rpc/json-rpc.ts'
import type { Limits, Users } from './users.ts'

/** ev-reth keeps 16 waiting transfers of each account. These last through the longest budget of a window. */
const accountCount = 100
/** Far above the usual base fees, and below the client's cap of one coin for a transaction. */
const maxFeePerGas = 5_000_000_000_000n

export async function newWallets() {
  // No other command should pay for loading it.
  const { addr, Transaction } = await import('micro-eth-signer')
  const accounts = Array.from({ length: accountCount }, () => ({ ...addr.random(), nonce: 0n }))
  const usersAt = (open: Open): Users => {
    const ask = (limits: Limits, method: string, ...params: string[]) =>
      jsonRpc(open, { host: '127.0.0.1', port: 8545, tls: false, path: '/' }, limits, method, params)
    let turn = 0
    return {
      async send(limits) {
        const [from, to] = [accounts[turn % accountCount], accounts[++turn % accountCount]]
        const id = await ask(limits, 'eth_chainId')
        if (from === undefined || to === undefined || id.kind !== 'ok') return null
        const fields = {
          chainId: BigInt(String(id.value)),
          nonce: from.nonce,
          to: to.address,
          value: 1n,
          maxFeePerGas,
        }
        // Without added randomness a transfer whose answer was lost is the same one at the account's next turn.
        const signed = Transaction.prepare(fields, false).signBy(from.privateKey, false)
        const sent = await ask(limits, 'eth_sendRawTransaction', signed.toHex())
        const isKnown = sent.kind === 'refused' && /already known|nonce too low/.test(sent.message)
        if (sent.kind !== 'ok' && !isKnown) return null
        from.nonce += 1n
        return signed.hash.replace(/^(0x)?/, '0x')
      },
      async has(hash, limits) {
        const receipt = await ask(limits, 'eth_getTransactionReceipt', hash)
        return receipt.kind === 'ok' && isObject(receipt.value) && receipt.value['status'] === '0x1'
      },
    }
  }
  return { addresses: accounts.map(({ address }) => address), usersAt }
}
