import { type Blob, type Ledger, Refusal } from './ledger.ts'

/** How DA behaves; a test may change it at any time. The texts of the refusals are celestia-node's (node.md: Celestia). */
export interface DaManner {
  /** Holds answers back, like a DA node that hangs. */
  silent: boolean
  /** Every answer comes so much later. */
  delayMs: number
  /** Like Celestia, it keeps only so many heights, and a submission waits for the next block. 0: like the local DA. */
  window: number
  /** With a window: heights below this one are gone too. */
  tail: number
  /** The DA node still syncs, so many heights behind its network. */
  behind: number
  /** The funds of every account. */
  balance: number
  /** The chain id of a Celestia network; '' for the local DA, whose header is empty. */
  network: string
  /** The DA node has lost its consensus node so many ms ago; 0 while it has one. */
  frozenMs: number
}

export type Permission = 'none' | 'read' | 'write'

export interface Served {
  readonly ledger: Ledger
  readonly manner: DaManner
  note(text: string): void
}

/** Throws unless the permission covers the method. */
export function refuseUnpermitted(method: string, has: Permission): void {
  const needs = method === 'blob.Submit' ? 'write' : 'read'
  if (has === 'write' || has === needs) return
  throw new Refusal(`missing permission to invoke '${method.replace(/^.*\./, '')}' (need '${needs}')`)
}

export async function call(da: Served, method: string, params: readonly unknown[]): Promise<unknown> {
  const { ledger, manner } = da
  switch (method) {
    case 'header.LocalHead':
      return headerAt(da, Math.max(1, ledger.head - manner.behind))
    case 'header.NetworkHead':
      return headerAt(da, ledger.head)
    case 'header.GetByHeight':
      return headerAt(da, heightIn(da, params[0]))
    case 'blob.GetAll': {
      const found = ledger.blobsAt(heightIn(da, params[0]), Array.isArray(params[1]) ? params[1] : [])
      if (found.length === 0 && manner.network === '') throw new Refusal('blob: not found')
      return found.length === 0 ? null : found
    }
    case 'blob.Submit':
      return submit(da, params[0])
    case 'state.Balance':
    case 'state.BalanceForAddress':
      if (manner.frozenMs > 0) throw new Refusal(noConsensus)
      return { denom: 'utia', amount: String(manner.balance) }
    case 'state.AccountAddress':
      if (manner.network === '') throw new Refusal(`method '${method}' not found`)
      return labAccount
    default:
      throw new Refusal(`method '${method}' not found`)
  }
}

const labAccount = 'celestia1lab'
const noConsensus = 'failed to query balance: rpc error: code = Unavailable desc = connection refused'

function headerAt({ ledger, manner: { network, frozenMs } }: Served, height: number) {
  if (network === '') return localHeaderAt(ledger, height)
  const time = new Date(Date.parse(ledger.timeAt(height)) - frozenMs).toISOString()
  return { header: { chain_id: network, height: String(height), time } }
}

const localHeaderAt = (ledger: Ledger, height: number) => ({
  header: { chain_id: '', height: 0, time: '0001-01-01T00:00:00Z' },
  commit: { height: 0 },
  dah: { row_roots: null, column_roots: null },
  height: String(height),
  chain_id: 'local-da',
  time: ledger.timeAt(height),
})

/** A height that DA has. */
function heightIn({ ledger: { head }, manner: { window, tail, behind } }: Served, asked: unknown): number {
  const height = Number(asked)
  if (!Number.isSafeInteger(height)) throw new Refusal('invalid height')
  if (height > head)
    throw new Refusal(
      window === 0
        ? 'given height is from the future'
        : `header: given height is from the future: networkHeight: ${head}, requestedHeight: ${height}`,
    )
  if (height > head - behind)
    throw new Refusal(
      `header: syncing in progress: localHeadHeight: ${head - behind}, requestedHeight: ${height}`,
    )
  if (window === 0) return height
  if (height === 0) throw new Refusal('height is equal to 0')
  const oldest = Math.max(tail, head - window)
  if (height < oldest) throw new Refusal(`requested header (${height}) is below Tail (${oldest})`)
  return height
}

async function submit({ ledger, manner, note }: Served, blobs: unknown): Promise<number> {
  if (!Array.isArray(blobs) || blobs.length === 0) throw new Refusal('state: no blobs provided')
  const height = ledger.add(blobs as Blob[])
  if (manner.window === 0) ledger.makeBlock()
  else await ledger.nextBlock()
  note(`blob.Submit ${blobs.length} blobs at height ${height}`)
  return height
}
