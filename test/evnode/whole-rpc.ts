// The questions to a node that only tests ask.
import { wholeOf } from '../../src/evnode/block.ts'
import { isObject, type Json } from '../../src/evnode/json.ts'
import { exchange, withoutEmpty } from '../../src/evnode/rpc/exchange.ts'
import { type Answer, ask, known, nodeRpc, type Open, type RpcOptions } from '../../src/evnode/rpc/rpc.ts'

export function wholeRpc(open: Open, options: RpcOptions) {
  const call = <T>(path: string, body: Json, read: (answer: Json) => T | undefined) =>
    ask(open, options, path, body, read)
  return {
    ...nodeRpc(open, options),
    storeInfo: async () => known(await call('StoreService/GetP2PStoreInfo', {}, storesIn)),
    /** The proposer address in the node's genesis, base64. */
    signerAddress: async () =>
      known(
        await call('ConfigService/GetSignerInfo', {}, ({ address }) =>
          typeof address === 'string' ? address : undefined,
        ),
      ),
    ready: async (): Promise<Answer<{ readonly ready: boolean; readonly reason: string }>> => {
      const answer = await plain(open, options, '/health/ready')
      if (answer.kind !== 'answer') return answer
      return { kind: 'ok', value: { ready: answer.status === 200, reason: answer.body.trim().slice(0, 200) } }
    },
    live: async (): Promise<Answer<boolean>> => {
      const answer = await plain(open, options, '/health/live')
      return answer.kind === 'answer' ? { kind: 'ok', value: answer.status === 200 } : answer
    },
  }
}

async function plain(open: Open, { timeoutMs, signal }: RpcOptions, path: string) {
  const answer = await exchange(open, { method: 'GET', path, timeoutMs, signal })
  return answer.kind === 'answer' ? answer : withoutEmpty(answer)
}

/** The newest entry of one of the node's P2P stores. Its height may be above the block store's (node.md: RPC). */
interface StoreHead {
  readonly height: number
  /** base64. */
  readonly hash: string
  readonly timeMs: number
}

/** GetP2PStoreInfo, or undefined for another shape. */
function storesIn({ stores }: Json): { header: StoreHead; data: StoreHead } | undefined {
  if (!Array.isArray(stores)) return undefined
  const header = headOf(stores, 'Header Store')
  const data = headOf(stores, 'Data Store')
  return header === undefined || data === undefined ? undefined : { header, data }
}

function headOf(stores: readonly unknown[], label: string): StoreHead | undefined {
  const store = stores.find((one) => isObject(one) && one['label'] === label)
  const head = isObject(store) ? store['head'] : undefined
  if (!isObject(store)) return undefined
  // An empty store has no head.
  if (!isObject(head)) return { height: 0, hash: '', timeMs: Number.NaN }
  const height = wholeOf(head['height'])
  if (height === undefined || typeof head['hash'] !== 'string') return undefined
  return { height, hash: head['hash'], timeMs: Date.parse(String(head['time'])) }
}
