import { storeTree } from '../../../src/host/files/tree.ts'
import { difference } from '../../../src/host/listing/manifest.ts'
import { packStore } from '../../../src/host/transfer/store.ts'
import { contentHere } from '../../host/listed-here.ts'
import { locally, nodeIn } from '../../host/locally.ts'

const treeOf = (home: string) => storeTree({ ...nodeIn(home), home })

/** Every file of a home's store by its content, listed like on a host. */
export const contentsOf = (home: string) => contentHere(treeOf(home))

/** The number of differing files between two stores by evha's check; with any, evha starts nothing. */
export function differing(one: string, other: string): number {
  const { toCopy, toRemove } = difference(contentsOf(one), contentsOf(other))
  return toCopy.length + toRemove.length
}

/** The number of bytes that evha sends for the whole store of a home. */
export function packedBytes(home: string): number {
  const paths = [...contentsOf(home).keys()]
  return locally(packStore(treeOf(home), paths, true, 60_000)).stdout.length
}
