// The fixes of `check` for the execution clients of an EVM chain.
import { type Act, type Fault, inTurn, on, tries, writes, wrongKey } from '../../fixes.ts'
import { addressOf, ethUrlOf, withHosts } from '../hosts.ts'
import { hostsTest } from '../hosts-test.ts'
import { full } from '../worlds.ts'
import { copies, daUrl, editsUnit, firewall, front } from './acts.ts'

const jwt = '/etc/ev-node/jwt.hex'
const genesis = '/etc/ev-reth/genesis.json'
const data = '/var/lib/ev-reth'
const clientUnit = '/etc/systemd/system/ev-reth.service'

const starts = `systemctl reset-failed ev-reth; systemctl restart ev-reth; until ss -Hltn | grep -q ':855[12] '; do sleep 0.1; done`
const empties = (host: string) => on(host, `systemctl stop ev-reth; rm -rf ${data}/*; ${starts}`)
const editsClient = (host: string, sed: string) => inTurn(editsUnit(host, sed, clientUnit), on(host, starts))
const withFlag = (host: string, flag: string) => editsClient(host, `s# --datadir # ${flag}&#`)
const withoutFlag = (host: string, flag: string) => editsClient(host, `s# ${flag}##`)

const flag = (host: string, text: string, says: RegExp, words: string): Fault => ({
  breaks: withFlag(host, text),
  says,
  fix: [words, withoutFlag(host, text)],
})

const secret = (host: string, damage: string, says: RegExp): Fault => ({
  breaks: on(host, `cp ${jwt} /root/jwt; ${damage}`),
  says,
  fix: [`copy the secret of the client on ${host}`, on(host, `install -o ev-node -m 600 /root/jwt ${jwt}`)],
})

const secrets: readonly Fault[] = [
  secret('node-1', `echo short > ${jwt}`, /has no secret of 32 bytes/),
  secret('node-2', `rm ${jwt}`, /there is no JWT file/),
  secret('node-3', `echo ${'ab'.repeat(32)} > ${jwt}`, /does not accept the secret/),
  {
    says: /does not name the data directories/,
    fix: ['execution.dataDir', writes({ 'execution.dataDir': data })],
  },
]

