import { isDeepStrictEqual } from 'node:util'
import { isMap, parseDocument, type Scalar, stringify } from 'yaml'
import { defaults } from './defaults.ts'
import type { NodePaths } from './node-spec.ts'
import type { SshLogin } from './ssh-login.ts'
import { withoutProxy } from './traffic.ts'

/** One node of a new runbook; absent values are as in `node`. */
export interface DraftNode {
  readonly name: string
  readonly ssh: SshLogin
  readonly address: string
  /** The source of its address, where `evha init` has chosen it. */
  readonly addressFrom?: string
  /** The kind of host, and the source of its address. */
  readonly note: string
  readonly rpc?: string
  readonly binary?: string
  readonly home?: string
  readonly unit?: string
  readonly user?: string
  readonly db?: string
  readonly raftPort?: number
  readonly p2pPort?: number
  readonly passphraseFile?: string
  readonly paths?: NodePaths
  readonly da?: { readonly address: string; readonly tokenFile?: string }
}

/** The proxies that the operator has chosen. One without `ssh` is on the node of that name. */
export interface DraftRoute {
  readonly port: number
  /** A port, or `host:port`. */
  readonly listen: number | string
  readonly proxies: readonly { readonly name: string; readonly ssh?: SshLogin; readonly paths?: NodePaths }[]
}

/** The content of a new runbook, the source first. `notes` name the source of each value. */
export interface RunbookDraft {
  readonly chain: string
  readonly binary: string
  readonly home: string
  readonly unit: string
  /** '' for root. */
  readonly user: string
  readonly db: string
  /** '' when the live unit names none. */
  readonly passphraseFile: string
  /** null when each node has its own. */
  readonly rpc: string | null
  /** The wildcard on which the RPC listens; absent for one address. */
  readonly rpcWildcard?: string
  readonly nodes: readonly DraftNode[]
  /** Present when the nodes are a cluster already. */
  readonly cluster?: { readonly raftDir: string }
  readonly raftPort: number
  readonly p2pPort: number
  /** The sequencer's P2P peers as multiaddresses: `own` are written, `others` are comments. */
  readonly peers: { readonly own: readonly string[]; readonly others: readonly string[] }
  /** The application's port, null when none was found; on an EVM chain the addresses of its client's peers. */
  readonly traffic: { readonly port: number | null } | { readonly clientPeers: readonly string[] }
  readonly route?: DraftRoute
  /** The operator has answered `none` for the proxy. */
  readonly declinesProxy?: boolean
  readonly da: { readonly address: string; readonly namespace: string }
  /** The reason for the Raft timing. */
  readonly timing: string
  readonly notes: Readonly<Record<'chain' | 'node' | 'db' | 'data' | 'blockTime', string>>
}

