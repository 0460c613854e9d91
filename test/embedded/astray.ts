import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'
import { parseUnit, unitList } from '../../src/evnode/unit/unit.ts'
import type { Lab } from './lab.ts'

/** A node does not roll back this many blocks by itself. */
const blocks = 8

/** Lets a member produce some blocks alone with the real key, like a follower of a fork, and leaves it stopped. */
export async function goesAstray(lab: Lab, node: string): Promise<void> {
  const unit = readFileSync(join(lab.root, node, 'etc/systemd/system/ev-node.service'), 'utf8')
  const start = unitList(parseUnit(unit), 'Service', 'ExecStart')[0]
  const alone = [
    '--evnode.raft.enable=false',
    '--evnode.p2p.peers=',
    '--evnode.p2p.listen_address=/ip4/127.0.0.13/tcp/0',
    '--evnode.da.address=http://127.0.0.1:9',
  ]
  const { code, stderr } = await lab.on(
    node,
    `systemctl stop ev-node.service
: > astray.log
${start} ${alone.join(' ')} >> astray.log 2>&1 & pid=$!
left=300
while [ "$(grep -c 'produced block' astray.log)" -lt ${blocks} ] && [ "$left" -gt 0 ]; do sleep 0.1; left=$((left - 1)); done
kill "$pid"
wait "$pid"
[ "$left" -gt 0 ] || { tail -n 5 astray.log >&2; exit 1; }`,
  )
  expect(code, stderr).toBe(0)
}
