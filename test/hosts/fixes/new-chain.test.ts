// @module-tag safety
// The fixes of `check` for the hosts of a new chain.
import { type Fault, inTurn, on, pastes, tries, writes } from '../../fixes.ts'
import { passphrase, unit } from '../found-chain.ts'
import { foundClients } from '../found-clients.ts'
import { ethUrlOf, withHosts } from '../hosts.ts'
import { hostsTest } from '../hosts-test.ts'
import { home } from '../worlds.ts'
import { binary, copies, front } from './acts.ts'

const movesAside = ['mv ', pastes('node-2', /mv \S+ \S+\.before/)] as const

const ground: readonly Fault[] = [
  {
    breaks: writes({ 'nodes.1.runs': 'compose' }),
    says: /cannot start a new chain in containers/,
    fix: ['take out `runs: compose`', writes({ 'nodes.1.runs': undefined })],
  },
  {
    breaks: writes({ 'nodes.0.binary': '/opt/testapp' }),
    says: /\/opt\/testapp is missing/,
    fix: ["copy the node's binary there", on('node-1', `cp ${binary} /opt/`)],
  },
  { breaks: on('node-2', `${binary} init --home ${home}`), says: /already holds a chain/, fix: movesAside },
  {
    breaks: on('node-2', 'mkdir -p /var/lib/evha/permits'),
    says: /has the permits of another node/,
    fix: movesAside,
  },
  {
    breaks: on('node-3', `cat > ${unit}; systemctl start ev-node`, '[Service]\nExecStart=/bin/sleep 600\n'),
    says: /ev-node\.service runs already/,
    fix: [
      'name another unit and another home',
      writes({ 'nodes.2.unit': 'second.service', 'nodes.2.home': '/var/lib/second' }),
    ],
    restores: on('node-3', `systemctl stop ev-node; rm ${unit}; systemctl daemon-reload`),
  },
  {
    breaks: inTurn(
      writes({ 'node.passphraseFile': passphrase }),
      on('node-1', `install -o ev-node -m 600 /dev/stdin ${passphrase}`, 'mine\n'),
    ),
    says: /is missing or empty, but node-1 has one/,
    fix: [
      'copy the file from node-1',
      inTurn(copies(passphrase, 'node-1', 'node-2'), copies(passphrase, 'node-1', 'node-3')),
    ],
  },
]

const clients: readonly Fault[] = [
  {
    breaks: writes(
      Object.fromEntries([0, 1, 2].map((k) => [`nodes.${k}.execution.ethUrl`, ethUrlOf(`node-${k + 1}`)])),
    ),
    says: /names no JWT file/,
    fix: ['write execution.jwtSecretFile', writes({ 'execution.jwtSecretFile': '/etc/ev-node/jwt.hex' })],
  },
  {
    breaks: inTurn(
      front('node-3', 8546, { method: 'eth_blockNumber', answer: { result: '0x7' } }, ethUrlOf('node-3')),
      writes({ 'nodes.2.execution.ethUrl': 'http://127.0.0.1:8546' }),
    ),
    says: /is at block 7, so it belongs to another chain/,
    fix: ['empty its data directory', front('node-3', 8546, {}, ethUrlOf('node-3'))],
  },
]

hostsTest('each fix for the hosts of a new chain removes its finding', { tags: 'shard-13' }, () =>
  withHosts(
    3,
    async (hosts) => {
      for (const host of hosts.names)
        await on(host, 'useradd --system ev-node; mkdir /etc/ev-node')(hosts, '')
      await tries(hosts, ground)
      await foundClients(hosts)
      await tries(hosts, clients)
    },
    { bare: true },
  ),
)
