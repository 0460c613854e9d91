import { type Command, changes, reads, script } from '../../base/command.ts'
import { holdDropInNames } from '../../evnode/unit/permit.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { runOk } from '../../step-kit/run-command.ts'
import type { CommonContext, Host } from '../../step-kit/step.ts'
import { permitDropInPath } from '../systemd/unit-files.ts'

type Holder = keyof typeof holdDropInNames

export const holdPath = ({ paths, unit }: NodeSpec, by: Holder) =>
  `${paths.units}/${unit}.d/${holdDropInNames[by]}`

/** The repair of be8944d wrote its hold in the place of the permit's drop-in. */
const placesOf = (spec: NodeSpec, by: Holder) => [
  holdPath(spec, by),
  ...(by === 'repair' ? [permitDropInPath(spec)] : []),
]

/**
 * Installs a drop-in that names its run. It lasts over a reboot, and does not affect a running process.
 * It takes the place of a halt's hold, because a repair or a recovery must be able to start that member.
 */
export const installHold = (spec: NodeSpec, by: Holder, run: string, dropIn: string): Command =>
  changes(
    `keep ${spec.unit} from being started`,
    script(
      `. atomic-write.sh
mkdir -p "\${1%/*}"
write_atomic "$1" "$2# Held by $3"
[ "$1" = "$4" ] || rm -f "$4"
sync "\${1%/*}"
systemctl daemon-reload`,
      holdPath(spec, by),
      dropIn,
      run,
      holdPath(spec, 'halt'),
    ),
  )

/** The run that holds the node; '' when none does. */
export async function heldBy(context: CommonContext, host: Host, by: Holder): Promise<string> {
  const read = script(
    `for file in "$@"; do
  [ -e "$file" ] || continue
  while read -r mark held by run; do
    if [ "$mark $held $by" = '# Held by' ]; then echo "$run"; exit 0; fi
  done < "$file"
done`,
    ...placesOf(host.spec, by),
  )
  return runOk(context, host, reads('see who holds the member', read))
}

/** Removes the holds of these procedures. */
export const releaseHolds = (spec: NodeSpec, ...by: readonly Holder[]): Command =>
  changes(
    `let ${spec.unit} be started again`,
    script(
      `units=$1
shift
for file in "$@"; do
  if [ -e "$file" ] && grep -q '^# Held by ' "$file"; then rm -f "$file"; sync "\${file%/*}"; fi
done
rmdir "\${1%/*}" 2>/dev/null || true
sync "$units"
systemctl daemon-reload`,
      spec.paths.units,
      ...by.flatMap((one) => placesOf(spec, one)),
    ),
  )