const initialize = "initialize it with the chain's genesis file"
const otherChain: readonly Fault[] = [
  {
    breaks: inTurn(on('node-2', `sed -i 's/1234/99/; s/0x1c9c380/0x1c9c381/' ${genesis}`), empties('node-2')),
    says: /has the chain id 99/,
    fix: [initialize, inTurn(copies(genesis, 'node-1', 'node-2'), empties('node-2'))],
  },
  { says: /but the node's flags say/, fix: [initialize] },
  { says: /has another genesis \(/, fix: [initialize] },
  flag('node-3', '--client.version v0', /its execution client is v0/, 'install the version of node-1'),
  {
    breaks: on('node-1', `chown root:root ${jwt}`),
    says: /the service user cannot read/,
    fix: ['chown it to that user', on('node-1', `chown ev-node ${jwt}; chmod 600 ${jwt}`)],
  },
]

const silent: readonly Fault[] = [
  {
    breaks: on('node-2', 'systemctl stop ev-reth'),
    says: /^node-2: its execution client at .* does not answer/,
    fix: ['start it', on('node-2', starts)],
  },
  {
    breaks: editsClient('node-3', 's/8551/8552/'),
    says: /^node-3: the Engine API at/,
    fix: ['nodes[].execution.engineUrl', writes({ 'nodes.2.execution.engineUrl': 'http://127.0.0.1:8552' })],
    restores: editsClient('node-3', 's/8552/8551/'),
  },
  {
    breaks: writes({ 'nodes.0.execution.dataDir': '/srv/none' }),
    says: /but there is no such directory/,
    fix: ['nodes[].execution.dataDir', writes({ 'nodes.0.execution.dataDir': data })],
  },
]

const engine = (url: string, says: RegExp): Fault => ({
  breaks: editsUnit('node-1', `s#--evm.eth-url#--evm.engine-url ${url} &#`),
  says,
  fix: ['name its HTTP address in the runbook', writes({ 'execution.engineUrl': 'http://localhost:8551' })],
  restores: editsUnit('node-1', `s#--evm.engine-url ${url} ##`),
})

const jwtFlag = (wrong: string, says: RegExp): Fault => ({
  breaks: editsUnit('node-1', `s#--evm.jwt-secret-file ${jwt}#${wrong}#`),
  says,
  fix: ['give --evm.jwt-secret-file FILE', editsUnit('node-1', `s#${wrong}#--evm.jwt-secret-file ${jwt}#`)],
})

const places: readonly (readonly Fault[])[] = [
  [
    engine('ws://localhost:8551', /is not an HTTP address/),
    wrongKey(
      'nodes.1.execution.ethUrl',
      ethUrlOf('node-3'),
      /has the same execution client as/,
      'give each node its own client',
      ethUrlOf('node-2'),
    ),
    jwtFlag('--evm.jwt-secret 00', /has --evm\.jwt-secret, which/),
    {
      breaks: editsUnit('node-1', 's/000fe/000fd/'),
      says: /its blocks pay their fees to/,
      fix: ['put the address into the unit', editsUnit('node-1', 's/000fd/000fe/')],
    },
  ],
  [
    engine('http://localhost:8551/key', /contains a login or a path/),
    wrongKey(
      'nodes.1.execution.ethUrl',
      ethUrlOf('node-2').replace('http', 'https'),
      /its execution client at https/,
      'name a plain address',
      ethUrlOf('node-2'),
    ),
    wrongKey(
      'nodes.2.execution.engineUrl',
      `http://${addressOf('da')}:8551`,
      /is on another host/,
      'run the client on node-3 itself',
    ),
    jwtFlag('--evnode.log.level info', /names no --evm\.jwt-secret-file/),
  ],
]

/** A sequencer of another chain drives the client for some blocks. */
const drivenElsewhere = (host: string, fees: string) =>
  on(
    host,
    `flags='--home /srv/other --evnode.node.aggregator=true --evnode.signer.passphrase_file /etc/ev-node/passphrase'
rm -rf /srv/other; evm init $flags --chain_id other
evm start $flags --evnode.da.address ${daUrl} --evm.eth-url ${ethUrlOf(host)} --evm.jwt-secret-file ${jwt} \\
  --evm.genesis-hash "$(ev-reth genesis-hash ${genesis})" --evm.fee-recipient 0x${fees.padStart(40, '0')} > /srv/other/log 2>&1 &
until [ "$(grep -c 'produced block' /srv/other/log)" -ge 3 ]; do kill -0 $!; sleep 0.2; done
kill $!; wait`,
  )

const transfer = JSON.stringify({
  jsonrpc: '2.0',
  id: 1,
  method: 'eth_sendRawTransaction',
  params: ['0xc0ffee'],
})
const otherBlocks: readonly Fault[] = [
  {
    breaks: drivenElsewhere('node-2', '77'),
    says: /^node-2: the blocks of its execution client pay their fees/,
    fix: ['remove its data', empties('node-2')],
  },
  {
    breaks: inTurn(
      on('node-3', `curl -sf -H 'content-type: application/json' -d '${transfer}' ${ethUrlOf('node-3')}`),
      drivenElsewhere('node-3', 'fe'),
    ),
    says: /^node-3: its execution client has another state/,
    fix: ['remove its data', empties('node-3')],
  },
]

const bothWays = (verb: 'add' | 'del') =>
  inTurn(firewall(verb, 'node-1', 'node-2', 30303), firewall(verb, 'node-2', 'node-1', 30303))
const mesh: readonly (readonly Fault[])[] = [
  [
    flag('node-3', '--disable-tx-gossip', /runs with --disable-tx-gossip/, 'start it without that flag'),
    {
      breaks: bothWays('add'),
      says: /cannot reach the client of/,
      fix: ['see to the firewall', bothWays('del')],
    },
  ],
  [
    flag(
      'node-3',
      '--trusted-only --ipcdisable',
      /takes no admin calls and accepts only trusted peers/,
      'without --ipcdisable',
    ),
    {
      breaks: on('node-2', `mv ${data}/reth.toml /root/`),
      says: /evha cannot write the reth\.toml/,
      fix: [
        'start it with --trusted-peers',
        (stage, fix) => withFlag('node-2', fix.replace('start it with ', ''))(stage, fix),
      ],
    },
  ],
]

const copying: readonly Fault[] = [
  {
    breaks: inTurn(
      on('node-1', 'mkdir /srv/copy; head -c 2M /dev/urandom > /srv/copy/db; ln -s /etc /srv/copy/link'),
      writes({ execution: { warmUp: 'copy', copyFrom: '/srv/copy', dataDir: data, unit: 'reth.service' } }),
    ),
    says: /holds the link/,
    fix: ['put a copy there', on('node-1', 'rm /srv/copy/link')],
  },
  {
    says: /but there is no such unit/,
    fix: ['nodes[].execution.unit', writes({ 'execution.unit': 'ev-reth.service' })],
  },
  {
    breaks: on('node-2', `ln -s /srv ${data}/static`),
    says: /is a link or a separate mount/,
    fix: ['write warmUp: follow for node-2', writes({ 'nodes.1.execution.warmUp': 'follow' })],
  },
  {
    breaks: inTurn(on('node-3', full('/srv/small')), writes({ 'nodes.2.execution.dataDir': '/srv/small' })),
    says: /the copy of the execution client's data needs/,
    fix: ['make room', on('node-3', 'mount -o remount,size=20g /srv/small')],
  },
  { says: /^node-3: only \d+ bytes are free at \/srv\/small/, fix: ['make room'] },
]

const notFound = {
  method: '"height":"1"',
  status: 500,
  answer: { code: 'internal', message: 'datastore: key not found' },
}
const pruned: readonly Fault[] = [
  {
    breaks: inTurn(
      on('node-2', `rm ${data}/static`),
      front('node-1', 7332, notFound, 'http://127.0.0.1:7331'),
      writes({ 'nodes.0.rpc': '127.0.0.1:7332' }),
    ),
    says: /no longer has block 1/,
    fix: [
      'execution.warmUp: copy',
      writes({
        execution: { warmUp: 'copy', copyFrom: '/srv/copy', dataDir: data, unit: 'ev-reth.service' },
      }),
    ],
  },
]

const everyClient: Act = (stage, fix) =>
  Promise.all(
    ['node-1', 'node-2', 'node-3'].map((host) =>
      withFlag(host, fix.replace(/.*start ev-reth with /, ''))(stage, fix),
    ),
  )

const flagNotes = [
  /comes back some blocks short/,
  /ahead of its node makes no next block/,
  /misses the transactions that wait/,
].map((says): Fault => ({ says, fix: ['start ev-reth with --', everyClient] }))

const installing: readonly Fault[] = [
  {
    breaks: inTurn(
      on(
        'node-3',
        `systemctl disable -q --now ev-reth; rm -r ${clientUnit} ${jwt} ${data}; systemctl daemon-reload`,
      ),
      front('node-3', 30303),
    ),
    says: /the port 30303 is taken/,
    fix: ['free the port', on('node-3', 'systemctl stop front-30303')],
  },
  {
    breaks: inTurn(
      on('node-3', 'mount -o remount,size=4k /srv/small'),
      writes({ 'nodes.2.execution.dataDir': '/srv/small' }),
    ),
    says: /bytes are free for \/srv\/small/,
    fix: ['name another directory', writes({ 'nodes.2.execution.dataDir': data })],
  },
]

hostsTest('each fix for an execution client removes its finding', { tags: 'shard-13' }, () =>
  withHosts(
    3,
    async (hosts) => {
      for (const round of [
        secrets,
        otherChain,
        silent,
        ...places,
        otherBlocks,
        ...mesh,
        copying,
        pruned,
        flagNotes,
        installing,
      ])
        await tries(hosts, round)
    },
    { evm: true },
  ),
)
