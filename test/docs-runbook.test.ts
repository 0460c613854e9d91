// docs/runbook.md has the keys of the schema; `EVHA_WRITE_DOCS=1 npx vitest run test/docs-runbook.test.ts` writes it.

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { allHookNames } from '../src/base/names.ts'
import { defaults, runbookLimits } from '../src/runbook/defaults.ts'
import { runbookFromText } from '../src/runbook/load.ts'
import { keysAt } from '../src/runbook/schema.ts'

const page = join(import.meta.dirname, '..', 'docs', 'runbook.md')
const required = 'required'
const asSource = "the source's"

/** Meaning and default of each key. A section that has a row of its own is not unfolded. */
const rows: Readonly<Record<string, readonly [meaning: string, absent?: string | number | boolean]>> = {
  version: ['the format of this file: 1', required],
  chain: ['the chain id, which you type at each gate', required],
  'node.binary': ["the node's program", required],
  'node.home': ['its home', defaults.home],
  'node.unit': ['its systemd unit', defaults.unit],
  'node.user': ['the service user', asSource],
  'node.runs': ['`systemd` or `compose`', asSource],
  'node.db': ['the database below `data` that holds the blocks, such as `testapp` or `evm-single`', required],
  'node.passphraseFile': ["the file with the key's passphrase", asSource],
  'node.rpc': ["the node's RPC, as seen on its host", `${defaults.rpc.host}:${defaults.rpc.port}`],
  'node.paths': ['as `paths` below'],
  'node.execution': ['as `execution` below'],
  'node.da.address': ["the node's own [DA node](da.md)", asSource],
  'node.da.tokenFile': ["a file on the node's host with its DA token", "the source's token"],
  'node.da.signingAddresses': ['the accounts that pay for its submissions', asSource],
  'nodes.name': ["the node's Raft id, and its name in messages", required],
  'nodes.ssh': [
    '`user@host:port`, or the keys `host`, `port`, `user`, `identityFile` and `knownHostsFile`',
    required,
  ],
  'nodes.address': ['the IP address at which the other nodes reach it', required],
  'nodes.raftPort': ['for nodes that share an address', '`raft.port`'],
  'nodes.p2pPort': ['the same', '`p2p.port`'],
  source: ['the name of the single sequencer', 'required, except with `newChain`'],
  'newChain.blockTimeMs': ['the block time of a [new chain](bootstrap.md)', defaults.newChain.blockTimeMs],
  'newChain.kms': [
    '`provider` (`aws` or `gcp`) and `key`; for AWS `region` and `profile`, for GCP `credentialsFile`',
    'a key file',
  ],
  'newChain.feeRecipient': ['who gets the fees of an EVM chain', 'nobody'],
  'raft.port': ['the port of Raft', defaults.raft.port],
  'raft.dir': ['the Raft directory, below the home or absolute', defaults.raft.dir],
  'raft.timing': [
    '`auto` measures the round trips; or `heartbeatMs`, `electionMs`, `leaseMs` and `sendMs`',
    defaults.raft.timing,
  ],
  'raft.waiveSlowerBlocks': ['your name, to accept [fewer blocks](users.md#the-pace-of-blocks)'],
  'p2p.port': ['the P2P port of new nodes', asSource],
  'p2p.fullNodes': ['multiaddresses of full nodes to which the members connect'],
  'traffic.port': [
    'where the application takes [transactions](users.md); 8545 for [wallets](evm.md#one-address-for-wallets)',
  ],
  'traffic.listen': ['where the proxies listen: a port, or `host:port`', '`traffic.port`'],
  'traffic.proxies': [
    "hosts for HAProxy: `name`, and `ssh` and `paths` unless it is a node's host; `retired: true` [removes one](operate.md#chores)",
  ],
  'traffic.fullNodes': [
    'hosts whose execution clients join [the pool](evm.md#one-pool): `name`, `ssh`, `address`, `execution`',
  ],
  'da.address': ['the DA node of a new chain or a rehearsal'],
  'da.namespace': ['its namespace', 'the chain id of a new chain'],
  'da.waiveForcedInclusion': ['your name, to [accept long failovers](da.md#forced-inclusion)'],
  'execution.ethUrl': ['JSON-RPC of the [execution client](evm.md), as seen on its host', asSource],
  'execution.engineUrl': ['its Engine API', asSource],
  'execution.jwtSecretFile': ['the secret of that API', asSource],
  'execution.dataDir': ["the client's data directory"],
  'execution.warmUp': ['`follow`, or [`copy`](evm.md#copying-a-clients-data)', "by the chain's length"],
  'execution.unit': ["the client's unit"],
  'execution.copyFrom': ["a client's data at rest, on the source's host"],
  'copy.binary': ['copy the binary to hosts that lack it', defaults.copy.binary],
  'copy.passphrase': ['the same for the passphrase', false],
  'copy.bandwidthKiBps': ['a limit on what leaves the source while the chain runs', 'none'],
  'copy.via': [
    '`direct` from host to host, `relay` through the workstation, or `auto`: direct from 64 MiB on',
    defaults.copy.via,
  ],
  'window.budgetSeconds': [
    `the longest downtime, at most ${runbookLimits.budgetSecondsMax}`,
    defaults.window.budgetSeconds,
  ],
  'window.soakSeconds': [
    'how long evha watches the new cluster before the finish gate',
    defaults.window.soakSeconds,
  ],
  'window.deadManSeconds': [
    `how long the hosts wait for a silent workstation, ${runbookLimits.deadManSecondsMin} to ${runbookLimits.deadManSecondsMax}`,
    defaults.window.deadManSeconds,
  ],
  'hooks.POINT': ['a program for each [point](automation.md#hooks)'],
  'hooks.timeoutSeconds': ['how long a hook may take', defaults.hooks.timeoutSeconds],
  'paths.units': ["systemd's directory for units", defaults.paths.units],
  'paths.evha': ["evha's files on a host", defaults.paths.evha],
  'paths.run': ['those that a reboot removes', defaults.paths.run],
  staging: [
    'the hosts carry nothing of value: `migrate` asks for no rehearsal, and `rehearse` may use them',
    defaults.staging,
  ],
  rehearsal: ['the digest of a [rehearsal](migrate.md#4-rehearse)'],
}

