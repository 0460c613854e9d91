/** The parts of a block that an executor needs. */
export interface Executable {
  readonly height: number
  /** Nanoseconds since 1970, in decimal. */
  readonly timeNs: string
  /** Base64. */
  readonly transactions: readonly string[]
  /** The state before it, base64. */
  readonly appHash: string
}

/** Computes the state after blocks: the test application's own, or an execution client. States are base64. */
export interface Executor {
  /**
   * True when a block is executed before its signature, as the real node always does. A lenient stand-in's own state
   * takes only committed blocks.
   */
  readonly executesFirst: boolean
  /** The state before the first block. Throws NodeFailure. */
  init(): Promise<string>
  /** The state after a block. Throws NodeFailure when it cannot be had. */
  execute(block: Executable): Promise<string>
  /** Brings it forward or back to a height of the store before the node starts its work. Throws NodeFailure. */
  syncTo(height: number, stop: AbortSignal): Promise<void>
  /** Transactions that arrived at the executor itself. */
  transactions(): Promise<readonly Buffer[]>
  /** The end of the process. */
  end(): void
}
