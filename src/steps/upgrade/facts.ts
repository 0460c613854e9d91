import type { ChosenImages } from '../../cluster/member/version/choose-images.ts'
import type { AskedVersion } from '../../cluster/member/version/install-binary.ts'
import type { AskedClient, NewClients } from '../../cluster/member/version/install-clients.ts'
import { type NewFile, newBinary, newCompose } from '../../cluster/member/version/swap.ts'
import type { GateEvidence, Head, KeptEdits, SeenChain } from '../../step-kit/facts.ts'
import type { Host, StepContext } from '../../step-kit/step.ts'
import type { StopTrial } from '../../step-kit/window-figures.ts'
import type { Notes, SeenUsers } from '../../traffic/facts.ts'

/** The results of an upgrade's steps. Plain JSON without secrets, because it goes into the journal. */
export interface UpgradeFacts {
  check: SeenChain & {
    readonly head: Head
    /** '' for root. */
    readonly user: string
    readonly binarySha256: string
    /** Future members that have the sequencer's binary. They get the new one, because a migration needs equal ones. */
    readonly peers: readonly string[]
    /** Future members whose execution client gets the asked change too. */
    readonly clientPeers?: readonly string[]
  }
  /** `image`: its pinned name, and the node's program in it. */
  installVersion: NewClients & {
    readonly images?: ChosenImages
    readonly image: { readonly pinned: string; readonly program: string } | null
  }
  /** `stop`: of the version that runs; absent in older journals. */
  tryVersion: { readonly height: number; readonly openMs: number; readonly stop?: StopTrial }
  collectEvidence: GateEvidence
  switchVersion: object
  awaitBlock: object
  endUpgrade: SeenUsers &
    KeptEdits &
    Notes & {
      /** `unknown`: the sequencer's host was left out. */
      readonly runs: 'new' | 'old' | 'untouched' | 'unknown'
      /** Of the blocks around the restart; absent without a restart, or when the node has pruned them. */
      readonly gapMs?: number
      readonly leftBehind: readonly string[]
    }
}

export type UpgradeContext = StepContext<UpgradeFacts>

export const askedOf = ({ asked }: Pick<StepContext, 'asked'>) =>
  asked as AskedVersion & { readonly client?: AskedClient }

/** False when only the execution client changes. */
export function hasNewNode(context: Pick<StepContext, 'asked'>): boolean {
  const { binary, image } = askedOf(context)
  return (binary ?? image) !== undefined
}

/** The file that decides which version a host runs. */
export const versionFile = (context: UpgradeContext, { spec }: Host): NewFile =>
  askedOf(context).image === undefined ? newBinary(spec) : newCompose(spec)

/** The hosts that get a new version of the node. */
export const takersIn = (context: UpgradeContext): Host[] =>
  context.nodes.filter(
    (host) =>
      hasNewNode(context) && (host === context.source || context.facts.check?.peers.includes(host.spec.name)),
  )
