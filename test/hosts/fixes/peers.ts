// The fixes of `check` for the future members, and for their ways to DA.
import { type Fault, inTurn, on, pastes, writes } from '../../fixes.ts'
import { passphrase } from '../found-chain.ts'
import { addressOf } from '../hosts.ts'
import { full, home } from '../worlds.ts'
import { configures, copies, covers, firewall, front } from './acts.ts'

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

const ownDa = (index: number, port = 7981) =>
  writes({ [`nodes.${index}.da.address`]: `http://127.0.0.1:${port}` })

const refuses = (method: string, message: string) =>
  ({ method, answer: { error: { code: 1, message } } }) as const

/** The fix is on the DA node, which then answers as it should. */
const daNode = (index: number, manner: Parameters<typeof front>[2], says: RegExp, words: string): Fault => ({
  breaks: inTurn(front(`node-${index + 1}`, 7981, manner), ownDa(index)),
  says,
  fix: [words, front(`node-${index + 1}`, 7981)],
})

export const peerRounds: Readonly<Record<string, readonly Fault[]>> = {
  'the future members': ground,
  'their keys and addresses': moreGround,
  'DA nodes that refuse': [
    daNode(0, refuses('blob.Submit', 'node is running without state access'), /is read-only/, '--core.ip'),
    daNode(
      1,
      refuses('blob.Submit', 'keyring is locked'),
      /gave an unexpected answer to an empty test submission/,
      'read the log of that DA node',
    ),
    daNode(
      2,
      refuses('header.LocalHead', 'store is closed'),
      /does not report its height/,
      'read the log of that DA node',
    ),
  ],
  'DA nodes without funds, slow or missing': [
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
}
