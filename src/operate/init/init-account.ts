import { textOf } from '../../base/advice.ts'
import { defaultP2pPort } from '../../evnode/config/config.ts'
import { executionFlagProblems } from '../../evnode/execution.ts'
import { homeFiles } from '../../evnode/home.ts'
import { withoutLogin } from '../../evnode/rpc/json-rpc.ts'
import { hostPort } from '../../runbook/address.ts'
import { defaults } from '../../runbook/defaults.ts'
import type { RunbookDraft } from '../../runbook/write.ts'
import { intakesAmong, portInWords, someOf, talkersInWords } from '../../traffic/talkers/talkers.ts'
import type { FoundPeer, InitFindings } from './init-draft.ts'

/** A fact for the new runbook: label, value, and its source. */
export type FoundRow = readonly [label: string, value: string, evidence: string]

/** The facts behind a draft, row by row. */
export function foundRows(
  { found, source, rttMaxMs }: Omit<InitFindings, 'peers'>,
  draft: RunbookDraft,
): FoundRow[] {
  const { config, unit, command } = found
  const flags = `ExecStart of ${unit.name}`
  const yaml = `${homeFiles(found.home).config} and the flags of ${unit.name}`
  return [
    ['chain', found.chain, `${homeFiles(found.home).genesis}`],
    [
      'head',
      found.head === null ? 'RPC does not answer' : String(found.head),
      `RPC on ${hostPort(config.rpc.host, config.rpc.port)} of ${source.name}`,
    ],
    ['unit', `${unit.name}, ${unit.active}`, unit.fragmentPath],
    ['binary', command.binary, flags],
    ['home', found.home, flags],
    ['user', unit.user === '' ? 'root' : unit.user, 'User= of the unit'],
    ['key', found.signerFile ?? `in a ${config.signerType}`, yaml],
    ['flags', String(command.flags.length), flags],
    ['database', draft.db, draft.notes.db],
    ['data', found.node.dataSize, `du ${homeFiles(found.home).data}`],
    ['block time', `${config.blockTimeMs} ms${config.lazyMode ? ', lazy' : ''}`, yaml],
    [
      'DA',
      `${draft.da.address}, namespace ${draft.da.namespace === '' ? 'not written down' : draft.da.namespace}`,
      yaml,
    ],
    ['ports', `P2P ${draft.p2pPort}, RPC ${config.rpc.port}`, yaml],
    ['execution client', found.ethUrl ?? 'none', flags],
    ...talkerRows(found, draft),
    [
      'nodes',
      draft.nodes.map(({ name, address }) => `${name} ${address}`).join(', '),
      'their addresses for one another',
    ],
    ...(draft.route === undefined
      ? []
      : [
          [
            'users send to',
            `port ${draft.route.listen} of ${draft.route.proxies.map(({ name, ssh }) => ssh?.host ?? name).join(', ')}`,
            draft.cluster === undefined ? 'you named it' : 'as the hosts have it, or as you named it',
          ] as const,
        ]),
    [
      'largest round trip',
      rttMaxMs === null ? 'not measured' : `${Number(rttMaxMs.toFixed(1))} ms`,
      `between ${draft.nodes.length} hosts, both ways`,
    ],
  ]
}

/** Who talks to the sequencer now. */
function talkerRows(
  { ports, p2pPeers, clientPeers, ethUrl }: InitFindings['found'],
  draft: RunbookDraft,
): FoundRow[] {
  const members = draft.nodes.map(({ address }) => address)
  const sockets = 'the sockets of its process'
  const seen = (all: readonly string[], none: string) =>
    ports === null ? 'could not be read' : all.join('; ') || none
  const places = intakesAmong(ports ?? []).map((one) => portInWords(one, members[0] ?? ''))
  return [
    ['application', seen(places, 'no port of its own'), sockets],
    ['connected now', seen(talkersInWords(ports ?? [], members), 'nobody'), sockets],
    ['P2P peers', someOf(p2pPeers) || 'none seen', 'GetPeerInfo of its RPC'],
    ...(ethUrl === null
      ? []
      : [
          [
            "client's peers",
            someOf(clientPeers) || 'none seen',
            "connections to the client's P2P port",
          ] as const,
        ]),
  ]
}

/** Assumptions without evidence, as sentences. */
export function assumptions(
  { options, found, peers, rttMaxMs }: InitFindings,
  draft: RunbookDraft,
): string[] {
  const noPass = peers.filter(({ passphraseThere }) => found.passphraseFile !== '' && !passphraseThere)
  return [
    ...(options.raftPort === undefined
      ? [`port ${draft.raftPort} is free for Raft on every host, and open between them`]
      : []),
    `the new nodes have the layout of the sequencer: binary ${draft.binary}, home ${draft.home}, unit ${draft.unit}${draft.user === '' ? '' : `, user ${draft.user}`}`,
    ...(peers.some(({ binarySha256 }) => binarySha256 === '')
      ? [
          `evha may copy the binary to ${names(peers.filter(({ binarySha256 }) => binarySha256 === ''))} (copy.binary), where it is missing`,
        ]
      : []),
    ...(noPass.length === 0
      ? []
      : [`evha may copy the passphrase to ${names(noPass)} (copy.passphrase), where it is missing`]),
    ...(found.ethUrl === null
      ? []
      : [
          `each new node has an execution client at ${withoutLogin(found.ethUrl)}, or gets a copy of the sequencer's from evha`,
        ]),
    ...(found.config.p2pPort === undefined ? [`P2P is on its default port ${defaultP2pPort}`] : []),
    ...draft.nodes.map(
      ({ name, address, addressFrom = '' }) =>
        `${name} is reached by the others under ${address} (${addressFrom})`,
    ),
    ...(rttMaxMs === null
      ? ['the hosts are near each other, because evha could not measure a round trip']
      : []),
    `${defaults.window.budgetSeconds} s is the longest time the chain may be down, and evha watches the new cluster for ${defaults.window.soakSeconds} s`,
  ]
}

const names = (peers: readonly FoundPeer[]) => peers.map(({ at }) => at.name).join(', ')

/** Known obstacles to a migration, as sentences. */
export function blockersIn({ found, peers, source }: InitFindings): string[] {
  const others = peers.filter(
    ({ binarySha256 }) => binarySha256 !== '' && binarySha256 !== found.node.binarySha256,
  )
  const withData = peers.filter(({ dataThere }) => dataThere)
  return [
    ...executionFlagProblems(found.command).map(
      ({ problem, cure }) => `${source.name}: ${problem}; ${textOf(cure)}`,
    ),
    ...(found.head === null
      ? [`${source.name}: its RPC does not answer, so the chain was not seen running`]
      : []),
    ...(found.config.daNamespace === ''
      ? ['evnode.yaml names no DA namespace, so the node takes a new one at each start']
      : []),
    ...(others.length === 0 ? [] : [`${names(others)}: the binary differs from the one on ${source.name}`]),
    ...(withData.length === 0 ? [] : [`${names(withData)}: there is already data below the home`]),
  ]
}
