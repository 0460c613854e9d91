import { type Command, sh } from '../../base/command.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'

/** A copy of a store to another place in its node's home. The paths are absolute; `user` is '' for root. */
export interface CopyInHome extends Pick<NodeSpec, 'home'> {
  readonly user: string
  readonly from: string
  readonly to: string
}

/** Runs `copy` as the node's user, and then adds the files that this user could not copy. */
export const copyInHome = ({ home, user, from, to }: CopyInHome, copy: Command['argv']): Command['argv'] =>
  sh('copy-in-home.sh', { home, user, from, to }, ...copy)

/** Makes `to` a copy of the stopped store `from`. */
export const cloneStoreArgv = (places: CopyInHome): Command['argv'] =>
  copyInHome(places, sh('clone-store.sh', { from: places.from, to: places.to }))
