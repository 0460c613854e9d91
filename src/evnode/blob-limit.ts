// The node fills a block with transactions up to the size of a blob, and then adds to them (node.md: Blob limit).

/** Unless the node is built with another limit. */
const blobBytesMax = 5 * 2 ** 20

/** Beside its chain id a blob has the block's height, time and last hash, a signature and a key. */
const wrappingBytesMax = 224

/** The largest transaction whose block fits into a blob at every height, if it is alone there. */
export const transactionBytesMax = (chain: string): number => blobBytesMax - wrappingBytesMax - chain.length

/** The node's words when it gives up. They name no height. */
export const exceedsBlob = /item exceeds DA blob size limit/

/** null when the node has not measured the blob itself, but DA has refused it. */
export function sizesIn(error: string): { readonly bytes: number; readonly limit: number } | null {
  const [, bytes, limit] = /item size (\d+) exceeds max (\d+)/.exec(error) ?? []
  return bytes === undefined ? null : { bytes: Number(bytes), limit: Number(limit) }
}

/** The limit is no setting. The next whole MiB that leaves room for the header of the test application, which has its state. */
export const largerBuild = (bytes: number = blobBytesMax): string =>
  `build the node with -ldflags '-X github.com/evstack/ev-node/pkg/blobsize.defaultMaxBlobSizeStr=${Math.ceil(bytes / 2 ** 20 + 0.5) * 2 ** 20}'`
