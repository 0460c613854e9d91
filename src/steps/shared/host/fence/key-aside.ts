import { type Command, changes, sh } from '../../../../base/command.ts'
import type { NodeSpec } from '../../../../runbook/node-spec.ts'
import { signerPath } from '../systemd/unit-files.ts'

/**
 * Where the sequencer's key lies while nothing on its host may sign. It is in the same directory, so that one rename
 * moves it.
 */
export const keyAsidePath = (spec: NodeSpec) => `${signerPath(spec)}.set-aside-by-evha`

const moveKey = (spec: NodeSpec, to: 'aside' | 'back') =>
  sh('move-key.sh', { key: signerPath(spec), aside: keyAsidePath(spec), to })

/**
 * Sets the key aside and syncs the disk. A node started in this home, through its unit or not, then ends before it
 * opens its store, after a reboot too. A running node has its key in memory and continues.
 */
export const setKeyAside = (spec: NodeSpec): Command => changes('set the key aside', moveKey(spec, 'aside'))

/** Puts the key back and syncs the disk; a key that is in its place stays. Fails when it is in neither place. */
export const putKeyBack = (spec: NodeSpec): Command => changes('put the key back', moveKey(spec, 'back'))
