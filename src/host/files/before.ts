import { type Command, changes, script, sh } from '../../base/command.ts'
import { homeFiles } from '../../evnode/home.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { configPath, genesisPath, permitDropInPath, unitPath } from '../systemd/unit-files.ts'

/** Where a peer's own files wait until an abort or a rollback; only root can read them. */
export const beforeDir = (spec: NodeSpec) => `${spec.paths.evha}/before`

/** Marks that a rollback has brought the peer's own files back; later changes are the operator's. */
export const givenBack = (spec: NodeSpec) => `${beforeDir(spec)}/given-back`

/**
 * Keeps the peer's own files that evha's will replace, with owner, mode and time. The permit's drop-in is installed right
 * after this and removed last on the way back: while it stands, the files in those places are evha's and are not kept.
 * After a rollback it stands too; then the operator's changes since are kept.
 */
export const backUpOwnFiles = (spec: NodeSpec): Command =>
  changes(
    'keep the files of its own that are replaced',
    sh('keep-own-files.sh', {
      keep: beforeDir(spec),
      dropin: permitDropInPath(spec),
      data: homeFiles(spec.home).data,
      restored: givenBack(spec),
      unit: unitPath(spec),
      config: configPath(spec),
      genesis: genesisPath(spec),
    }),
  )

/**
 * Makes the peer as it was: its own unit and config, or none, and no copied data. Does nothing without the drop-in, so
 * that a repeated abort never touches what the operator has installed since.
 */
export const restorePeer = (spec: NodeSpec): Command =>
  changes(
    'remove unit, drop-in, config and copied data, and bring back what was there before',
    sh('restore-own-files.sh', {
      keep: beforeDir(spec),
      dropin: permitDropInPath(spec),
      data: homeFiles(spec.home).data,
      genesis: genesisPath(spec),
      unit: unitPath(spec),
      config: configPath(spec),
    }),
    { timeoutMs: 120_000 },
  )

/**
 * After a rollback: brings back the peer's own unit and config, if it had any. The drop-in stays, and with it the
 * fence.
 */
export const restoreOwnFiles = (spec: NodeSpec): Command =>
  changes(
    'bring back its own unit and config',
    script(
      `. restore-file.sh
for path in "$3" "$4"; do restore_file "$1" "$path" || :; done
if [ -d "$1" ]; then : > "$2"; fi`,
      beforeDir(spec),
      givenBack(spec),
      unitPath(spec),
      configPath(spec),
    ),
  )
