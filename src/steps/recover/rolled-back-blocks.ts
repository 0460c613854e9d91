// A guard rolls a store back when its state is in doubt, and leaves the last block to the next leader. Without a quorum none comes.

import { changes, reads, script, sh } from '../../base/command.ts'
import { heightOf } from '../../chain/head.ts'
import { guardFiles } from '../../host/guard/member-guard.ts'
import { highestInRaftLogOf } from '../../host/raft-heights.ts'
import { lastLogOf } from '../../host/systemd/systemd.ts'
import { isUnitUp } from '../../host/systemd/unit-state.ts'
import { runOk } from '../../step-kit/run-command.ts'
import type { Host } from '../../step-kit/step.ts'
import type { RecoverContext } from './survey.ts'

const linesMax = 20_000
const timeoutMs = 600_000

/** The highest block that the member's store had before its guard rolled it back; 0 if that never happened. */
async function heightBeforeRollback(context: RecoverContext, host: Host): Promise<number> {
  const file = `${guardFiles(host.spec).kept}/rolled-back-from`
  const read = script('[ ! -e "$1" ] || cat "$1"', file)
  const noted = Number(await runOk(context, host, reads('read where the guard rolled back from', read)))
  if (noted > 0) return noted
  // The guards up to 0.5.0 note it only in the log, and a newer guard would come too late. Without it a committed block is lost.
  const find = script('"$@" | grep -F "Both went back" || :', ...lastLogOf(host.spec.unit, linesMax).argv)
  const logged = await runOk(context, host, reads("read the guard's lines in the log", find))
  return Math.max(0, ...[...logged.matchAll(/ from height (\d+) /g)].map(([, height]) => Number(height)))
}

/** A block that a store has had is committed, so an abort may still start the cluster afterwards. The ranking names a block that stays missing. */
export async function restoreRolledBackBlocks(context: RecoverContext, host: Host): Promise<void> {
  const { name, unit, raftDir, address, raftPort, rpc } = host.spec
  if (context.dryRun || !(await isUnitUp(context, host))) return
  const had = await heightBeforeRollback(context, host)
  if (had <= ((await heightOf(context, host)) ?? 0)) return
  // The node runs, so its log may be written during the read. The host reads it again for each step towards the goal.
  const goal = Math.min(had, (await highestInRaftLogOf(context, host)) ?? had)
  context.tell(
    `${name}: its guard has rolled its store back; taking the blocks up to ${goal} from its Raft log`,
  )
  await runOk(
    context,
    host,
    changes(
      'apply the Raft log',
      sh('take-logged.sh', {
        raftDir,
        raftHost: address,
        raftPort,
        rpcHost: rpc.host,
        rpcPort: rpc.port,
        goal,
        unit,
      }),
      { timeoutMs },
    ),
  )
}
