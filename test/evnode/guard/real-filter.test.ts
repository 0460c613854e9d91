// The guard's rules in the real kernel, with both back ends of iptables.
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { withLibraries } from '../../../src/base/shell-files.ts'

const mayFilter = spawnSync('unshare', ['--net', 'iptables-legacy', '-S']).status === 0
const server = "require('net').createServer((one) => one.on('error', () => {}).pipe(one)).listen(5001)"

test.skipIf(!mayFilter).each([
  { backend: '-nft', net: '192.0.2.', bridge: '198.51.100.', bits: '24' },
  { backend: '-legacy', net: '2001:db8:1::', bridge: '2001:db8:2::', bits: '64' },
])('only members, root and the node speak to a Raft port: iptables$backend, $net', (values) => {
  const program = withLibraries('unit=u raftHost=${net}1 raftPort=5001\n. guard-filter.sh')
  const play = readFileSync(join(import.meta.dirname, 'real-filter.sh'), 'utf8')
  const { stdout, stderr } = spawnSync('unshare', ['--net', 'bash', '-c', `${program}\n${play}`], {
    encoding: 'utf8',
    timeout: 55_000,
    env: { ...process.env, ...values, server, node: process.execPath, LC_ALL: 'C' },
  })
  expect(stdout.trim().split('\n'), stderr).toEqual([
    'a container, without rules: answers',
    'root: answers',
    'the node: answers',
    'the peer: answers',
    'a container: closed',
    // evha's probes need no more than this.
    'a login, at the own port: open',
    'a login: open',
    'a stranger, behind an accept rule: closed',
    'nobody: closed',
    'first rule: -A INPUT -j evha',
    'to mend: 0',
    'left: 0',
  ])
})
