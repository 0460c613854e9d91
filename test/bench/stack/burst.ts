// Twenty transactions of 100 kB at once. Their submission is larger than nginx allows a POST by default.

import { setTimeout as sleep } from 'node:timers/promises'
import { keccak256, toBeHex, Wallet } from 'ethers'
import { labGenesis } from '../../../lab/genesis.ts'
import { connectOn } from '../../hosts/connect.ts'
import { addressOf } from '../../hosts/hosts.ts'
import { type Outcome, proxyHost, type Scene } from './scene.ts'
import { accounts, ask, finalizedAt } from './wallets.ts'

const [count, bytes] = [20, 100_000]
/** So many of them in one block exceed 1 MiB in base64. */
const overLimit = 8
const waitMs = 180_000

async function soon<T>(look: () => Promise<T | null | false>): Promise<T | undefined> {
  for (const endMs = Date.now() + waitMs; Date.now() < endMs; await sleep(1_000)) {
    const seen = await look()
    if (seen) return seen
  }
  return undefined
}

export async function burst({ hosts }: Scene): Promise<Outcome> {
  const proxy = connectOn(hosts.dir, proxyHost, addressOf(proxyHost), 8545)
  const fields = { chainId: labGenesis.config.chainId, gasPrice: 2e9, gasLimit: 1_100_000 }
  const blockOf = async (raw: string) => {
    await ask(proxy, 'eth_sendRawTransaction', raw)
    const receipt = () =>
      ask<{ blockNumber: string } | null>(proxy, 'eth_getTransactionReceipt', keccak256(raw))
    return Number((await soon(receipt))?.blockNumber)
  }
  // The users take their turns in order, so the last one has not yet read its nonce.
  const [payer, sender] = [accounts.at(-1) as Wallet, Wallet.createRandom()]
  const nonce = Number(await ask(proxy, 'eth_getTransactionCount', payer.address, 'pending'))
  await blockOf(await payer.signTransaction({ ...fields, nonce, to: sender.address, value: 10n ** 17n }))
  const large = { ...fields, to: toBeHex(0x3535, 20), data: `0x${'00'.repeat(bytes)}` }
  const signed = Array.from({ length: count }, (_, k) => sender.signTransaction({ ...large, nonce: k }))
  const [first = '', ...rest] = await Promise.all(signed)
  // The others wait in the pool for the first nonce, and then fit one block.
  const waiting = Promise.all(rest.map(blockOf))
  const blocks = (await Promise.all([waiting, sleep(5_000, first).then(blockOf)])).flat()
  const [last, minedMs] = [Math.max(...blocks), Date.now()]
  const inOneBlock = Math.max(...blocks.map((one) => blocks.filter((other) => other === one).length))
  const isFinal = await soon(async () => (await finalizedAt(proxy)) >= last)
  return {
    bytesInOneBlock: inOneBlock * bytes,
    finalAfterSeconds: isFinal ? Math.round((Date.now() - minedMs) / 1_000) : null,
    misses: [
      ...(inOneBlock < overLimit ? [`no block has more than ${inOneBlock} of the transactions`] : []),
      ...(isFinal ? [] : [`block ${last} of the burst did not become final`]),
    ],
  }
}