/** A runbook with comments: "found" introduces evidence, and "assumed" a value that was not checked. */
export function runbookText(draft: RunbookDraft): string {
  const { notes, rpcWildcard, cluster } = draft
  const source = draft.nodes[0]?.name ?? ''
  const first = note(source)
  const wildcard =
    rpcWildcard === undefined
      ? ''
      : ` is ${note(rpcWildcard)}. Every member will listen there; evha connects here.`
  return `# Written by \`evha init\`. Lines that say "found" were seen on the hosts; read those that say "assumed".
# \`evha init --example\` writes a runbook that explains every key.

version: 1

# found: ${note(notes.chain)}. It is what you type to approve a gate.
chain: ${yaml(draft.chain)}

node:
  # found: ${note(notes.node)}
  unit: ${yaml(draft.unit)}
  # found: its ExecStart
  binary: ${yaml(draft.binary)}
  home: ${yaml(draft.home)}
${draft.user === '' ? '  # found: no User=, so the node runs as root' : `  # found: its User=\n  user: ${yaml(draft.user)}`}
  # found: ${note(notes.db)}; ${note(notes.data)}
  db: ${yaml(draft.db)}
${draft.passphraseFile === '' ? '' : `  # found: --evnode.signer.passphrase_file\n  passphraseFile: ${yaml(draft.passphraseFile)}\n`}${draft.rpc === null ? '' : `  # found: rpc.address${wildcard}\n  rpc: ${yaml(draft.rpc)}\n`}
# ${cluster === undefined ? `assumed: the new nodes have the layout of ${first}` : `found: the members of the cluster, each with what differs from ${first}`}
nodes:
${draft.nodes.map(nodeText).join('')}
# found: the unit above runs there
source: ${yaml(source)}

raft:
  # ${cluster === undefined ? 'assumed: free on every host; open it between all nodes and to nobody else' : 'found: raft.raft_addr'}
  port: ${draft.raftPort}
${cluster === undefined ? '' : `  # found: raft.raft_dir\n  dir: ${yaml(cluster.raftDir)}\n`}  # auto now means ${note(draft.timing)}
  timing: auto

p2p:
  # found: the port of ${first}; full nodes out there know it
  port: ${draft.p2pPort}
${peersText(draft.peers, first)}
${trafficText(draft, first)}
# found: ${note(notes.blockTime)}; DA at ${note(draft.da.address)}, namespace ${note(draft.da.namespace || 'not written down')}
# evha takes both from the live configuration; a node with a DA node of its own gets "da" under "nodes" (docs/da.md).
# da:
#   address: ${note(draft.da.address)}
#   namespace: ${note(draft.da.namespace)}

copy:
  # assumed: evha may copy the binary of ${first} to hosts that lack it
  binary: true
  # assumed: the same for the key's passphrase, through a pipe
  passphrase: true

${cluster === undefined ? windowText(first) : ''}# True only for hosts that carry nothing of value.
staging: false
`
}

const windowText = (source: string) => `window:
  # assumed: how long the chain may be down before everything goes back to ${source} by itself
  budgetSeconds: ${defaults.window.budgetSeconds}
  # assumed: how long the finished cluster is watched
  soakSeconds: ${defaults.window.soakSeconds}

`

function peersText({ own, others }: RunbookDraft['peers'], source: string): string {
  return [
    ...(own.length === 0
      ? []
      : [
          `  # found: P2P peers of ${source} that are connected from private addresses; assumed: they keep running`,
          '  fullNodes:',
          ...own.map((peer) => `    - ${yaml(peer)}`),
        ]),
    ...(others.length === 0
      ? []
      : [
          `  # found: P2P peers of ${source} that may not be yours. Name only your own: one that hangs delays the first leader.`,
          ...(own.length === 0 ? ['  # fullNodes:'] : []),
          ...others.map((peer) => `  #   - ${note(peer)}`),
        ]),
  ]
    .map((line) => `${line}\n`)
    .join('')
}

/** What the operator has not named stands as a comment. */
function trafficText({ traffic, route, declinesProxy }: RunbookDraft, source: string): string {
  const chosen =
    route && `# Users send to port ${route.listen} of the proxies.\n${plainRunbookText({ traffic: route })}`
  if ('port' in traffic) {
    if (chosen !== undefined) return chosen
    if (declinesProxy)
      return `# You chose no proxy, so transactions sent to ${source} are included only while ${source} leads (docs/users.md).\n${withoutProxy}\n`
    const port = traffic.port ?? 'PORT'
    return `# ${traffic.port === null ? 'assumed: the application takes transactions at a port; evha saw none' : `found: the application listens on port ${port}`}
# Without a proxy, transactions sent to ${source} are included only while ${source} leads. Name a host for HAProxy:
# traffic:
#   port: ${port}
#   listen: ${port}
#   proxies:
#     - { name: proxy-1, ssh: root@HOST }
`
  }
  const { clientPeers } = traffic
  const hosts = (clientPeers.length === 0 ? ['ADDRESS'] : clientPeers).map(
    (address, i) =>
      `#     - { name: full-${i + 1}, ssh: "root@${address.includes(':') ? `[${address}]` : address}", address: "${address}" }\n`,
  )
  const declined = `# You chose no proxy, so a wallet may get a receipt that is taken back (docs/wallets.md).\ntraffic:\n  proxies: []\n`
  if (chosen !== undefined || declinesProxy)
    return `${chosen ?? declined}# Name the hosts of your full nodes, so that their transactions reach whichever member leads:\n#   fullNodes:\n${hosts.join('')}`
  return `# found: ${clientPeers.length === 0 ? 'nobody' : 'these addresses'} connected to the P2P port of the execution client of ${source}
# Name a host for HAProxy: wallets get one address that outlives ${source}, and shows only committed blocks.
# Name the hosts of your full nodes, so that their transactions reach whichever member leads:
# traffic:
#   port: 8545
#   proxies:
#     - { name: proxy-1, ssh: root@HOST }
#   fullNodes:
${hosts.join('')}`
}

