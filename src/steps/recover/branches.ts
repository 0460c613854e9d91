// Which stores have the same blocks, and which of them the world outside the cluster has.
import { firstOther } from '../../chain/first-other.ts'

/** A store, a full node or DA. */
export interface Holder {
  readonly name: string
  readonly head: number
  /** Empty when it does not tell. Only DA can have two. */
  hashesAt(height: number): Promise<readonly string[]>
}

/** Stores with the same blocks, as far as each reaches. */
export interface Branch {
  /** The highest first. */
  readonly stores: readonly [Holder, ...Holder[]]
  /** By name of DA or a full node: the first height at which that one has another block. */
  readonly contradicted: ReadonlyMap<string, number>
}

export interface Compared {
  /** The one to continue first: the highest that nothing published contradicts, otherwise the highest. */
  readonly branches: readonly Branch[]
  /** The first height known to have two blocks; null without a fork. */
  readonly forkAt: number | null
}

/** The first height at which `other` has a block that the store does not have. */
const parting = (store: Holder, other: Holder) =>
  firstOther(
    async (height) => {
      const others = await other.hashesAt(height)
      const [own] = others.length === 0 ? [] : await store.hashesAt(height)
      return own === undefined ? null : others.every((hash) => hash === own)
    },
    Math.min(store.head, other.head),
  )

/** Of equally high stores the earlier one comes first. */
export async function compareStores(
  stores: readonly Holder[],
  published: readonly Holder[],
): Promise<Compared> {
  const branches: { stores: [Holder, ...Holder[]]; contradicted: Map<string, number> }[] = []
  const forks: number[] = []
  for (const store of stores.toSorted((a, b) => b.head - a.head)) {
    const [outside, inside] = await Promise.all([
      Promise.all(published.map(async (one) => [one.name, await parting(store, one)] as const)),
      Promise.all(branches.map(({ stores: [top] }) => parting(store, top))),
    ])
    const contradicted = new Map(outside.flatMap(([name, at]) => (at === null ? [] : [[name, at] as const])))
    forks.push(...contradicted.values(), ...inside.filter((at) => at !== null))
    // A store that ends below the fork can still follow the published branch.
    const same = branches.find((one, k) => inside[k] === null && one.contradicted.size === contradicted.size)
    if (same === undefined) branches.push({ stores: [store], contradicted })
    else same.stores.push(store)
  }
  return {
    branches: branches.toSorted((a, b) => Math.sign(a.contradicted.size) - Math.sign(b.contradicted.size)),
    forkAt: forks.length === 0 ? null : Math.min(...forks),
  }
}

/** So many blocks from the fork on are looked for, to tell who has a branch. */
const lookedFor = 64

async function hasBranch(other: Holder, store: Holder, from: number): Promise<boolean> {
  const last = Math.min(store.head, other.head)
  const heights = Array.from({ length: Math.min(lookedFor, last - from + 1) }, (_, k) => from + k)
  for (const height of last < from ? [] : [last, ...heights]) {
    const [[own = ''], others] = await Promise.all([store.hashesAt(height), other.hashesAt(height)])
    if (others.includes(own)) return true
  }
  return false
}

/** One sentence for each branch; none without a fork. */
export async function branchesInWords(
  { branches, forkAt }: Compared,
  published: readonly Holder[],
): Promise<string[]> {
  if (forkAt === null) return []
  return Promise.all(
    branches.map(async ({ stores, contradicted }) => {
      const [top] = stores
      const names = stores.map(({ name }) => name).join(', ')
      const outside = await Promise.all(
        published.map(async (one) => {
          const [has, at] = [await hasBranch(one, top, forkAt), contradicted.get(one.name)]
          if (at === undefined)
            return `${one.name} ${has ? 'has it' : 'has no block of it, as far as evha has read'}`
          return `${one.name} has ${has ? 'it, and also ' : ''}another block ${at}`
        }),
      )
      return top.head < forkAt
        ? `the chain forks at block ${forkAt}; the store of ${names} ends below that, at ${top.head}`
        : [`the chain forks at block ${forkAt}; the branch of ${names} ends at ${top.head}`, ...outside].join(
            '; ',
          )
    }),
  )
}
