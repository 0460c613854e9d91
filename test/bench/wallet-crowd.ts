// Calls that wait at the proxy of its argument: transactions behind a gap in their nonces, by eth_sendRawTransactionSync.
// The proxy waits for 2,000 of them itself. It cannot read the other 1,000, which lack their `0x`, so those wait in the clients.
// Prints how often each answer came.

import { request } from 'node:http'
import { text } from 'node:stream/consumers'
import { toBeHex, Wallet } from 'ethers'
import { labGenesis } from '../../lab/genesis.ts'

const wallet = new Wallet(toBeHex(1, 32))
const transfer = { chainId: labGenesis.config.chainId, to: wallet.address, gasLimit: 21_000, gasPrice: 2e9 }
const raws = await Promise.all(
  Array.from({ length: 3_000 }, async (_, k) =>
    (await wallet.signTransaction({ ...transfer, nonce: 1_000_000 + k })).slice(k % 3 === 0 ? 2 : 0),
  ),
)

const ask = (raw: string) =>
  new Promise<string>((resolve, reject) =>
    request(
      process.argv[2] ?? '',
      { method: 'POST', headers: { 'content-type': 'application/json' } },
      (answer) => resolve(text(answer)),
    )
      .on('error', reject)
      .end(JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'eth_sendRawTransactionSync', params: [raw] })),
  ).then((answer) => String(JSON.parse(answer).error?.message).replaceAll(/0x\w+/g, 'HASH'))

const counts: Record<string, number> = {}
for (const said of await Promise.all(raws.map((raw) => ask(raw).catch(String))))
  counts[said] = (counts[said] ?? 0) + 1
process.stdout.write(JSON.stringify(counts))
