import { type Command, changes, script, sh } from '../../../base/command.ts'
import { deadManFiles } from '../../../host/dead-man/place.ts'
import { afterRelease } from '../../../host/fence/hold.ts'
import { stampFile } from '../../../host/files/stamp.ts'
import { type Restoring, restoreTried } from '../../../host/start-files/start-files.ts'
import { startAgain } from '../../../host/systemd/systemd.ts'
import type { NodeSpec } from '../../../runbook/node-spec.ts'
import { nextPlace, switchFiles } from '../next.ts'
import type { ReplaceContext } from './sides.ts'

export const oldList: Restoring = { gate: 'replace', side: 'now' }

/** The switch itself replaces an evnode.yaml that nobody has edited. */
export const newList: Restoring = { gate: 'replace', side: 'next', which: 'edits' }

/** Exit code of `setAside` when the old member runs again; nothing was done then. */
export const runsAgain = 66

/**
 * Moves the Raft directory of a stopped member aside and installs a file in its place. No node can then start, after a
 * reboot either, because its old Raft log would win over the new members, and it would sign their blocks again.
 */
export const setAside = (spec: NodeSpec): Command => {
  const { raft, before } = switchFiles(spec)
  return changes(
    `set the Raft directory of ${spec.unit} aside`,
    script(
      `unit=$1 raft=$2 before=$3 why=$4
if systemctl --quiet is-active "$unit" >/dev/null 2>&1; then exit ${runsAgain}; fi
if [ ! -e "$before" ]; then mv -T "$raft" "$before"; fi
if [ ! -e "$raft" ]; then printf '%s\\n' "$why" > "$raft"; fi
sync "$raft" "\${raft%/*}"`,
      spec.unit,
      raft,
      before,
      'evha replaces the members of this cluster: `evha resume` goes on with it',
    ),
  )
}

/**
 * Puts one of the new Raft directories and the new list in place, and starts the node. Finished parts are not repeated.
 * A member that `waits` no longer needs its dead-man, because from its start on it votes for the source with either
 * list. Prints the host's time of the start, epoch ms.
 */
export const takeNew = (context: ReplaceContext, spec: NodeSpec, from: NodeSpec, waits = false): Command => {
  const { raft, before, config, list, oldConfig } = switchFiles(spec)
  const { dir, armed, disarmed } = deadManFiles(spec)
  const take = changes(
    `give ${spec.unit} its new list of members and start it`,
    sh('take-new-list.sh', {
      unit: spec.unit,
      raft,
      before,
      config,
      list,
      oldConfig,
      newRaft: from.raftDir,
      newStamp: stampFile(from),
      stamp: stampFile(spec),
      armed: waits ? armed : '',
      disarmed,
      deadManDir: dir,
    }),
    { timeoutMs: 120_000 },
  )
  return restoreTried(context, spec, newList, afterRelease(spec, 'replace', take))
}

export const takeNext = (context: ReplaceContext, spec: NodeSpec): Command =>
  takeNew(context, spec, nextPlace(spec))

/**
 * The way back: restores the old list and the old Raft directory. The directory with which the node has waited is of no
 * further use.
 */
export const putBack = (context: ReplaceContext, spec: NodeSpec): Command => {
  const { raft, before, config, oldConfig } = switchFiles(spec)
  const put = changes(
    `give ${spec.unit} its old list of members back`,
    script(
      `. unit-control.sh
. move-into-place.sh
unit=$1 raft=$2 before=$3 config=$4 old=$5
if [ ! -e "$before" ]; then exit 0; fi
end_unit "$unit" || kill_unit "$unit"
put "$old" "$config"
rm -rf -- "$raft"
mv -T "$before" "$raft"
sync "\${raft%/*}"`,
      spec.unit,
      raft,
      before,
      config,
      oldConfig,
    ),
    { timeoutMs: 120_000 },
  )
  return restoreTried(context, spec, { ...oldList, which: 'edits', whileRunning: true }, put)
}

export const startAsBefore = (context: ReplaceContext, spec: NodeSpec): Command =>
  restoreTried(context, spec, oldList, afterRelease(spec, 'replace', startAgain(spec.unit)))
