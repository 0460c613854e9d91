// A second sender, whose transactions fill the pools without holding up those of the wallets.

import { toBeHex, Wallet } from 'ethers'
import { labGenesis } from '../../lab/genesis.ts'

export const rich = new Wallet(toBeHex(1, 32))
const sender = new Wallet(toBeHex(2, 32))
const transfer = { chainId: labGenesis.config.chainId, to: sender.address, gasLimit: 21_000, gasPrice: 2e9 }

export const funding = (nonce: number) => rich.signTransaction({ ...transfer, nonce, value: 10n ** 21n })

/** Signed transfers that no block takes, because the nonces before `firstNonce` never come. */
export const behindGap = (firstNonce: number, length: number): Promise<string[]> =>
  Promise.all(
    Array.from({ length }, (_, k) => sender.signTransaction({ ...transfer, nonce: firstNonce + k })),
  )
