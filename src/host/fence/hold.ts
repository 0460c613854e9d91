import { type Command, changes, reads, script, sh } from '../../base/command.ts'
import { holdDropIn, holdDropInNames } from '../../evnode/unit/permit.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { runOk } from '../../step-kit/run-command.ts'
import type { CommonContext, Host } from '../../step-kit/step.ts'
import { permitDropInPath } from '../systemd/unit-files.ts'

/** Who may hold a unit down: its drop-in, and what that tells whoever tries a start. */
const holders = {
  halt: ['halt', 'the chain is halted, and `evha status` says how it goes on'],
  restart: ['halt', 'evha restarts all members, and `evha resume` goes on with it'],
  replace: ['halt', 'evha replaces members, and `evha resume` goes on with it'],
  repair: ['repair', 'evha repairs this member, and the same `evha repair` goes on with it'],
  recover: [
    'recover',
    'evha recovers the chain; `evha resume` continues, and `evha abort` starts the node again',
  ],
} as const satisfies Record<string, readonly [keyof typeof holdDropInNames, string]>

export type Holder = keyof typeof holders

export const holdPath = ({ paths, unit }: NodeSpec, by: Holder) =>
  `${paths.units}/${unit}.d/${holdDropInNames[holders[by][0]]}`

/** The repair of be8944d wrote its hold in the place of the permit's drop-in. */
const placesOf = (spec: NodeSpec, by: Holder) => [
  holdPath(spec, by),
  ...(by === 'repair' ? [permitDropInPath(spec)] : []),
]

/**
 * Installs a drop-in that names its run. It lasts over a reboot, and does not affect a running process.
 * It takes the place of the hold of a stop of all members, because a repair or a recovery must be able to start that member.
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

/** The one way to keep a unit down for some time: systemd refuses every start. */
export const holdUnit = (spec: NodeSpec, by: Holder, run: string): Command =>
  installHold(spec, by, run, holdDropIn(`${spec.paths.evha}/${by}/over`, holders[by][1]))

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

const release = (spec: NodeSpec, by: readonly Holder[], then: readonly string[]) =>
  sh(
    'release-holds.sh',
    { units: spec.paths.units, dropIns: `${spec.paths.units}/${spec.unit}.d` },
    ...by.flatMap((one) => placesOf(spec, one)),
    '--',
    ...then,
  )

/** Removes the holds of these procedures. */
export const releaseHolds = (spec: NodeSpec, ...by: readonly Holder[]): Command =>
  changes(`let ${spec.unit} be started again`, release(spec, by, []))

/** The same with a start in one command, because only the hold tells a resumed run that the member still has to be started. */
export const afterRelease = (spec: NodeSpec, by: Holder, start: Command): Command => ({
  ...start,
  argv: release(spec, [by], start.argv),
})
