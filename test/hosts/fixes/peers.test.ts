// The fixes of `check` for the future members, and for their ways to DA.
import { type Fault, inTurn, on, pastes, tries, writes } from '../../fixes.ts'
import { passphrase, unit } from '../found-chain.ts'
import { addressOf, type Hosts, withHosts } from '../hosts.ts'
import { hostsTest } from '../hosts-test.ts'
import { full, home, noSudo } from '../worlds.ts'
import { binary, configures, copies, covers, daUrl, firewall, front, movesNode } from './acts.ts'

const noPassphrase = (host: string) => ({
  breaks: on(host, `rm ${passphrase}`),
  says: /passphrase is missing or empty/,
})

const ground: readonly Fault[] = [
  {
    ...noPassphrase('node-2'),
    fix: ["copy the source's passphrase there", copies(passphrase, 'node-1', 'node-2')],
  },
  {
    breaks: writes({ 'nodes.1.binary': '/opt/testapp' }),
    says: /\/opt\/testapp is missing/,
    fix: ['set copy.binary: true', writes({ 'copy.binary': true })],
  },
  {
    breaks: on('node-2', 'mv /usr/bin/flock /root/'),
    says: /flock is missing/,
    fix: ['install the package that has flock', on('node-2', 'mv /root/flock /usr/bin/')],
  },
  {
    breaks: on('node-3', 'userdel ev-node'),
    says: /the user ev-node does not exist/,
    fix: ['useradd', pastes('node-3')],
  },
  {
    breaks: firewall('add', 'node-1', 'node-2', 22),
    says: /cannot reach the sshd of node-2/,
    fix: ['open TCP 22', firewall('del', 'node-1', 'node-2', 22)],
  },
  {
    breaks: on('node-2', full(home)),
    says: /are free below \S+, but .* are needed/,
    fix: ['make room', on('node-2', `mount -o remount,size=1g ${home}`)],
    restores: on('node-2', `umount ${home}; rmdir ${home}`),
  },
]

const moreGround: readonly Fault[] = [
  {
    ...noPassphrase('node-2'),
    fix: ['set copy.passphrase: true', writes({ 'copy.passphrase': true })],
    restores: copies(passphrase, 'node-1', 'node-2'),
  },
  {
    breaks: copies(`${home}/config/node_key.json`, 'node-1', 'node-3'),
    says: /it has the node key of node-1/,
    fix: ['remove node_key.json on node-3', on('node-3', `rm ${home}/config/node_key.json`)],
    restores: on('node-3', `rm -r ${home}`),
  },
  {
    breaks: covers('node-2', '/usr/bin/df', 'echo df is broken >&2; exit 1'),
    says: /could not measure/,
    fix: ['fix what the message names', on('node-2', 'umount /usr/bin/df')],
  },
  {
    breaks: configures('node-1', { 'rpc.address': `${addressOf('node-1')}:7331` }),
    says: /its RPC would answer on loopback only/,
    fix: [
      `rpc: "${addressOf('node-2')}:7331"`,
      writes({ 'nodes.1.rpc': `${addressOf('node-2')}:7331`, 'nodes.2.rpc': `${addressOf('node-3')}:7331` }),
    ],
    restores: configures('node-1', { 'rpc.address': '127.0.0.1:7331' }),
  },
]

const fullNode = on(
  'node-3',
  `${binary} init --home ${home} --chain_id other; cat > ${unit}; systemctl daemon-reload; systemctl start ev-node
until [ -n "$(find ${home}/data -type f)" ]; do sleep 0.2; done`,
  `[Service]\nExecStart=${binary} start --home ${home} --evnode.da.address ${daUrl}\n`,
)
const ownDa = (index: number, port = 7981) =>
  writes({ [`nodes.${index}.da.address`]: `http://127.0.0.1:${port}` })
const movesAside = ['then: mv ', pastes('node-3', /mv \S+ \S+\.before/)] as const

