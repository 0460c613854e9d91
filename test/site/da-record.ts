import { type BlobContent, contentsAt, type DaCall, type Item } from '../../lab/da/blob-content.ts'
import { Secret } from '../../src/base/secret.ts'
import { daClient, daTarget, isPruned } from '../../src/evnode/da.ts'
import type { Open } from '../../src/evnode/rpc/exchange.ts'
import { jsonRpc } from '../../src/evnode/rpc/json-rpc.ts'

const [address, timeoutMs] = ['http://localhost', 10_000]

/** What the witness has read on DA. It leaves out other chains' blobs. */
export class DaRecord {
  /** DA heights that were gone before it could read them. */
  readonly pruned = new Set<number>()
  readonly #open: Open
  readonly #token: Secret
  readonly #has = { header: new Set<number>(), data: new Set<number>() }
  #daHeight = 0
  #newest: { readonly daHeight: number; readonly text: string } | undefined

  constructor(open: Open, token: string) {
    this.#open = open
    this.#token = new Secret(token)
  }

  lacks(height: number): Item | undefined {
    return (['header', 'data'] as const).find((item) => !this.#has[item].has(height))
  }

  /** The new blobs, and whether DA has lost the earlier ones. */
  async read(
    namespaces: readonly string[],
    chain: string,
  ): Promise<{ blobs: BlobContent[]; beganAnew: boolean }> {
    const call: DaCall = (method, params) =>
      jsonRpc(this.#open, daTarget(address), { timeoutMs, bearer: this.#token }, method, params)
    const blobs: BlobContent[] = []
    const head = await daClient(this.#open, { address, timeoutMs, authToken: this.#token }).head()
    if (head.kind !== 'ok') return { blobs, beganAnew: false }
    // A local DA begins anew after a restart, and may have passed its old height since.
    const again = this.#newest && (await contentsAt(call, this.#newest.daHeight, namespaces))
    const beganAnew =
      head.value < this.#daHeight ||
      (again?.kind === 'ok' && JSON.stringify(again.value) !== this.#newest?.text)
    if (beganAnew) [this.#daHeight, this.#newest] = [0, undefined]
    for (; this.#daHeight < head.value; this.#daHeight += 1) {
      const daHeight = this.#daHeight + 1
      const answer = await contentsAt(call, daHeight, namespaces)
      if (isPruned(answer)) this.pruned.add(daHeight)
      else if (answer.kind !== 'ok') break
      else if (answer.value.length > 0) {
        this.#newest = { daHeight, text: JSON.stringify(answer.value) }
        blobs.push(...answer.value.filter(({ chainId }) => chainId === chain))
      }
    }
    for (const { item, height, isEmpty } of blobs) {
      this.#has[item].add(height)
      if (isEmpty) this.#has.data.add(height)
    }
    return { blobs, beganAnew }
  }
}
