// The fixes of `check` for the single sequencer: its unit, its settings, its files and its binary.

import { type Act, type Fault, inTurn, on, pastes, wrongKey } from '../../fixes.ts'
import { passphrase } from '../found-chain.ts'
import { home } from '../worlds.ts'
import { addsLine, binary, configures, copies, covers, daUrl, dropsLine, editsUnit, signer } from './acts.ts'

const source = (command: string) => on('node-1', command)
const onPeers = (act: (host: string) => Act) => inTurn(act('node-2'), act('node-3'))
const restart = source('systemctl restart ev-node')

const line = (section: 'Unit' | 'Service', text: string, says: RegExp, words: string): Fault => ({
  breaks: addsLine(section, text),
  says,
  fix: [words, dropsLine(text)],
})

const unitLines: readonly Fault[] = [
  line('Unit', 'AssertPathExists=|/etc', /the unit has AssertPathExists/, 'take the line out'),
  line('Service', 'RemainAfterExit=yes', /has RemainAfterExit/, 'take the line out'),
  line('Service', 'DynamicUser=yes', /has DynamicUser/, 'take the line out'),
  line('Service', 'Environment=RAFT=1', /the unit sets RAFT/, 'take RAFT out of Environment='),
  line('Service', 'ExecStartPre=/bin/true', /its unit has ExecStartPre/, 'give it a separate unit'),
  {
    breaks: addsLine('Service', 'Type=notify'),
    says: /has Type=notify/,
    fix: ['set Type=simple', editsUnit('node-1', 's/=notify/=simple/')],
  },
  {
    breaks: addsLine('Service', 'EnvironmentFile=-/etc/default/ev-n*'),
    says: /a pattern/,
    fix: ['name each file on a separate line', editsUnit('node-1', 's/ev-n[*]/ev-node/')],
  },
]

const needs: readonly Fault[] = [
  {
    breaks: addsLine('Unit', 'Requires=vpn.service'),
    says: /the unit vpn\.service is missing/,
    fix: ['write Wants=vpn.service instead', editsUnit('node-1', 's/^Requires=/Wants=/')],
  },
  {
    breaks: inTurn(source('groupadd keys'), addsLine('Service', 'SupplementaryGroups=keys')),
    says: /the group keys is missing/,
    fix: ['groupadd --system keys', onPeers(pastes)],
  },
  {
    breaks: inTurn(source('mkdir /srv/work'), addsLine('Service', 'WorkingDirectory=/srv/work')),
    says: /the directory \/srv\/work is missing/,
    fix: ['install -d', onPeers(pastes)],
  },
  {
    breaks: addsLine('Service', 'ReadOnlyPaths=/srv/lists'),
    says: /^node-1: the path \/srv\/lists is missing/,
    fix: ['bring /srv/lists back', source('touch /srv/lists')],
  },
  {
    says: /^node-[23]: the path \/srv\/lists is missing/,
    fix: ['copy /srv/lists from node-1', onPeers((host) => copies('/srv/lists', 'node-1', host))],
  },
]

const setting = (
  key: string,
  [wrong, right]: readonly [string | boolean, string | boolean],
  words: string,
): Fault => ({
  breaks: configures('node-1', { [key]: wrong }),
  says: new RegExp(`^node-1: ${key} is `),
  fix: [words, configures('node-1', { [key]: right })],
})

const settings: readonly Fault[] = [
  setting('node.catchup_timeout', ['5s', '0s'], 'set node.catchup_timeout: 0s'),
  setting('node.promotable', [true, false], 'set node.promotable: false'),
  setting('da.namespace', ['', 'hosts-namespace'], 'set da.namespace to the one the chain writes to'),
  setting('signer.signer_type', ['grpc', 'file'], 'set signer.signer_type: file'),
  setting('db_path', ['elsewhere', 'data'], 'set db_path to data'),
  setting('da.address', ['', daUrl], 'set da.address'),
  setting('node.block_time', ['0s', '1s'], 'write node.block_time as 1s'),
  {
    // These flags would win over the last two settings.
    breaks: editsUnit('node-1', '/rollkit.da.address/d; s/--evnode.node.block_time 1s//'),
    says: /was started with a different command line/,
    fix: ['restart the sequencer once', restart],
  },
]

const runbookKeys: readonly Fault[] = [
  wrongKey('chain', 'other', /but the runbook says other/, 'write chain: hosts-chain', 'hosts-chain'),
  wrongKey('node.db', 'other', /there is no database other/, 'node.db', 'testapp'),
  wrongKey('nodes.1.runs', 'compose', /wants a container there/, 'take `runs: compose` out'),
  wrongKey(
    'execution',
    { ethUrl: 'http://127.0.0.1:8545' },
    /but the sequencer has none/,
    'take `execution` out',
  ),
  wrongKey('hooks.windowOpened', ['/bin/treu'], /^this workstation: /, 'fix the path under `hooks`', [
    '/bin/true',
  ]),
]

const otherChain = `${binary} init --home /srv/other --chain_id other --evnode.node.aggregator=true --evnode.signer.passphrase_file ${passphrase}`
const restoresKey = ['restore the key of the running node', source(`mv /root/key ${signer}`)] as const
const foreignLink = (to: string, at: string) => `ln -s ${to} ${at}; chown -h ev-node ${at}`

const files: readonly Fault[] = [
  { breaks: source(`mv ${signer} /root/key`), says: /signer\.json is not there/, fix: restoresKey },
  {
    breaks: source(foreignLink('/etc/hostname', `${home}/data/list`)),
    says: /data\/list/,
    fix: ['chown -h root LINK', source(`chown -h root ${home}/data/list`)],
    restores: source(`rm ${home}/data/list`),
  },
  {
    breaks: source(
      `systemd-run -q --unit=stray /opt/evha/node -e 'setTimeout(() => {}, 1e8)' x start --home ${home}`,
    ),
    says: /runs this node, outside of ev-node\.service/,
    fix: ['let ev-node.service run the node instead', source('systemctl stop stray')],
  },
]

const otherKey: Fault = {
  breaks: source(`${otherChain}; cp -p ${signer} /root/key; cat /srv/other/config/signer.json > ${signer}`),
  says: /is not the one that signs the chain/,
  fix: restoresKey,
}

const oldBinary = (body: string, says: RegExp): Fault => ({
  breaks: covers('node-1', binary, body),
  says,
  fix: ['get ev-node v1.6.0; evha restart', source(`umount ${binary}`)],
})

export const sequencerRounds: Readonly<Record<string, readonly Fault[]>> = {
  "the sequencer's unit": [...unitLines, oldBinary('echo evolve version: v1.0.0', /the binary is v1\.0\.0/)],
  'what that unit needs': [
    ...needs,
    otherKey,
    oldBinary('echo evolve version: v1.1.3', /the binary is v1\.1\.3/),
  ],
  "the sequencer's settings": settings,
  'the runbook': [
    ...runbookKeys,
    oldBinary("echo '      --evnode.node.aggregator  run as a sequencer'", /the binary does not know --/),
  ],
  "the sequencer's files": files,
}