/** The keys of the schema below a place, in its order. Each of `nodes` repeats those of `node`. */
function keysBelow(path: readonly string[]): string[] {
  if (path.join('.') in rows) return [path.join('.')]
  const own = keysAt(path)
    .filter((key) => path[0] !== 'nodes' || !keysAt(['node']).includes(key))
    .map((key) => (path[0] === 'hooks' && allHookNames.some((name) => name === key) ? 'POINT' : key))
  return own.length === 0 ? [path.join('.')] : [...new Set(own)].flatMap((key) => keysBelow([...path, key]))
}

const shortest = `version: 1
chain: my-chain
source: node-1
node: { binary: /usr/local/bin/evm, db: evm-single }
nodes:
${[1, 2, 3].map((k) => `  - { name: node-${k}, ssh: root@192.0.2.1${k}, address: 192.0.2.1${k} }`).join('\n')}`

const keys = keysBelow([])
const text = `# Runbook reference

\`evha init\` writes a runbook for your hosts, and \`evha init --example\` one to fill in. The shortest one:

\`\`\`yaml
${shortest}
\`\`\`

An unknown key is refused. Paths on hosts are absolute.

\`nodes\` lists 3, 5 or 7 nodes. Each key of \`node\` holds for all of them, and may also stand at a single one, where it wins.

| key | meaning | default |
|---|---|---|
${keys.map((key) => `| \`${key.replace('nodes.', 'nodes[].')}\` | ${rows[key]?.[0]} | ${rows[key]?.[1] ?? ''} |`).join('\n')}
`

test('the reference has exactly the keys of the schema, with its defaults', () => {
  expect(keys.toSorted()).toEqual(Object.keys(rows).sort())
  if (process.env['EVHA_WRITE_DOCS'] === '1') writeFileSync(page, text)
  expect(readFileSync(page, 'utf8')).toBe(text)
})

test('its example is a runbook', () => {
  expect(runbookFromText(shortest, 'my-chain.yaml')).toMatchObject({ chain: 'my-chain', quorum: 2 })
})