/** An existing runbook with these `p2p.fullNodes`; its comments stay. */
export function withFullNodes(text: string, fullNodes: readonly string[]): string {
  const document = parseDocument(text)
  const section = document.get('p2p', true)
  if (!isMap(section)) {
    // A heading whose keys are all commented out has those comments as its value.
    const { commentBefore = null, comment = null } = (section ?? {}) as Pick<
      Scalar,
      'commentBefore' | 'comment'
    >
    const said = [commentBefore, comment].filter((one) => one !== null).join('\n')
    document.set('p2p', Object.assign(document.createNode({}), said === '' ? {} : { commentBefore: said }))
  }
  document.setIn(['p2p', 'fullNodes'], document.createNode(fullNodes))
  return document.toString({ lineWidth: 0 })
}

/** An existing runbook whose chain has this node as its single sequencer; its comments stay. */
export function withSource(text: string, source: string): string {
  const document = parseDocument(text)
  document.delete('newChain')
  document.set('source', source)
  return document.toString({ lineWidth: 0 })
}

function nodeText(node: DraftNode): string {
  const own = node.paths ?? defaults.paths
  const keys = (
    ['binary', 'home', 'unit', 'user', 'db', 'passphraseFile', 'rpc', 'raftPort', 'p2pPort'] as const
  ).flatMap((key) => {
    const value = node[key]
    return value === undefined ? [] : [`    ${key}: ${typeof value === 'number' ? value : yaml(value)}\n`]
  })
  const paths = isDeepStrictEqual(own, defaults.paths)
    ? ''
    : `    # found: this host needs other directories than the usual ones; no two chains may share them
    paths:
      units: ${yaml(own.units)}
      evha: ${yaml(own.evha)}
      run: ${yaml(own.run)}
`
  const da = Object.entries(node.da ?? {}).map(([key, value]) => `      ${key}: ${yaml(value)}\n`)
  return `  # found: ${note(node.note)}
${nodePlace(node)}${keys.join('')}${da.length === 0 ? '' : `    da:\n${da.join('')}`}${paths}`
}

/** The keys that every node has. */
export const nodePlace = ({ name, ssh, address }: Pick<DraftNode, 'name' | 'ssh' | 'address'>) =>
  `  - name: ${yaml(name)}\n    ssh: ${sshText(ssh)}\n    address: ${yaml(address)}\n`

/** In the short form if that is enough. */
function sshText({ host, port, user, identityFile, knownHostsFile }: SshLogin): string {
  if (identityFile === undefined && knownHostsFile === undefined) {
    const bare = host.includes(':') ? `[${host}]` : host
    return yaml(`${user === undefined ? '' : `${user}@`}${bare}${port === undefined ? '' : `:${port}`}`)
  }
  const rows = Object.entries({ host, port, user, identityFile, knownHostsFile }).filter(
    ([, value]) => value !== undefined,
  )
  return `\n${rows.map(([key, value]) => `      ${key}: ${typeof value === 'number' ? value : yaml(String(value))}`).join('\n')}`
}

/** One value on one line. */
export const yaml = (text: string) => stringify(text, { lineWidth: 0, blockQuote: false }).trimEnd()

/** For a comment, because text from a host may contain a line break. */
const note = (text: string) => text.replaceAll(/\p{Cc}/gu, ' ')

/** A runbook without comments. */
export const plainRunbookText = (keys: object): string => stringify(keys, { aliasDuplicateObjects: false })
