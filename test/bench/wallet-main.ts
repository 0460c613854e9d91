// Wallets of ethers at the proxy, until stdin ends. Then it prints what they met, judged by the blocks of the highest client.
// Arguments: the proxy's URL, and those of the members' clients, which are read directly for comparison.

import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { FetchRequest, JsonRpcProvider, keccak256, toBeHex, toQuantity, Wallet } from 'ethers'
import { WebSocket } from 'ws'
import { labGenesis } from '../../lab/genesis.ts'

export interface WalletCount {
  readonly sent: number
  /** Accepted, and without a receipt until the wallet sent them again; and those that still wait behind one. */
  readonly lost: number
  readonly calls: number
  readonly failed: readonly string[]
  readonly longestCallMs: number
  readonly longestGapMs: number
  /** Each as `[seen, taken back]`. */
  readonly receipts: readonly number[]
  readonly heads: readonly number[]
  readonly direct: readonly number[]
}

interface Receipt {
  readonly transactionHash: string
  readonly blockHash: string
  readonly blockNumber: string
}

const [proxy = '', ...members] = process.argv.slice(2)
const { chainId } = labGenesis.config
const count = { sent: 0, lost: 0, calls: 0, failed: [] as string[], longestCallMs: 0, longestGapMs: 0 }
/** Lines of `NUMBER BLOCK TRANSACTION`. */
const seen = { receipts: new Set<string>(), heads: new Set<string>(), direct: new Set<string>() }
const head = { number: 0, atMs: Date.now() }
const waiting: { raw: string; since: number }[] = []
let [sends, reads] = [true, true]

function providerAt(url: string, from: number, timeout = 150_000) {
  const request = Object.assign(new FetchRequest(url), { timeout })
  request.setHeader('X-Forwarded-For', `192.0.2.${from}`)
  return new JsonRpcProvider(request, chainId, { staticNetwork: true })
}

async function call<T>(provider: JsonRpcProvider, method: string, ...params: unknown[]): Promise<T | null> {
  const beganMs = Date.now()
  count.calls++
  const result = await provider.send(method, params).catch((error: Error) => {
    count.failed.push(`${new Date().toISOString().slice(11, 19)} ${method}: ${error.message.slice(0, 120)}`)
    return null
  })
  count.longestCallMs = Math.max(count.longestCallMs, Date.now() - beganMs)
  return result
}

async function repeat(goesOn: () => boolean, everyMs: number, work: () => Promise<unknown>): Promise<void> {
  while (goesOn()) await Promise.all([work(), sleep(everyMs)])
}

function note(to: Set<string>, receipts: readonly Receipt[] | null): void {
  for (const one of receipts ?? [])
    to.add(`${Number(one.blockNumber)} ${one.blockHash} ${one.transactionHash}`)
}

const [own, wallet] = [providerAt(proxy, 0), new Wallet(toBeHex(1, 32))]
let nonce = await own.getTransactionCount(wallet.address, 'pending')

async function send(): Promise<void> {
  const raw = await wallet.signTransaction({
    chainId,
    nonce: nonce++,
    to: toBeHex(0x3535, 20),
    value: 1,
    gasLimit: 21_000,
    gasPrice: 2e9,
  })
  await call(own, 'eth_sendRawTransaction', raw)
  count.sent++
  waiting.push({ raw, since: head.number })
}

/** A transfer counts as lost after 200 blocks in which it was the next one. */
async function confirm(): Promise<void> {
  const number = Number(await call(own, 'eth_blockNumber'))
  count.longestGapMs = Math.max(count.longestGapMs, Date.now() - head.atMs)
  if (number > head.number) Object.assign(head, { number, atMs: Date.now() })
  for (let [next] = waiting; next !== undefined; [next] = waiting) {
    const receipt = await call<Receipt>(own, 'eth_getTransactionReceipt', keccak256(next.raw))
    if (receipt === null) {
      if (head.number - next.since < 200) return
      count.lost++
      next.since = head.number
      await own.send('eth_sendRawTransaction', [next.raw]).catch(() => undefined)
      return
    }
    note(seen.receipts, [receipt])
    if (Number(receipt.blockNumber) > head.number)
      Object.assign(head, { number: Number(receipt.blockNumber), atMs: Date.now() })
    waiting.shift()
    if (waiting[0] !== undefined) waiting[0].since = head.number
  }
}

async function subscribe(): Promise<void> {
  const socket = new WebSocket(proxy.replace('http', 'ws'))
  socket.on('open', () =>
    socket.send('{"jsonrpc":"2.0","id":1,"method":"eth_subscribe","params":["newHeads"]}'),
  )
  socket.on('message', (text) => {
    const block = JSON.parse(String(text)).params?.result
    if (block !== undefined && reads) seen.heads.add(`${Number(block.number)} ${block.hash}`)
  })
  await once(socket, 'close').catch(() => undefined)
}

await confirm()
void repeat(() => reads, 200, subscribe)
const direct = members.map((url) => providerAt(url, 0, 5_000))
const sending = repeat(() => sends, 300, send)
const reading = [
  repeat(() => reads, 300, confirm),
  // Enough addresses that one is at the leader's client.
  ...[1, 2, 3, 4]
    .map((from) => providerAt(proxy, from))
    .map((at) =>
      repeat(
        () => reads,
        1_000,
        async () => note(seen.receipts, await call(at, 'eth_getBlockReceipts', 'latest')),
      ),
    ),
  ...direct.map((at) =>
    repeat(
      () => reads,
      1_000,
      async () => note(seen.direct, await at.send('eth_getBlockReceipts', ['latest']).catch(() => null)),
    ),
  ),
]
await once(process.stdin.resume(), 'end')
sends = false
await sending
for (let left = 90; left > 0 && waiting.length > 0; left--) await sleep(1_000)
reads = false
await Promise.all([...reading, sleep(3_000)])

const heights = await Promise.all(direct.map((at) => at.getBlockNumber()))
const judge = providerAt(members[heights.indexOf(Math.max(...heights))] ?? '', 0)
const numbers = new Set(
  Object.values(seen).flatMap((lines) => [...lines].map((line) => Number.parseInt(line, 10))),
)
const blocks = await Promise.all(
  [...numbers].map((number) => judge.send('eth_getBlockByNumber', [toQuantity(number), false])),
)
const kept = new Set(blocks.map((block) => block?.hash))
const judged = (lines: Set<string>) => [
  lines.size,
  [...lines].filter((line) => !kept.has(line.split(' ')[1])).length,
]
const result: WalletCount = {
  ...count,
  lost: count.lost + waiting.length,
  receipts: judged(seen.receipts),
  heads: judged(seen.heads),
  direct: judged(seen.direct),
}
process.stdout.write(JSON.stringify(result), () => process.exit(0))
