import * as z from 'zod'
import { type AnyHookName, allHookNames } from '../base/names.ts'
import { runbookLimits } from './defaults.ts'
import { settingKinds } from './node-spec.ts'
import { sshKeys, sshLogin } from './ssh-login.ts'
import {
  absolutePath,
  amount,
  chainId,
  databaseName,
  flag,
  hookCommand,
  hostAndPort,
  httpUrl,
  memberAddress,
  nodeName,
  pathBelowHome,
  port,
  rehearsalDigest,
  text,
  unitName,
  userName,
} from './words.ts'

/** A heading may be there while all its keys are commented out. */
function section<Shape extends z.ZodType>(keys: Shape) {
  return z.preprocess((written) => (written === null ? {} : written), keys).exactOptional()
}

const paths = z.strictObject({
  units: absolutePath.exactOptional(),
  evha: absolutePath.exactOptional(),
  run: absolutePath.exactOptional(),
})

const warmUp = z.enum(['follow', 'copy'], {
  error:
    'must be follow (a full node syncs the client from its current block) or copy (its data is copied first)',
})

/**
 * The execution client of an EVM node: its place when the flags of the sequencer's unit do not fit a host, and its
 * warm-up.
 */
const execution = z.strictObject({
  ethUrl: httpUrl.exactOptional(),
  engineUrl: httpUrl.exactOptional(),
  jwtSecretFile: absolutePath.exactOptional(),
  dataDir: absolutePath.exactOptional(),
  warmUp: warmUp.exactOptional(),
  unit: unitName.exactOptional(),
  copyFrom: absolutePath.exactOptional(),
})

const supervisor = z.enum(['systemd', 'compose'], {
  error: 'must be systemd (a program of the host) or compose (a container under a systemd unit)',
})

const daAddress = text('the address of the DA node').min(1, { error: 'is empty' }).max(2048)
const signingAddressesMax = 100

/** The way of one node to DA, where it differs from the sequencer's. */
const ownDa = z.strictObject({
  address: daAddress.exactOptional(),
  tokenFile: absolutePath.exactOptional(),
  signingAddresses: z
    .array(z.string().regex(/^[A-Za-z0-9]{1,128}$/, { error: 'must be an account, such as celestia1…' }))
    .max(signingAddressesMax)
    .exactOptional(),
})

/** Keys that may be in `node` for all nodes, and in one of `nodes` for that node alone. */
const nodeKeys = {
  binary: absolutePath.exactOptional(),
  home: absolutePath.exactOptional(),
  unit: unitName.exactOptional(),
  user: userName.exactOptional(),
  runs: supervisor.exactOptional(),
  db: databaseName.exactOptional(),
  passphraseFile: absolutePath.exactOptional(),
  rpc: hostAndPort.exactOptional(),
  paths: section(paths),
  execution: section(execution),
  da: section(ownDa),
  remedies: flag.exactOptional(),
}

const nodeDefaults = z.strictObject(nodeKeys)

const node = z.strictObject({
  ...nodeKeys,
  name: nodeName,
  ssh: sshLogin,
  address: memberAddress,
  /** Only needed when several nodes share one address. */
  raftPort: port.exactOptional(),
  p2pPort: port.exactOptional(),
})

const timing = z.strictObject({
  heartbeatMs: amount(10, 60_000),
  electionMs: amount(10, 300_000),
  leaseMs: amount(5, 60_000),
  sendMs: amount(5, 60_000),
})

const autoOrTiming = z.union([
  z.literal('auto', {
    error: 'must be auto, or the four keys heartbeatMs, electionMs, leaseMs and sendMs',
  }),
  timing,
])

const waivedBy = text('your name').trim().min(1, { error: 'is empty' }).max(100).exactOptional()

const raft = z.strictObject({
  port: port.exactOptional(),
  dir: pathBelowHome.exactOptional(),
  timing: autoOrTiming.exactOptional(),
  waiveSlowerBlocks: waivedBy,
})

const fullNodesMax = 50
const fullNode = z
  .string()
  .regex(/^\/(ip4|ip6|dns|dns4|dns6)\/[^/,\s]+\/tcp\/\d{1,5}\/p2p\/[A-Za-z0-9]{40,70}$/, {
    error:
      'must be the multiaddress of a full node with its peer id, such as /ip4/192.0.2.40/tcp/7676/p2p/12D3KooW…',
  })
const p2p = z.strictObject({
  port: port.exactOptional(),
  fullNodes: z.array(fullNode).max(fullNodesMax).exactOptional(),
})

const proxy = z.strictObject({
  name: nodeName,
  /** Absent for a proxy on the host of the node with this name. */
  ssh: sshLogin.exactOptional(),
  paths: section(paths),
  retired: flag.exactOptional(),
})

/** The host of a full node whose execution client takes users' transactions. */
const fullNodeHost = z.strictObject({
  name: nodeName,
  ssh: sshLogin,
  address: memberAddress,
  execution: section(execution.pick({ ethUrl: true, engineUrl: true })),
})

const proxiesMax = 10
const traffic = z.strictObject({
  port: port.exactOptional(),
  listen: z.union([port, hostAndPort], { error: 'must be a port, or host:port' }).exactOptional(),
  proxies: z.array(proxy).max(proxiesMax).exactOptional(),
  webSockets: flag.exactOptional(),
  fullNodes: z.array(fullNodeHost).max(fullNodesMax).exactOptional(),
})

const kmsWord = (what: string) => text(what).regex(/^[\w:/.@+=-]{1,512}$/, { error: `must be ${what}` })

