import type { WindowPart } from '../base/names.ts'

/** The duration of each part of one window, ms; a part that was not reached is absent. */
export type WindowTimes = Readonly<Partial<Record<WindowPart, number>>>

/** Windows on this workstation with nodes of the same kind, the newest first. */
export interface SeenWindows {
  readonly times: readonly WindowTimes[]
  /** The time to replay a block to an execution client, ms, for each run that measured it; absent when none did. */
  readonly replayMsPerBlock?: readonly number[]
  /** The pace of the newest cluster, and the downtime of the newest rollback. */
  readonly blockEveryMs?: number | undefined
  readonly rollbackMs?: number | undefined
  readonly from: Source
}

/** The source of a figure: a rehearsal, this run, an earlier run on these hosts, or the usual value for the node. */
export type Source = 'rehearsal' | 'measured here' | 'earlier run' | 'default'

/** One part of the window, with the prediction and its source. */
export interface PredictedPart {
  readonly name: WindowPart
  readonly p50Ms: number
  readonly p95Ms: number
  readonly source: Source
}

/** What a store of many tables costs the node (node.md: Opening a store). */
export interface Opening {
  readonly tables: number
  /** To open and close it once, on the slowest peer. */
  readonly ms: number
  readonly source: Source
  /** ISO. */
  readonly at: string
}

export interface Replay {
  readonly blocks: number
  /** The usual pace. */
  readonly msPerBlock: number
  /** The slowest client's pace; absent from an evha that did not measure it separately. */
  readonly slowMsPerBlock?: number
  /** Where the pace was measured. */
  readonly source: Source
}

/** A time without blocks, given by the two blocks around it. */
export interface Downtime {
  readonly lastHeight: number
  /** Epoch ms, by the blocks' own times. */
  readonly lastBlockTimeMs: number
  readonly firstBlockTimeMs: number
}

/** How a build has stopped as the sequencer of a throwaway chain, with blocks that DA had not taken; or why that is unknown. */
export type StopTrial =
  | {
      readonly stopMs: number
      /** The opening of its store afterwards. The window needs that only for a node that does not close its store. */
      readonly openMs: number
      readonly closesItself: boolean
      /** It does not log that it only waits for DA, so evha cannot end that wait. `stopMs` is then the node's own limit. */
      readonly waitsUnseen?: true
    }
  | { readonly untried: string }
