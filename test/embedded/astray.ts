import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { withoutDaStart } from '../../src/evnode/unit/da-start.ts'
import { parseUnit, unitList } from '../../src/evnode/unit/unit.ts'
import { leaderOf, makesBlocks } from '../site/blocks.ts'
import { runOnHost } from '../site/site.ts'
import type { Lab } from './lab.ts'

/** A node does not roll back this many blocks by itself. */
const blocks = 8

/** Lets a member produce some blocks alone with the real key, like a follower of a fork, and leaves it stopped. */
export async function goesAstray(lab: Lab, node: string): Promise<void> {
  const unit = readFileSync(join(lab.root, node, 'etc/systemd/system/ev-node.service'), 'utf8')
  const start = unitList(parseUnit(withoutDaStart(unit)), 'Service', 'ExecStart')[0]
  const alone = [
    '--evnode.raft.enable=false',
    '--evnode.p2p.peers=',
    '--evnode.p2p.listen_address=/ip4/127.0.0.13/tcp/0',
    '--evnode.da.address=http://127.0.0.1:9',
  ]
  await runOnHost(lab, node, 'systemctl stop ev-node.service')
  // An execution client counts time in whole seconds: within one second, it builds the same empty blocks as the others.
  await makesBlocks(lab, await leaderOf(lab))
  await sleep(1_000)
  await runOnHost(
    lab,
    node,
    `: > astray.log
${start} ${alone.join(' ')} >> astray.log 2>&1 & pid=$!
left=300
while [ "$(grep -c 'produced block' astray.log)" -lt ${blocks} ] && [ "$left" -gt 0 ]; do sleep 0.1; left=$((left - 1)); done
kill "$pid"
wait "$pid"
[ "$left" -gt 0 ] || { tail -n 5 astray.log >&2; exit 1; }`,
  )
}
