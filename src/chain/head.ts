import type { Head } from '../step-kit/facts.ts'
import type { CommonContext, Host } from '../step-kit/step.ts'

/** Head height by GetState; null when the node does not answer. */
export async function heightOf(context: CommonContext, host: Host): Promise<number | null> {
  const state = await context.rpc(host).state()
  return state.kind === 'ok' ? state.value.lastBlockHeight : null
}

/**
 * Hash of one block, computed from its header's fields (node.md: Block hash); null when the node does not have it or
 * does not answer.
 */
export async function hashAt(context: CommonContext, host: Host, height: number): Promise<string | null> {
  const block = await context.rpc(host).block(height)
  return block.kind === 'ok' ? block.value.hash : null
}

/** Head height and the hash of that block, read one after the other; null when the node does not answer. */
export async function headOf(context: CommonContext, host: Host): Promise<Head | null> {
  const height = await heightOf(context, host)
  if (height === null || height === 0) return null
  const hash = await hashAt(context, host, height)
  return hash === null ? null : { height, hash }
}
