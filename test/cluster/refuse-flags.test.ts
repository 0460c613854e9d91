import { expect, test } from 'vitest'
import { refuseFlags } from '../../src/cluster/refuse-flags.ts'
import { parseUnit } from '../../src/evnode/unit/unit.ts'
import type { Host } from '../../src/step-kit/step.ts'
import { nodeIn } from '../host/locally.ts'

const host = { spec: nodeIn('/srv') } as Host
const started = (flags: string) => ({
  unit: parseUnit(`[Service]\nExecStart=/srv/bin/node start --home /srv/home ${flags}\n`),
})

test('a setting that a flag overrides is refused, with the command or edit to use', () => {
  const flags = '--evnode.raft.peers a@10.0.0.2:5001 --evnode.raft.raft_dir /srv/raft'
  expect(() => refuseFlags(host, started(flags), ['node.block_time', 'raft.peers'])).toThrow(
    'node-1: ev-node.service sets raft.peers by a flag, which overrides evnode.yaml',
  )
  expect(() => refuseFlags(host, started(flags), ['raft.peers', 'raft.raft_dir'])).toThrow(
    expect.objectContaining({
      kind: 'blocked',
      message: expect.stringContaining('raft.peers and raft.raft_dir by flags'),
      hint: expect.stringMatching(
        /^on node-1 write .* into \/srv\/home\/config\/evnode\.yaml, .* systemctl daemon-reload/,
      ),
    }),
  )
})

test('a setting that no flag names passes', () => {
  expect(() => refuseFlags(host, started('--evnode.log.level warn'), ['raft.peers'])).not.toThrow()
})
