import { rethrowIfStopped } from '../base/errors.ts'
import type { ExecutionBlock, ExecutionRpc } from '../evnode/rpc/execution-rpc.ts'
import type { Answer, Missing } from '../evnode/rpc/rpc.ts'
import type { ClientStand, ClientStands } from '../step-kit/facts.ts'
import type { CommonContext } from '../step-kit/step.ts'

/** A client's answers to two questions. */
export interface ClientSaid {
  readonly latest: Answer<ExecutionBlock>
  /** The block with the requested number. */
  readonly asked: Answer<ExecutionBlock> | Missing
}

/**
 * Asks for the newest block and one more in one round trip. When the host cannot be reached, the client counts as
 * silent. `rpc`: null for an address that is no URL.
 */
export async function askClient(
  { signal }: Pick<CommonContext, 'signal'>,
  rpc: ExecutionRpc | null,
  number: number,
): Promise<ClientSaid> {
  if (rpc === null) return { latest: noUrl, asked: noUrl }
  try {
    const [latest, asked] = await Promise.all([rpc.latest(), rpc.block(number)])
    return { latest, asked }
  } catch (thrown) {
    rethrowIfStopped(thrown, signal)
    const silent = { kind: 'closed', why: 'its host does not answer' } as const
    return { latest: silent, asked: silent }
  }
}

const noUrl = { kind: 'garbled', why: 'its address is not a URL' } as const

/** The client with which the others are compared. */
export interface Reference {
  /** The name of its node. */
  readonly of: string
  /** The known hashes by number. */
  readonly hashes: ReadonlyMap<number, string>
}

/**
 * Compares a client with the reference at block `last`: it must have that very block, or end below it with a block of
 * the same chain. `below` says what is wrong with a client that ends there; '' when nothing is.
 */
export function standOf(
  said: ClientSaid,
  last: number,
  reference: Reference,
  below: (height: number) => string,
): ClientStand {
  const { asked, latest } = said
  const height = latest.kind === 'ok' ? latest.value.number : null
  if (asked.kind === 'ok') {
    const { hash } = asked.value
    return { height: Math.max(height ?? 0, last), hash, why: otherBlock(last, hash, reference) }
  }
  if (asked.kind !== 'missing') return { height, hash: null, why: `its execution client ${silence(asked)}` }
  if (latest.kind !== 'ok')
    return { height: null, hash: null, why: `its execution client ${silence(latest)}` }
  const { number, hash } = latest.value
  if (number >= last)
    return {
      height,
      hash: null,
      why: `its execution client is at block ${number} and does not have block ${last}`,
    }
  return { height, hash, why: below(number) || otherBlock(number, hash, reference) }
}

function otherBlock(number: number, hash: string, { of, hashes }: Reference): string {
  const there = hashes.get(number)
  if (there === undefined)
    return `block ${number} of its execution client cannot be compared: the client of ${of} does not return that block`
  if (there === hash) return ''
  return `its execution client has a different block ${number} (${short(hash)}) from the client of ${of} (${short(there)})`
}

const short = (hash: string) => `${hash.slice(0, 6)}…${hash.slice(-2)}`

/** Several clients in a few words: how many have block `last`, and which end below it. */
export function standsInWords(stands: ClientStands, last: number): string {
  const all = Object.entries(stands)
  const good = all.filter(([, { why }]) => why === '')
  const below = good.flatMap(([name, { height }]) =>
    height === null || height >= last ? [] : [`${name} ends ${last - height} below it`],
  )
  return [`${good.length} of ${all.length} have the chain up to block ${last}`, ...below].join('; ')
}

/** The clients with a problem, as `name: why`. */
export const wrongIn = (stands: ClientStands): readonly (readonly [name: string, why: string])[] =>
  Object.entries(stands).flatMap(([name, { why }]) => (why === '' ? [] : [[name, why] as const]))

/** A missing answer in words. */
export function silence(answer: Exclude<Answer<unknown>, { kind: 'ok' }> | Missing): string {
  switch (answer.kind) {
    case 'timeout':
      return `does not answer within ${answer.afterMs / 1_000} s`
    case 'closed':
      return `does not answer${answer.why === '' ? '' : ` (${answer.why})`}`
    default:
      return 'answers, but not as an execution client does'
  }
}
