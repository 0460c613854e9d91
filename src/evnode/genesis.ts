import { usage } from '../base/errors.ts'
import { bytesField, objectIn, textField } from './json.ts'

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

/** Reads the text of a genesis.json. Throws EvhaError (usage). */
export function readGenesis(text: string): Genesis {
  const what = 'genesis.json'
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
