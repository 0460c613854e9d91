import { reads, script } from '../../../base/command.ts'
import type { NodeSpec } from '../../../runbook/node-spec.ts'
import { runOk } from '../../../step-kit/run-command.ts'
import type { CommonContext, Host } from '../../../step-kit/step.ts'

/** Prints each unit that starts a node on another home, and names the file. */
export const findSharers = ({ paths, unit, home }: NodeSpec, path: string) =>
  reads(
    `see which other nodes use ${path}`,
    script(
      `cd "$1"
has() { cat -- "$unit" "$unit".d/*.conf 2>/dev/null | grep -v '^ *#' | tr -s " =\\"'\\t" '\\n' | grep -q -x -F -e "$1"; }
for unit in *.service; do
  case $unit in "$2" | evha-*) continue ;; esac
  if has "$4" && has start && ! has "$3"; then echo "$unit"; fi
done`,
      paths.units,
      unit,
      home,
      path,
    ),
  )

/** The units of other nodes on that host that use the same file, in words; '' without any. */
export const sharersOf = async (context: CommonContext, host: Host, path: string): Promise<string> =>
  (await runOk(context, host, findSharers(host.spec, path))).replaceAll('\n', ', ')

/** For the gate before a new binary. */
export async function sharedBinaryRows(
  context: CommonContext,
  hosts: readonly Host[],
): Promise<(readonly [string, string])[]> {
  const found = await Promise.all(hosts.map((host) => sharersOf(context, host, host.spec.binary)))
  return [...new Set(found.filter(Boolean))].map((units) => [
    'also changes',
    `${units} runs the same file, and gets the new binary at its next start`,
  ])
}
