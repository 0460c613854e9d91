// For work without a run. A run reads and writes the same note with its lease.
import { changes, reads, script } from '../../base/command.ts'
import { evhaRelease, newerRelease, releaseFile } from '../../base/release.ts'
import { onEach, orNull, runOk } from '../../step-kit/run-command.ts'
import type { Host, NodesContext } from '../../step-kit/step.ts'

/** The newer evha that has changed one of the nodes that answer; null without one. */
export async function newerOn(context: NodesContext): Promise<string | null> {
  const read = ({ spec }: Host) =>
    reads('read which evha has changed it', script('[ ! -e "$1" ] || cat "$1"', releaseFile(spec.paths)))
  const notes = await onEach(context.nodes, (host) => orNull(context, () => runOk(context, host, read(host))))
  return newerRelease(Object.values(notes).map((note) => note ?? ''))
}

/** Before a migration evha has no directory on a host. One that cannot be written may be the one that needs the fix. */
export async function noteRelease(context: NodesContext): Promise<void> {
  const text = `. atomic-write.sh\n[ ! -d "\${1%/*}" ] || write_atomic "$1" "$2"`
  const note = ({ spec }: Host) =>
    changes('note the version of evha', script(text, releaseFile(spec.paths), evhaRelease))
  await onEach(context.nodes, (host) => orNull(context, () => runOk(context, host, note(host))))
}