/** A node of another chain runs on node-3, in one role after the other. */
async function occupiedHost(hosts: Hosts): Promise<void> {
  const anotherHost = inTurn(movesNode(2, 'da'), writes({ 'copy.passphrase': true }))
  await tries(hosts, [
    {
      breaks: inTurn(fullNode, configures('node-3', { 'raft.enable': true })),
      says: /it runs as a member of a cluster/,
      fix: ['name another host in the runbook', anotherHost],
    },
  ])
  await configures('node-3', { 'raft.enable': false })(hosts, '')
  await tries(
    hosts,
    [
      {
        breaks: writes({ 'nodes.2.home': '/srv/none' }),
        says: /cannot read whether it signs or votes/,
        fix: ['node.home', writes({ 'nodes.2.home': home })],
      },
    ],
    { leadsOn: true },
  )
  await tries(
    hosts,
    [
      {
        breaks: inTurn(movesNode(0, 'da'), writes({ source: 'node-3' })),
        says: /node\.aggregator is not true/,
        fix: [
          'take the node that signs as source',
          inTurn(movesNode(0, 'node-1'), writes({ source: 'node-1' })),
        ],
      },
    ],
    { leadsOn: true },
  )
  await tries(
    hosts,
    [
      {
        breaks: configures('node-3', { 'node.aggregator': true }),
        says: /it runs as a sequencer too/,
        fix: ['only that node may run', on('node-3', 'systemctl stop ev-node')],
        restores: inTurn(
          configures('node-3', { 'node.aggregator': false }),
          on('node-3', 'systemctl start ev-node'),
        ),
      },
    ],
    { leadsOn: true },
  )
  await tries(hosts, [
    { says: /ev-node\.service runs already/, fix: ['systemctl disable --now', pastes('node-3')] },
    { says: /there is already data below/, fix: movesAside },
    { says: /its genesis\.json belongs to another chain/, fix: movesAside },
  ])
}

const refuses = (method: string, message: string) =>
  ({ method, answer: { error: { code: 1, message } } }) as const

/** The fix is on the DA node, which then answers as it should. */
const daNode = (index: number, manner: Parameters<typeof front>[2], says: RegExp, words: string): Fault => ({
  breaks: inTurn(front(`node-${index + 1}`, 7981, manner), ownDa(index)),
  says,
  fix: [words, front(`node-${index + 1}`, 7981)],
})

const ownDaNodes = inTurn(ownDa(0), ownDa(1), ownDa(2))

const daRounds: readonly (readonly Fault[])[] = [
  [
    daNode(0, refuses('blob.Submit', 'node is running without state access'), /can only read/, '--core.ip'),
    daNode(
      1,
      refuses('blob.Submit', 'keyring is locked'),
      /does not show that it would take blobs/,
      'read the log of that DA node',
    ),
    daNode(
      2,
      refuses('header.LocalHead', 'store is closed'),
      /does not tell its height/,
      'read the log of that DA node',
    ),
  ],
  [
    daNode(
      0,
      { method: 'state.Balance', answer: { result: { denom: 'utia', amount: '0' } } },
      /has no funds/,
      'send funds',
    ),
    daNode(1, { delayMs: 2_100 }, /DA is slow/, 'a DA node near each host'),
    {
      breaks: ownDa(2, 7982),
      says: /no answer from DA on 127\.0\.0\.1:7982/,
      fix: ['every host needs its own DA node there', front('node-3', 7982)],
    },
  ],
  [{ says: /all members share the DA node/, fix: ['give each member a DA node of its own', ownDaNodes] }],
  [
    {
      breaks: writes({ 'nodes.2.da.address': `http://${addressOf('node-2')}:7981` }),
      says: /its host also has the DA node of node-3/,
      fix: ['give each member a DA node of its own', ownDaNodes],
    },
    {
      breaks: configures('node-1', { 'da.signing_addresses': 'celestia1a', 'da.request_timeout': '5s' }),
      says: /it has the signing addresses of node-1/,
      fix: [
        'da.signingAddresses of',
        writes({
          'nodes.1.da.signingAddresses': ['celestia1b'],
          'nodes.2.da.signingAddresses': ['celestia1c'],
        }),
      ],
    },
    daNode(0, { delayMs: 60_000 }, /does not answer within/, 'restart it'),
  ],
]

hostsTest('each fix for a future member and its DA node removes its finding', { tags: 'shard-13' }, () =>
  withHosts(3, async (hosts) => {
    for (const round of [ground, moreGround]) await tries(hosts, round)
    await tries(hosts, [
      {
        breaks: on('node-2', noSudo.breaks),
        says: /sudo does not run commands/,
        fix: ['NOPASSWD', pastes('node-2', /echo '.* chmod 440 [\w/.]+evha/)],
      },
    ])
    await occupiedHost(hosts)
    for (const round of daRounds) await tries(hosts, round)
    await hosts.far(10)
    await tries(hosts, [
      {
        breaks: writes({ 'raft.timing': { heartbeatMs: 350, electionMs: 1_000, leaseMs: 5, sendMs: 200 } }),
        says: /leaseMs in the runbook is 5 ms/,
        fix: ['write `timing: auto`', writes({ 'raft.timing': 'auto' })],
      },
    ])
  }),
)
