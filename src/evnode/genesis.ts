import { blocked, usage } from '../base/errors.ts'
import type { Problem } from './config/problems.ts'
import { bytesField, objectIn, objectOr, textField } from './json.ts'

/** The chain by its genesis.json. */
export interface Genesis {
  readonly chainId: string
  /** 32 bytes in base64; after a key rotation the chain's state has another one (node.md: Proposer). */
  readonly proposerAddress: string
  readonly initialHeight: number
  /** RFC 3339, as written. */
  readonly startTime: string
  /** The DA height from which a new node reads; 0 when the genesis names none. */
  readonly daStartHeight: number
  /** Forced transactions are collected over so many DA heights. */
  readonly daEpoch: number
}

/** null unless this is the genesis of a Cosmos chain. */
export function cosmosProblem(text: string): Problem | null {
  const file = objectOr(text) ?? {}
  if (!('app_state' in file) || 'proposer_address' in file) return null
  return {
    problem: 'it runs a Cosmos chain on ev-abci, which evha does not support',
    why: 'such a node signs with priv_validator_key.json and keeps its state elsewhere, so evha could neither fence it nor copy it',
    cure: 'keep the single sequencer',
  }
}

/** Reads the text of a genesis.json. Throws EvhaError (usage). */
export function readGenesis(text: string): Genesis {
  const what = 'genesis.json'
  const cosmos = cosmosProblem(text)
  if (cosmos !== null) throw blocked(`${cosmos.problem}: ${cosmos.why}`, cosmos.cure)
  const file = objectIn(text, what)
  const initialHeight = file['initial_height']
  if (typeof initialHeight !== 'number' || !Number.isSafeInteger(initialHeight) || initialHeight < 1) {
    throw usage(
      `${what}: initial_height is not a height`,
      'compare it with the genesis.json of the running sequencer',
    )
  }
  return {
    chainId: textField(file, 'chain_id', what),
    proposerAddress: bytesField(file, 'proposer_address', what, 32).toString('base64'),
    initialHeight,
    startTime: textField(file, 'start_time', what),
    daStartHeight: Number(file['da_start_height']) || 0,
    daEpoch: Number(file['da_epoch_forced_inclusion']) || 0,
  }
}
