// The members keep a note of each former member on which evha could not remove the key, so that `check` warns on any workstation.
import { type Command, changes, reads, script } from '../../base/command.ts'
import { quote } from '../../base/quote.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { type Finding, warns } from '../../step-kit/finding.ts'
import { runOk } from '../../step-kit/run-command.ts'
import type { CommonContext, Host } from '../../step-kit/step.ts'

const notesDir = (spec: NodeSpec) => `${spec.paths.evha}/former`

/** `members` are `NAME@HOST:PORT`. The notes of `returned`, which are members again, are removed. */
export const noteFormerMembers = (
  spec: NodeSpec,
  members: readonly string[],
  returned: readonly string[],
): Command =>
  changes(
    'note the former members that may still have the key',
    script(
      `dir=$1 count=$2
shift 2
for member in "$@"; do
  if [ "$count" -gt 0 ]; then mkdir -p "$dir"; : > "$dir/$member"; else rm -f "$dir/$member"; fi
  count=$((count - 1))
done`,
      notesDir(spec),
      String(members.length),
      ...members,
      ...returned,
    ),
  )

export async function formerMemberFindings(context: CommonContext, host: Host): Promise<Finding[]> {
  const { spec } = host
  const list = script(
    'for note in "$1"/*; do if [ -e "$note" ]; then echo "${note##*/}"; fi; done',
    notesDir(spec),
  )
  const printed = await runOk(context, host, reads('list the former members that may have the key', list))
  return printed
    .split('\n')
    .filter(Boolean)
    .map((member) =>
      warns('former-member-has-key', spec.name, {
        what: `evha could not reach the former member ${member}, so it may still be able to sign for the chain`,
        why: 'anyone who gets that host or its disk can sign, and its node may start with the host',
        cure: `wipe that host; or disable ${spec.unit} there, and delete its key and passphrase or revoke its access to the KMS. Then on each member: rm ${quote(`${notesDir(spec)}/${member}`)}`,
        evidence: `a replacement left a note in ${notesDir(spec)}`,
      }),
    )
}
