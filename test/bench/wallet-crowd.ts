// Calls that wait at the proxy of its argument: transactions behind a gap in their nonces, by eth_sendRawTransactionSync.
// It takes 2,000 of the 3,000. Every third lacks its `0x`: the proxy cannot read it, so it waits in a client or in the slow lane.
// Prints how often each answer came.

import { request } from 'node:http'
import { text } from 'node:stream/consumers'
import { behindGap } from './behind-gap.ts'

const raws = (await behindGap(1_000_000, 3_000)).map((raw, k) => raw.slice(k % 3 === 0 ? 2 : 0))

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
