// The guard's program as evha installs it. Only its clock and its time limits are replaced.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { shellProgram } from '../../../../src/base/shell-files.ts'
import { installGuard } from '../../../../src/host/guard/member-guard.ts'
import type { NodeSpec } from '../../../../src/runbook/node-spec.ts'

export type Change = (program: string) => string

const lockstep = readFileSync(join(import.meta.dirname, 'lockstep.sh'), 'utf8')

export function replaceOnce(text: string, old: string, replacement: string): string {
  const parts = text.split(old)
  if (parts.length !== 2) throw new Error(`the guard has this ${parts.length - 1} times, not once: ${old}`)
  return parts.join(replacement)
}

function inLockstep(program: string): string {
  const path = 'export LC_ALL=C PATH=$PATH:/usr/sbin:/sbin\n'
  const withoutLimits = replaceOnce(program, 'read -r -t "$1" <&4', 'await_test "$1"')
    .replace('then doze;', 'then tick 0.2;')
    .replace("printf -v wall '%(%s)T' -1", () => 'read -r wall < "$HOST/wall"')
    // The test's filter knows only IPv4.
    .replaceAll('/proc/net/if_inet6', '"$HOST/ipv6"')
    .replaceAll('/proc/uptime', '"$HOST/uptime"')
    .replaceAll(/(\bread -r(?: -N \d+)?) -t \S+/g, '$1')
  return replaceOnce(withoutLimits, path, path + lockstep)
}

/** The texts of the program, after the change, and of its values. */
export function guardFor(spec: NodeSpec, change: Change) {
  const { argv, stdin } = installGuard(spec)
  const { params } = shellProgram('install-guard.sh')
  return {
    program: inLockstep(change(String(stdin))),
    values: argv.at(params.indexOf('valuesText') - params.length) ?? '',
  }
}