const kms = z.strictObject({
  provider: z.enum(['aws', 'gcp'], { error: 'must be aws or gcp' }),
  key: kmsWord('the ARN or the resource name of the key'),
  region: kmsWord('a region').exactOptional(),
  profile: kmsWord('the name of a profile').exactOptional(),
  credentialsFile: absolutePath.exactOptional(),
})

/** Settings that a new chain cannot take from a live sequencer. */
const newChain = z.strictObject({
  blockTimeMs: amount(10, 3_600_000).exactOptional(),
  kms: kms.exactOptional(),
  feeRecipient: z
    .string()
    .regex(/^0x[0-9a-fA-F]{40}$/, { error: 'must be an address: 0x and 40 hex digits' })
    .exactOptional(),
})

const da = z.strictObject({
  address: daAddress.exactOptional(),
  namespace: text('the DA namespace').min(1, { error: 'is empty' }).max(256).exactOptional(),
  waiveForcedInclusion: waivedBy,
})

const settings = z.record(
  z.string().toLowerCase(),
  z.enum(settingKinds, { error: 'must be plain, secret, endpoint, path or ownAddress' }),
)

const copyVia = z.enum(['auto', 'direct', 'relay'], {
  error: 'must be auto, direct (from host to host) or relay (through this workstation)',
})

const copy = z.strictObject({
  binary: flag.exactOptional(),
  passphrase: flag.exactOptional(),
  bandwidthKiBps: amount(1, 1_000_000_000).exactOptional(),
  via: copyVia.exactOptional(),
})

const window = z.strictObject({
  budgetSeconds: amount(1, runbookLimits.budgetSecondsMax).exactOptional(),
  soakSeconds: amount(0, runbookLimits.soakSecondsMax).exactOptional(),
  deadManSeconds: amount(runbookLimits.deadManSecondsMin, runbookLimits.deadManSecondsMax).exactOptional(),
})

const hooks = z.strictObject({
  ...(Object.fromEntries(allHookNames.map((name) => [name, hookCommand.exactOptional()])) as Record<
    AnyHookName,
    z.ZodExactOptional<typeof hookCommand>
  >),
  timeoutSeconds: amount(1, runbookLimits.hookSecondsMax).exactOptional(),
})

/** A runbook as written, before defaults. runbooks/single-to-ha.yaml and new-cluster.yaml explain the keys. */
export const runbookSchema = z.strictObject({
  version: z.literal(1, {
    error: (issue) =>
      issue.input === undefined
        ? undefined
        : issue.input === '1'
          ? 'must be a number, not a text'
          : 'must be 1: this evha knows no other version of runbooks',
  }),
  chain: chainId,
  node: section(nodeDefaults),
  nodes: z.array(node),
  source: text('the name of a node').exactOptional(),
  newChain: section(newChain),
  raft: section(raft),
  p2p: section(p2p),
  traffic: section(traffic),
  da: section(da),
  settings: section(settings),
  execution: section(execution),
  copy: section(copy),
  window: section(window),
  hooks: section(hooks),
  paths: section(paths),
  staging: flag.exactOptional(),
  rehearsal: rehearsalDigest.exactOptional(),
})

export type WrittenRunbook = z.infer<typeof runbookSchema>
export type WrittenNode = WrittenRunbook['nodes'][number]

/** The keys that define the nodes, which can be checked together whatever mistakes other keys have. */
export const clusterSchema = z.object(
  runbookSchema.pick({
    node: true,
    nodes: true,
    source: true,
    newChain: true,
    raft: true,
    p2p: true,
    traffic: true,
    execution: true,
    settings: true,
    paths: true,
  }).shape,
)

export type WrittenCluster = z.infer<typeof clusterSchema>

const knownKeys: Readonly<Record<string, readonly string[]>> = {
  '': Object.keys(runbookSchema.shape),
  node: Object.keys(nodeDefaults.shape),
  nodes: Object.keys(node.shape),
  'node.paths': Object.keys(paths.shape),
  'nodes.paths': Object.keys(paths.shape),
  'node.execution': Object.keys(execution.shape),
  'nodes.execution': Object.keys(execution.shape),
  'node.da': Object.keys(ownDa.shape),
  'nodes.da': Object.keys(ownDa.shape),
  'nodes.ssh': sshKeys,
  raft: Object.keys(raft.shape),
  'raft.timing': Object.keys(timing.shape),
  p2p: Object.keys(p2p.shape),
  traffic: Object.keys(traffic.shape),
  'traffic.proxies': Object.keys(proxy.shape),
  'traffic.proxies.ssh': sshKeys,
  'traffic.proxies.paths': Object.keys(paths.shape),
  'traffic.fullNodes': Object.keys(fullNodeHost.shape),
  'traffic.fullNodes.ssh': sshKeys,
  'traffic.fullNodes.execution': ['ethUrl', 'engineUrl'],
  newChain: Object.keys(newChain.shape),
  'newChain.kms': Object.keys(kms.shape),
  da: Object.keys(da.shape),
  copy: Object.keys(copy.shape),
  window: Object.keys(window.shape),
  hooks: Object.keys(hooks.shape),
  execution: Object.keys(execution.shape),
  paths: Object.keys(paths.shape),
}

/** The allowed keys at a place of the runbook; list positions in `path` are ignored. */
export function keysAt(path: readonly PropertyKey[]): readonly string[] {
  return knownKeys[path.filter((part) => typeof part === 'string').join('.')] ?? []
}

/** The sections with such a key, to which a key without indentation may belong. */
export function sectionsWith(key: string): readonly string[] {
  const places = Object.keys(knownKeys).filter((place) => !/^(|(nodes?|traffic)\..*)$/.test(place))
  return places.filter((place) => knownKeys[place]?.includes(key))
}
