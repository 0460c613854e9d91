// The Raft directory of a member that evha did not set up. The user's home comes from this machine's real getent.
import { userInfo } from 'node:os'
import { expect, test } from 'vitest'
import type { Command } from '../../src/base/command.ts'
import { readConfig } from '../../src/evnode/config/config.ts'
import { inspectMembers } from '../../src/operate/init/init-cluster.ts'
import type { NamedHost } from '../../src/operate/init/init-hosts.ts'
import type { FoundSource } from '../../src/operate/init/init-source.ts'
import { processLines } from '../../src/ui/text/attach.ts'
import { locally } from '../host/locally.ts'

const { username, homedir } = userInfo()

function run(command: Command) {
  const { code, ...said } = locally(command)
  return Promise.resolve({ kind: 'finished', exitCode: code, ...said })
}

test.each([
  [undefined, '/srv/chain', `${homedir}/.evnode/raft`],
  ['raft', '/srv/chain', '/srv/chain/raft'],
  ['./state/raft', '/', '/state/raft'],
  ['raft', '~', `${homedir}/raft`],
  ['/var/raft', '~', '/var/raft'],
])('raft_dir %s in the working directory %s is found', async (dir, workingDirectory, raftDir) => {
  const raft = { enable: true, node_id: 'a', raft_addr: '10.0.0.1:5001', raft_dir: dir }
  const config = readConfig(JSON.stringify({ raft }))
  const found = { chain: 'c', config, workingDirectory, unit: { user: username } } as FoundSource
  const at = { written: { host: 'a' }, remote: { run } } as unknown as NamedHost
  const [member] = await inspectMembers(at, found, [], () => Promise.resolve(null))
  expect(member.raftDir).toBe(raftDir)
})

test('the plan for a unit without --home says that its own ExecStart stops counting', () => {
  const shown = {
    host: 'a',
    pid: 7,
    unit: 'n.service',
    program: '/n',
    home: '/h',
    variables: [],
    oldStarter: '',
    undo: '',
  }
  const plan = (isOwn: boolean) => processLines({ ...shown, isOwn }).join('\n')
  expect(plan(true)).toContain('it overrides ExecStart of n.service')
  expect(plan(false)).not.toContain('overrides')
})
