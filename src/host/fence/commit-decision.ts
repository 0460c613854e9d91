import { type Command, changes, script } from '../../base/command.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { lockDir } from '../files/tree.ts'
import { changeDecision, type DecisionKey } from './decision.ts'
import { fencedFile } from './key-aside.ts'
import { permitDirs } from './permits.ts'

/** Exit code of `commitDecision` when the source has changed: no decision was written. */
export const sourceChanged = 67

/**
 * The compare-and-set from open to committed, right after a last inspection of the source: it is still fenced, its key is set
 * aside, it has not rebooted since `bootId`, and the guard holds its store. Both are one command, so no round trip lies
 * between them. Prints the decision as it stands, or what changed.
 */
export function commitDecision(spec: NodeSpec, bootId: string, key: DecisionKey): Command {
  const dirs = permitDirs(spec)
  const decided = changeDecision(spec, ['open'], 'committed', key)
  return changes(
    `${decided.says}, unless the source changed`,
    script(
      `. boot-id.sh
durable=$1 volatile=$2 boot=$3 lock=$4 key=$5
shift 5
if [ -e "$durable" ] || [ -e "$volatile" ]; then echo 'the permit for single mode stands again'; exit ${sourceChanged}; fi
if [ -e "$key" ]; then echo 'the key is in its place again'; exit ${sourceChanged}; fi
if [ "$(boot_id)" != "$boot" ]; then echo 'rebooted during the cutover'; exit ${sourceChanged}; fi
if flock -n "$lock" true; then echo 'the guard of the store is gone'; exit ${sourceChanged}; fi
"$@"`,
      `${dirs.durable}/single`,
      `${dirs.volatile}/single`,
      bootId,
      lockDir(spec),
      fencedFile(spec),
      ...decided.argv,
    ),
  )
}
