import type { Failure } from '../base/errors.ts'
import type { HookName, WindowPart } from '../base/names.ts'
import type { StandingName } from './standing.ts'

/** Why a run goes back to the single sequencer. */
export type ReturnCause =
  'operator' | 'failure' | 'budget' | 'declined' | 'interrupted' | 'deadMan' | 'signedTwice'

/** The content of an approval: the digest of the gate's bound fields, and the typed chain id. */
export interface Approval<G extends string = string> {
  readonly gate: G
  readonly chain: string
  /** sha256 over the bound fields of the gate's evidence. */
  readonly digest: string
  /** How it was approved: `terminal` or `--confirm`. */
  readonly by: string
}

/** Heights with two different headers from the proposer, and their proof. */
export interface SignedTwice {
  readonly heights: readonly number[]
  /** Each hash and where it was seen, as sentences. */
  readonly seen: readonly string[]
  /** The headers' hashes with their signatures, plain JSON. */
  readonly proofs: readonly unknown[]
}

/** The memory of a run between two events. Plain JSON, rebuilt by replaying the journal. */
export interface RunContext<S extends string = string, G extends string = string> {
  readonly chain: string
  readonly source: string
  readonly nodes: number
  /** The number of the cutover attempt; a return starts the next one. */
  readonly attempt: number
  /** The result of each step, by name; facts of the window last only for their attempt. */
  readonly facts: Readonly<Partial<Record<S, unknown>>>
  /** The digest of the bound fields that each gate showed last. */
  readonly evidence: Readonly<Partial<Record<G, string>>>
  readonly approvals: Readonly<Partial<Record<G, Approval<G>>>>
  /** The last failure, until a retry or a resume clears it. */
  readonly failure: Failure | null
  readonly returnCause: ReturnCause | null
  /** The failure that turned the run back; the steps of the way back do not clear it. */
  readonly returnFailure: Failure | null
  readonly signedTwice: SignedTwice | null
  /**
   * A rollback was approved, or every writer was stopped after the commit. Members may be down already, so only the
   * rollback can follow.
   */
  readonly rollbackBegan: boolean
}

/** The input of a new run. */
export type RunInput = Pick<RunContext, 'chain' | 'source' | 'nodes'>

export type MachineEvent =
  /** The operator approved a gate; valid only while the gate shows this digest. */
  | ({ readonly type: 'APPROVE' } & Approval)
  | { readonly type: 'DECLINE'; readonly gate: string }
  /** The window took longer than its budget, before the point of no return. */
  | { readonly type: 'BUDGET_SPENT'; readonly failure?: Failure }
  /** The source's dead-man has restored the single sequencer, or is about to. */
  | { readonly type: 'DEAD_MAN'; readonly failure: Failure }
  /** The watch has found a height with two signatures. */
  | ({ readonly type: 'SIGNED_TWICE'; readonly failure: Failure } & SignedTwice)
  /** The operator wants the single sequencer back, before the point of no return. */
  | { readonly type: 'ABORT' }
  /** The operator wants the single sequencer back after the point of no return. */
  | { readonly type: 'ROLLBACK' }
  /** Something that the rollback needs is out of sight and does not return by itself. */
  | { readonly type: 'UNSEEN' }
  /** evha was started again on this run, which makes every approval void. */
  | { readonly type: 'RESUME'; readonly windowOverran: boolean }
  /** A step is about to take a node down. It counts only if a resume has made the gate's approval void. */
  | { readonly type: 'ASK_AGAIN' }
  /** The operator pressed Ctrl-C. */
  | { readonly type: 'INTERRUPT' }
  /** The runner repeats the state's work. */
  | { readonly type: 'RETRY' }
  /** After a return: seed again, with all approvals void. */
  | { readonly type: 'NEXT_ATTEMPT' }

/** A possible result of a run. */
export interface Outcome {
  readonly name: string
  /** To the run's goal, back to its beginning, or to a human; the exit code is 0, 5 or 6. */
  readonly went: 'well' | 'back' | 'nowhere'
  /** The result as a sentence, with a placeholder for the chain. */
  readonly tells: string
}

/** The question at a gate. */
export interface Question {
  /** The phase that the gate opens or ends. */
  readonly of: Exclude<Phase, 'gate'>
  readonly title: string
  /** The effect of typing the chain id, and of the other answers. */
  readonly typing: string
  /** What an approval gives up. */
  readonly givesUp: string
  /** The word for a no, and where it leads; absent when the gate can only be approved or wait. */
  readonly no?: { readonly typed: string; readonly leads: 'back' | 'forward' }
  /** The next gate, which asks while the chain is down; an approval here needs somebody who can answer there. */
  readonly leadsTo?: string
  /** The operator's hook before an approval counts; its failure stops the run. */
  readonly lastHook?: HookName
}

/**
 * The meaning of a state, so that no other code needs its name: its sentence, its phase, the situation on the hosts. On
 * an edge: what becomes irreversible.
 */
export interface Meta {
  readonly phase?: Phase
  readonly says?: string
  /** The name in standing.ts of what runs meanwhile, and of what follows when a machine is lost. */
  readonly standing?: StandingName
  readonly irreversible?: string
  /** The run's result in this state; absent until it has one. */
  readonly outcome?: Outcome
  /** The operator's hook when a run enters this state. */
  readonly hook?: HookName
  /**
   * The parts of the predicted window that pass in this state; empty before the chain stops, absent outside of the
   * window.
   */
  readonly spends?: readonly WindowPart[]
  readonly asks?: Question
}

export type Phase = 'prepare' | 'gate' | 'window' | 'commit' | 'after' | 'abort' | 'rollback' | 'end'

export type Tag =
  /** Everything so far can be undone without loss. */
  | 'reversible'
  /** The cluster may have produced, so only the way forward or a rollback is left. */
  | 'irreversible'
  /** No sequencer produces while the run is here. */
  | 'chain-stopped'
  /** Waits for an approval. */
  | 'waiting'
  /** A failed try is repeated automatically, a limited number of times. */
  | 'insist'
  /** Only a human may decide how to continue. */
  | 'unsafe'
  /** No host was changed yet, and none knows of the run. */
  | 'untouched'
  /** A refusal here comes before any risk. */
  | 'preflight'
  /** The window's budget counts. */
  | 'budgeted'
  /** The dead-man switches are armed, and this workstation puts them off. */
  | 'armed'
  /** Every node is watched for a height signed twice. */
  | 'watched'
  /** Something that the step needs may be gone for good; the operator then decides. */
  | 'needs-all'
  /** The last step on the hosts: it removes evha's own directory, and with it all that they know of the run. */
  | 'leaves-hosts'
