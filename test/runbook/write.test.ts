import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { runbookFromText } from '../../src/runbook/load.ts'
import { type RunbookDraft, runbookText, withFullNodes } from '../../src/runbook/write.ts'

const draft: RunbookDraft = {
  chain: '123',
  binary: '/usr/local/bin/testapp',
  home: '/var/lib/ev-node',
  unit: 'ev-node.service',
  user: 'ev-node',
  db: 'testapp',
  passphraseFile: '/etc/ev-node/passphrase',
  rpc: '127.0.0.1:7331',
  nodes: [
    { name: 'node-1', ssh: { host: 'a', user: 'ops' }, address: '10.0.0.1', note: 'a' },
    {
      name: 'node-2',
      ssh: { host: 'b', port: 2222, identityFile: '/k', knownHostsFile: '~/kh' },
      address: '10.0.0.2',
      note: 'b\n  - name: smuggled',
    },
    {
      name: 'node-3',
      ssh: { host: '2001:db8::3', port: 22 },
      address: '2001:db8::3',
      note: 'c',
      paths: { units: '/r/etc/systemd/system', evha: '/r/var/lib/evha', run: '/r/run/evha' },
    },
  ],
  raftPort: 5001,
  p2pPort: 7676,
  peers: { own: [], others: [] },
  traffic: { port: null },
  da: { address: 'http://da:7980', namespace: 'a # b\nc: d' },
  timing: 'x',
  notes: { chain: 'c', node: 'n', db: 'd', data: 'b', blockTime: 't' },
}

test("a written runbook loads with the intended values, whatever a host's name", () => {
  const loaded = runbookFromText(runbookText(draft), 'x')
  expect(loaded).toMatchObject({ chain: '123', staging: false, source: { name: 'node-1' } })
  expect(loaded.nodes).toHaveLength(3)
  expect(loaded.nodes.map(({ ssh }) => ssh)).toEqual([
    { host: 'a', user: 'ops' },
    { host: 'b', port: 2222, identityFile: '/k', knownHostsFile: expect.stringMatching(/^\/.*\/kh$/) },
    { host: '2001:db8::3', port: 22 },
  ])
  expect(loaded.nodes[2]?.paths).toEqual({
    units: '/r/etc/systemd/system',
    evha: '/r/var/lib/evha',
    run: '/r/run/evha',
  })
  expect(loaded.nodes[0]).toMatchObject({ user: 'ev-node', passphraseFile: '/etc/ev-node/passphrase' })
})

test('a root user and a missing passphrase file leave no keys', () => {
  const loaded = runbookFromText(runbookText({ ...draft, user: '', passphraseFile: '', rpc: null }), 'x')
  expect(loaded.source.user).toBeUndefined()
  expect(loaded.source.passphraseFile).toBeUndefined()
})

test('it claims nothing about the hosts that an attachment or copy.passphrase makes false', () => {
  expect(runbookText(draft)).not.toMatch(/Nothing was changed|yourself|\blays?\b/)
})

test('the members of a cluster keep their own names, units and ports', () => {
  const nodes = draft.nodes.map((node, k) => ({
    ...node,
    name: `${k}`,
    raftPort: 6000 + k,
    unit: `u${k}.service`,
  }))
  const text = runbookText({ ...draft, nodes, cluster: { raftDir: '/srv/raft' } })
  expect(runbookFromText(text, 'x').nodes[2]).toMatchObject({
    name: '2',
    raftPort: 6002,
    unit: 'u2.service',
    raftDir: '/srv/raft',
  })
  expect(text).not.toMatch(/node-1|new nodes|window/)
})

const peer = (ip: string) => `/ip4/${ip}/tcp/7676/p2p/12D3KooWLqKXq6LMCqoZhkfvTNbqxHg3YB9QTKMtCLrE4oXbkbQa`

test('own peers are written, and others are only comments', () => {
  const peers = { own: [peer('10.0.0.9')], others: [peer('192.0.2.9'), 'x\nstaging: true'] }
  const text = runbookText({ ...draft, peers })
  expect(runbookFromText(text, 'x').p2p.fullNodes).toEqual(peers.own)
  expect(text).toContain(`#   - ${peer('192.0.2.9')}`)
})

test('the traffic section works once its comment signs are gone', () => {
  const completed = (traffic: RunbookDraft['traffic']) => {
    const text = runbookText({ ...draft, traffic })
    expect(runbookFromText(text, 'x').traffic.isAsked).toBe(false)
    const bare = text.replace(/^# traffic:\n(# .*\n)+/m, (section) => section.replaceAll(/^# /gm, ''))
    return runbookFromText(bare, 'x').traffic
  }
  expect(completed({ port: 9090 }).route).toMatchObject({ port: 9090, proxies: ['proxy-1'] })
  const clientPeers = ['10.0.0.9', 'fd00::9']
  expect(completed({ clientPeers }).hosts.map(({ address }) => address)).toEqual(['HOST', ...clientPeers])
})

test.each([{ port: 9090 }, { clientPeers: [] }])(
  'the choice of no proxy is written down for %j',
  (traffic) => {
    const text = runbookText({ ...draft, traffic, declinesProxy: true })
    expect(runbookFromText(text, 'x').traffic.isDeclined).toBe(true)
  },
)

test.each([
  ['of init', runbookText(draft)],
  ['of the example', readFileSync(new URL('../../runbooks/single-to-ha.yaml', import.meta.url), 'utf8')],
  ['without the section', runbookText(draft).replace(/^p2p:\n.*\n.*\n/m, '')],
  ['with an empty list', runbookText(draft).replace(/^p2p:\n.*\n.*\n/m, 'p2p: { fullNodes: [] } # none\n')],
])('full nodes are added to a runbook %s, and all else stays', (_, text) => {
  const fullNodes = [peer('10.0.0.9')]
  const [before, after] = [text, withFullNodes(text, fullNodes)].map((one) => runbookFromText(one, 'x'))
  expect({ ...after, text, digest: '' }).toEqual({
    ...before,
    digest: '',
    p2p: { ...before?.p2p, fullNodes },
  })
  expect(after?.text.match(/#.*/g)).toEqual(text.match(/#.*/g))
})
