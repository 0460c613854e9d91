import { type Command, changes, reads, script } from '../../base/command.ts'
import { shellFile, withLibraries } from '../../base/shell-files.ts'
import { homeFiles } from '../../evnode/home.ts'
import { memberDropIn, memberDropInName } from '../../evnode/unit/permit.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { runOk } from '../../step-kit/run-command.ts'
import type { CommonContext, Host } from '../../step-kit/step.ts'
import { remove } from '../files/files.ts'
import { formerPlace, spareDir } from '../systemd/spare-dir.ts'
import { configPath } from '../systemd/unit-files.ts'

const programName = 'evha-member-fence.sh'

/** The script lies beside the spare of its drop-in, where only root writes. systemd reads only the `.conf` files there. */
export const memberFenceFiles = ({ paths, unit }: NodeSpec) => ({
  dropIn: `${paths.units}/${unit}.d/${memberDropInName}`,
  spare: `${spareDir({ paths, unit })}/${memberDropInName}`,
  program: `${spareDir({ paths, unit })}/${programName}`,
  formerProgram: formerPlace({ paths, unit }, programName),
})

/** The chain's DA namespaces. Without this file the fence compares none. */
export const recordPath = ({ paths }: NodeSpec) => `${paths.evha}/namespaces`

/** '' removes the record. */
export const writeRecord = (spec: NodeSpec, record: string): Command =>
  record === ''
    ? remove("forget the chain's DA namespaces", [recordPath(spec)])
    : changes(
        "record the chain's DA namespaces",
        script(
          '. atomic-write.sh\nmkdir -p "${1%/*}"\nwrite_atomic "$1" "$2"\nsync "${1%/*}"',
          recordPath(spec),
          record,
        ),
      )

/** '' without a record. */
export const recordedOn = (context: CommonContext, host: Host): Promise<string> =>
  runOk(
    context,
    host,
    reads(
      "read the chain's DA namespaces",
      script('if [ -f "$1" ]; then cat "$1"; fi', recordPath(host.spec)),
    ),
  )

/** systemd must read its units again afterwards. */
export const removeMemberFence = (spec: NodeSpec): Command =>
  remove('remove the fence of a member', [...Object.values(memberFenceFiles(spec)), recordPath(spec)])

/** The node names the directories of its store. systemd would take a line break or a quote in a name for another setting. */
const plainPath = '^/[^"\\\x01-\x1f]*$'

/**
 * From now on the unit starts only with a member's configuration, also after configuration management has written the
 * old unit and evnode.yaml back. It also waits for the volumes of its store, to which links may lead.
 */
export function installMemberFence(spec: NodeSpec): Command {
  const { dropIn, program } = memberFenceFiles(spec)
  return changes(
    'let the unit start only as a member',
    script(
      `. atomic-write.sh
mkdir -p "\${1%/*}" "\${3%/*}"
write_atomic "$1" "$2"
sync "\${1%/*}"
write_atomic "$3" "$4$(find -L "$5" -maxdepth 2 -name evha-old -prune -o -type d -exec readlink -f -- {} + | LC_ALL=C grep -a "$6" | sed '1s/^/\\n[Unit]\\n/; s/%/%%/g; s|/.*|RequiresMountsFor="&"|')"
write_atomic "\${1%/*}/\${3##*/}" "$(cat "$3")"
sync "\${1%/*}" "\${3%/*}"
systemctl daemon-reload
rm -f "\${3%/*}/\${1##*/}"`,
      program,
      withLibraries(shellFile('member-fence.sh')).trimEnd(),
      dropIn,
      memberDropIn(program, spec.unit, configPath(spec), recordPath(spec)),
      homeFiles(spec.home).data,
      plainPath,
    ),
  )
}
