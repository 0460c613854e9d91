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
const asSource = "the sequencer's"

/** Meaning and default of each key. A section that has a row of its own is not unfolded. */
const rows: Readonly<Record<string, readonly [meaning: string, absent?: string | number | boolean]>> = {
  version: ['the format of this file; always 1', required],
  chain: ['the chain id. You type it to approve each step that cannot be undone', required],
  'node.binary': ["the path of the node's binary", required],
  'node.home': ["the node's home directory", defaults.home],
  'node.unit': ["the node's systemd unit", defaults.unit],
  'node.user': ['the user that the node runs as', asSource],
  'node.runs': [
    '`systemd` for a program on the host, or `compose` for [a container](docker-compose.md)',
    asSource,
  ],
  'node.db': [
    'the directory below `data` that holds the blocks, such as `testapp` or `evm-single`',
    required,
  ],
  'node.passphraseFile': ['the file with the passphrase of the signing key', asSource],
  'node.rpc': [
    "the address of the node's RPC, as seen from its own host",
    `${defaults.rpc.host}:${defaults.rpc.port}`,
  ],
  'node.paths': ['the keys of `paths` below, for a host that needs other values'],
  'node.execution': ['the keys of `execution` below, for a host that needs other values'],
  'node.da.address': ['the URL of the [DA node](da.md) that this node uses', asSource],
  'node.da.tokenFile': ["a file on the node's host with the token for its DA node", "the sequencer's token"],
  'node.da.signingAddresses': ["the accounts that pay for this node's submissions to DA", asSource],
  'node.remedies': [
    '`false` switches off what the guard does [while blocks come](da.md#the-budget-of-remedies). `evha check --fix` applies it',
    true,
  ],
  'nodes.name': ["the node's Raft id, and its name in messages", required],
  'nodes.ssh': [
    'the login: `user@host:port`, or the keys `host`, `port`, `user`, `identityFile` and `knownHostsFile`',
    required,
  ],
  'nodes.address': [
    "the IP address at which the other nodes reach this one. It must be on one of the host's interfaces",
    required,
  ],
  'nodes.raftPort': ["this node's Raft port; needed only if nodes share an address", '`raft.port`'],
  'nodes.p2pPort': ["this node's P2P port; needed only if nodes share an address", '`p2p.port`'],
  source: [
    'the `name` of the node that is the single sequencer before the migration',
    'required, except with `newChain`',
  ],
  'newChain.blockTimeMs': [
    'the block time of a [new chain](bootstrap.md), in milliseconds',
    defaults.newChain.blockTimeMs,
  ],
  'newChain.kms': [
    'lets a new chain sign with a KMS: `provider` (`aws` or `gcp`) and `key`. AWS also takes `region` and `profile`, and GCP `credentialsFile`',
    'a key file',
  ],
  'newChain.feeRecipient': ['the address that gets the fees of a new EVM chain', 'nobody'],
  'raft.port': ['the TCP port on which the members speak Raft', defaults.raft.port],
  'raft.dir': ["the directory of Raft's log: relative to the home, or absolute", defaults.raft.dir],
  'raft.timing': [
    "Raft's timeouts. `auto` chooses them from the measured round trips between the hosts. To set them yourself, give all of `heartbeatMs`, `electionMs`, `leaseMs` and `sendMs`",
    defaults.raft.timing,
  ],
  'raft.waiveSlowerBlocks': [
    'write your name here to accept that the cluster makes [fewer blocks a second](users.md#the-pace-of-blocks) than the sequencer',
  ],
  'p2p.port': ['the P2P port of the new nodes', asSource],
  'p2p.fullNodes': ['the multiaddresses of your full nodes; the members connect to them'],
  'traffic.port': [
    'the port on which the application takes [transactions](users.md). On an EVM chain, 8545 gives one address to [wallets](wallets.md)',
  ],
  'traffic.listen': ['where the proxies listen: a port, or `host:port`', '`traffic.port`'],
  'traffic.proxies': [
    "the hosts that run [the proxy](how-it-works.md#the-proxy). Each has a `name`; one that is not a node's host also has `ssh`, and may have `paths`. `retired: true` [removes a proxy](operate.md#chores). An empty list allows a migration without a proxy",
  ],
  'traffic.webSockets': [
    "`true` lets the wallets' proxy take WebSockets, in which [`finalized` ignores DA](wallets.md#finalized-and-safe)",
    false,
  ],
  'traffic.fullNodes': [
    'full nodes whose execution clients [exchange pending transactions](evm.md#one-pool) with the members. Each has `name`, `ssh`, `address` and `execution`',
  ],
  'da.address': ['the URL of the DA node, for a new chain or a staging runbook'],
  'da.namespace': ['the DA namespace, for a new chain or a staging runbook', 'the chain id of a new chain'],
  'da.waiveForcedInclusion': [
    'write your name here to migrate a chain with forced inclusion, and accept [very long failovers](da.md#forced-inclusion)',
  ],
  settings: [
    "what each of the node's [settings that evha does not know](migrate.md#a-setting-that-evha-does-not-know) is, by its dotted key: `plain`, `secret`, `endpoint`, `path` or `ownAddress`",
  ],
  'execution.ethUrl': [
    "the JSON-RPC URL of the [execution client](evm.md), as seen from the node's host",
    asSource,
  ],
  'execution.engineUrl': ["the URL of the client's Engine API", asSource],
  'execution.jwtSecretFile': ['the file with the JWT secret of the Engine API', asSource],
  'execution.dataDir': ["the client's data directory"],
  'execution.warmUp': [
    'how a new client gets the chain: `follow` executes every block, and [`copy`](evm.md#copying-a-clients-data) copies the data of another client',
    "chosen by the chain's length",
  ],
  'execution.unit': ["the client's systemd unit"],
  'execution.copyFrom': [
    "for `warmUp: copy`, a directory on the sequencer's host with a snapshot of a client's data",
  ],
  'copy.binary': ["whether evha copies the node's binary to hosts that lack it", defaults.copy.binary],
  'copy.passphrase': ["whether evha copies the signing key's passphrase to hosts that lack it", false],
  'copy.bandwidthKiBps': [
    "the most that the sequencer's host sends while the chain runs, in KiB a second",
    'no limit',
  ],
  'copy.via': [
    "how the chain's data travels: `direct` from host to host, or `relay` through the workstation. `auto` is direct for 64 MiB or more",
    defaults.copy.via,
  ],
  'window.budgetSeconds': [
    `the longest downtime before a cutover goes back to the old sequencer; at most ${runbookLimits.budgetSecondsMax}`,
    defaults.window.budgetSeconds,
  ],
  'window.soakSeconds': [
    'how long evha watches the new cluster before it asks you to finish the migration',
    defaults.window.soakSeconds,
  ],
  'window.deadManSeconds': [
    `how long [the dead-man switch](how-it-works.md#the-dead-man-switch) waits for a silent workstation; ${runbookLimits.deadManSecondsMin} to ${runbookLimits.deadManSecondsMax}`,
    defaults.window.deadManSeconds,
  ],
  'hooks.POINT': ['a program of yours that evha calls at [that point of a run](automation.md#hooks)'],
  'hooks.timeoutSeconds': ['how long a hook may take', defaults.hooks.timeoutSeconds],
  'paths.units': ["systemd's directory for units", defaults.paths.units],
  'paths.evha': ["the directory for evha's files on a host", defaults.paths.evha],
  'paths.run': ["the directory for evha's files that a reboot must remove", defaults.paths.run],
  staging: [
    '`true` says that the hosts carry nothing of value. `migrate` then asks for no rehearsal, and `rehearse` may use these hosts',
    defaults.staging,
  ],
  rehearsal: ['the digest that a [rehearsal](migrate.md#4-rehearse) printed, in place of `--rehearsal`'],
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

A runbook is the YAML file that names your chain and its hosts. \`evha init\` writes one from your running sequencer, and \`evha init --example\` prints one to fill in by hand.
[Terms](how-it-works.md#terms) explains the words on this page. The shortest runbook is:

\`\`\`yaml
${shortest}
\`\`\`

evha refuses a key that it does not know. Paths on hosts must be absolute, unless the table says otherwise.

\`nodes\` lists 3, 5 or 7 nodes. The section \`node\` has the settings that they share. To give one node another value, repeat the key in its entry of \`nodes\`.
Where the default is "${asSource}", evha reads the value from the running sequencer.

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
