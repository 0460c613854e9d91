import type { MeshFact } from '../../evm/mesh/facts.ts'
import type { MemberFacts } from '../../host/service-user.ts'
import type { ClientStands, GateEvidence, SeenChain, Smoke } from '../../step-kit/facts.ts'
import type { Notes } from '../../traffic/facts.ts'

/** The results of a bootstrap's steps. Plain JSON without secrets, because it goes into the journal. */
export interface BootstrapFacts {
  /** The chain as the runbook wants it; its proposer is '' until `initChain` has made the key. */
  check: SeenChain &
    MemberFacts['check'] & {
      readonly rttMaxMs: number | null
      /** What an answer of the slowest DA node takes; absent in older journals. */
      readonly daAnswerMs?: number
      /** The members that are to poll DA; absent in older journals. */
      readonly daPolls?: readonly string[]
      /** No host has a passphrase file, so evha makes one. */
      readonly makesPassphrase: boolean
    }
  layGround: { readonly laid: readonly string[] }
  initChain: {
    readonly proposerAddress: string
    readonly genesisSha256: string
    readonly signerSha256: string
  }
  shareChain: { readonly copiedTo: readonly string[] }
  layMembers: {
    readonly peerIds: Readonly<Record<string, string>>
    readonly timing: string
  }
  smoke: Smoke
  weighBootstrap: GateEvidence
  startNodes: { readonly started: readonly string[] }
  seeBlocks: Notes & {
    /** '' while the nodes agree on no leader but blocks come. */
    readonly leader: string
    readonly voting: readonly string[]
    /** Every block up to here has the same hash on all nodes and links to the one before. */
    readonly head: number
    readonly clients?: ClientStands
    readonly mesh?: MeshFact
  }
  tidy: Notes & { readonly leftBehind: readonly string[] }
  takeBack: Record<string, never>
}
