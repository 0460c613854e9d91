import { expect, test } from 'vitest'
import { reads, script } from '../../src/base/command.ts'
import { withRule } from '../../src/host/firewall/firewall.ts'
import { shimmedHost } from '../evm/shimmed-host.ts'

const to = { name: 'node-1' }
const from = [
  { name: 'node-2', address: '192.0.2.12' },
  { name: 'node-3', address: 'fd00::13' },
]

test('a rule for firewalld holds at once, and after a reboot', () => {
  const rules = ['ipv4 source address=192.0.2.12', 'ipv6 source address=fd00::13']
    .map((source) => `--add-rich-rule='rule family=${source} port port=5001 protocol=tcp accept'`)
    .join(' ')
  expect([withRule(to, [5001], from, true), withRule(to, [9190], null, true)]).toEqual([
    `; with firewalld, on node-1: firewall-cmd ${rules} && firewall-cmd --permanent ${rules}`,
    '; with firewalld, on node-1: firewall-cmd --add-port=9190/tcp && firewall-cmd --permanent --add-port=9190/tcp',
  ])
})

test('no rule is printed for a host name', () => {
  expect(withRule(to, [5001], [{ name: 'node-2', address: 'b.example' }], true)).toBe('')
})

const zones = (ports: string, rule = '') =>
  `block\n  ports: \n  rich rules: \n\npublic (active)\n  interfaces: eth0\n  services: ssh\n  ports: ${ports}\n  rich rules: \n${rule}`

async function unsaved(runtime: string | null): Promise<unknown> {
  const { dir, host, put } = shimmedHost()
  put({
    permanent: zones('9190/tcp').replace(' (active)', ''),
    ...(runtime === null ? {} : { runtime }),
    'bin/firewall-cmd': `#!/bin/sh\ncd ${dir}\nif [ "$1" = --permanent ]; then cat permanent; else cat runtime; fi`,
  })
  return host.remote.run(reads('list', script('. firewall.sh\nunsaved_rules')))
}

test.each([
  ['every rule is saved', zones('9190/tcp'), /^\s*$/],
  ['firewalld does not run', null, /^$/],
  [
    'a port and a rich rule are not',
    zones('9190/tcp 5001/tcp', '\trule family="ipv4" source address="192.0.2.12" accept\n'),
    /^public: 5001\/tcp,public: rule family="ipv4" source address="192.0.2.12" accept\n$/,
  ],
])('what a reboot would remove: %s', async (_, runtime, printed) => {
  expect(await unsaved(runtime)).toMatchObject({ exitCode: 0, stdout: expect.stringMatching(printed) })
})
