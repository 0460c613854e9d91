import { mkdirSync, writeFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import {
  inspectNode,
  nodeProcessesIn,
  nodeUnits,
  pathOn,
  readHost,
  readNode,
} from '../../../src/steps/init/inspect.ts'
import { locally, scratch } from '../../host/locally.ts'

// As systemd 252 prints them.
const shown = `MainPID=0
ExecStart={ path=/usr/sbin/sshd ; argv[]=/usr/sbin/sshd -D $SSHD_OPTS ; ignore_errors=no ; start_time=[n/a] ; stop_time=[n/a] ; pid=0 ; code=(null) ; status=0/0 }
User=
Id=ssh.service
LoadState=loaded
ActiveState=active
FragmentPath=/lib/systemd/system/ssh.service
DropInPaths=

MainPID=0
ExecStart={ path=/usr/local/bin/testapp ; argv[]=/usr/local/bin/testapp start --home /srv/old --rollkit.node.aggregator ; ignore_errors=no ; start_time=[n/a] ; stop_time=[n/a] ; pid=0 ; code=(null) ; status=0/0 }
User=
Id=old.service
LoadState=loaded
ActiveState=inactive
FragmentPath=/etc/systemd/system/old.service
DropInPaths=

MainPID=812
ExecStart={ path=/usr/local/bin/testapp ; argv[]=/usr/local/bin/testapp start --home=/var/lib/ev-node ; ignore_errors=no ; start_time=[Wed 2026-11-25 15:00:00 UTC] ; stop_time=[n/a] ; pid=812 ; code=(null) ; status=0/0 }
User=ev-node
Id=ev-node.service
LoadState=loaded
ActiveState=active
FragmentPath=/etc/systemd/system/ev-node.service
DropInPaths=/etc/systemd/system/ev-node.service.d/10-limits.conf
`

test('only services that start a node are found, the running one first', () => {
  expect(nodeUnits(shown)).toMatchObject([
    {
      name: 'ev-node.service',
      active: 'active',
      mainPid: 812,
      user: 'ev-node',
      dropIns: ['/etc/systemd/system/ev-node.service.d/10-limits.conf'],
    },
    { name: 'old.service', active: 'inactive', user: '' },
  ])
  expect(nodeUnits('')).toEqual([])
})

test('a launcher that waits for the node does not count as a second one', () => {
  const row = (pid: number, parent: number, ...argv: string[]) =>
    [pid, parent, 'ops', '0::/', '/usr/bin/sudo', '/', ...argv, ''].join('\t')
  const text = [
    row(5, 1, 'sudo', 'testapp', 'start', '--home', '/x'),
    row(6, 5, 'testapp', 'start', '--home', '/x'),
    row(7, 1, 'npm', 'start'),
  ].join('\n')
  expect(nodeProcessesIn(text).map(({ pid }) => pid)).toEqual([6])
})

test.each([
  ['./testapp start', true],
  ['/usr/local/bin/evm start', true],
  ['/usr/bin/node /usr/local/bin/testapp start', true],
  ['testapp version', false],
  ['npm start', false],
  ['systemctl start testapp', false],
])('without any flag, `%s` is a node: %s', (command, isNode) => {
  const row = [5, 1, 'ops', '0::/', '/x', '/', ...command.split(' '), ''].join('\t')
  expect(nodeProcessesIn(row)).toHaveLength(Number(isNode))
})

test('a du that fails gives its reason, and no size', () => {
  const home = scratch()
  mkdirSync(`${home}/data`)
  writeFileSync(`${home}/data/table`, 'x'.repeat(10_000))
  const command = inspectNode({ home, binary: '/nowhere', passphraseFile: '' })
  const size = () =>
    readNode(
      locally({ ...command, argv: ['env', `PATH=${home}:${process.env['PATH']}`, ...command.argv] }).stdout,
    ).dataSize
  expect(size()).toMatch(/^[1-9][\d.]* (bytes|KiB)$/)
  writeFileSync(`${home}/du`, '#!/bin/sh\necho "du: unrecognized option" >&2; exit 1\n', { mode: 0o755 })
  expect(size()).toBe('could not be measured: du: unrecognized option')
})

test('a host reports the directory of its units, and the part before that is its root', () => {
  const real = readHost(
    'hostname a\nboot 1\nunitpath /run/systemd/system /etc/systemd/system /lib/systemd/system\naddresses 10.0.0.1 192.0.2.1\n',
  )
  expect(real).toEqual({ hostname: 'a', bootId: '1', root: '', addresses: ['10.0.0.1', '192.0.2.1'] })
  const lab = readHost('hostname a\nboot 1\nunitpath /tmp/l/node-1/etc/systemd/system\naddresses \n')
  expect(lab.root).toBe('/tmp/l/node-1')
  const other = { ...lab, root: '/tmp/l/node-2' }
  expect(pathOn('/tmp/l/node-1/var/lib/ev-node', lab, other)).toBe('/tmp/l/node-2/var/lib/ev-node')
  expect(pathOn('/tmp/l/node-10/x', lab, other)).toBe('/tmp/l/node-10/x')
  expect(pathOn('/var/lib/ev-node', real, real)).toBe('/var/lib/ev-node')
})
