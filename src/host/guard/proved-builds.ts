// The builds that a guard has held back in a trial. evha writes this on every member, so it outlasts a reboot and a replaced host.

import { changes, reads, script } from '../../base/command.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { onEach, orNull, runOk } from '../../step-kit/run-command.ts'
import type { CommonContext, Host, NodesContext } from '../../step-kit/step.ts'
import { guardFiles } from './member-guard.ts'

/** It has an empty file for each build, named by its sha256. */
export const provedDir = (spec: NodeSpec) => `${guardFiles(spec).kept}/proved`

export async function provedOn(context: CommonContext, host: Host): Promise<string[]> {
  const list = script(
    'for file in "$1"/*; do [ ! -e "$file" ] || basename "$file"; done',
    provedDir(host.spec),
  )
  return (await runOk(context, host, reads('read which builds were proved', list)))
    .split('\n')
    .filter(Boolean)
}

/** One member's record counts for all, so a host that fails is left out. */
export async function recordProved(context: NodesContext, sha256: string): Promise<void> {
  await onEach(context.nodes, (host) => {
    const write = script('mkdir -p "$1"\n: > "$1/$2"\nsync "$1" "$1/.."', provedDir(host.spec), sha256)
    return orNull(context, () => runOk(context, host, changes('record that this build was proved', write)))
  })
}
