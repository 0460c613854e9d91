import { type Command, changes, reads, script, sh } from '../../base/command.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { genesisPath, signerPath } from '../systemd/unit-files.ts'

/** The file whose absence ends every start in this home: the key, or with a KMS the genesis (node.md: KMS). */
export const fencedFile = (spec: NodeSpec) => (spec.kms === undefined ? signerPath(spec) : genesisPath(spec))

/**
 * Where the sequencer's key lies while nothing on its host may sign. It is in the same directory, so that one rename
 * moves it.
 */
export const keyAsidePath = (spec: NodeSpec) => `${fencedFile(spec)}${asideSuffix}`

export const asideSuffix = '.set-aside-by-evha'

const moveKey = (spec: NodeSpec, to: 'aside' | 'back') =>
  sh('move-key.sh', {
    key: fencedFile(spec),
    aside: keyAsidePath(spec),
    to,
    by: spec.kms === undefined ? 'key' : 'content',
  })

/**
 * Sets the key aside and syncs the disk. A node started in this home, through its unit or not, then ends before it
 * opens its store, after a reboot too. A running node has its key in memory and continues.
 */
export const setKeyAside = (spec: NodeSpec): Command => changes('set the key aside', moveKey(spec, 'aside'))

/** Puts the key back and syncs the disk; a key that is in its place stays. Fails when it is in neither place. */
export const putKeyBack = (spec: NodeSpec): Command => changes('put the key back', moveKey(spec, 'back'))

/** Reads the genesis, also while the fence of a KMS node has set it aside. */
export const readFencedGenesis = (spec: NodeSpec): Command =>
  reads(
    `read ${genesisPath(spec)}`,
    script(
      'if [ -e "$2" ]; then cat -- "$2"; else cat -- "$1"; fi',
      genesisPath(spec),
      keyAsidePath({ ...spec, kms: 'any' }),
    ),
  )
