import type { Advice } from '../../../base/advice.ts'
import { sizeInWords } from '../../../base/byte-words.ts'
import { silence } from '../../../evm/client-state.ts'
import { clientFlags, replayMsPerBlock } from '../../../evnode/execution.ts'
import { urlTarget, withoutLogin } from '../../../evnode/rpc/json-rpc.ts'
import { blocks, type RawFinding, warns, whereIdle } from '../../../step-kit/finding.ts'
import type { ExecutionInspection } from './inspect-execution.ts'

/** What is wrong with one host's client. `here` is the inspection of the source's client; null when there was none. */
export function clientFindings(
  look: ExecutionInspection,
  here: ExecutionInspection | null,
  head: number,
): RawFinding[] {
  const { host, client } = look
  if (look.head.kind !== 'ok')
    // The source's silent client is a finding already.
    return look === here
      ? []
      : [
          blocks('client-silent', host, {
            what: `its execution client at ${withoutLogin(client.ethUrl)} ${silence(look.head)}`,
            why: 'a node without its execution client does not start',
            cure: isTls(client.ethUrl)
              ? `check that its certificate is trusted and names ${hostOf(client.ethUrl)}, or name a plain address in the runbook: nodes[].execution.ethUrl`
              : 'start it, and check that it listens: ss -ltn; or correct its address in the runbook: nodes[].execution.ethUrl',
            evidence: `eth_blockNumber at ${withoutLogin(client.ethUrl)} through the SSH connection of ${host}`,
          }),
          ...diskFindings(look),
          ...jwtFindings(look),
        ]
  return [
    ...chainFindings(look, here),
    ...versionFindings(look, here),
    ...stateFindings(look),
    ...(look === here ? ownFeeFindings(look) : blockFindings(look, here)),
    ...lostFindings(look, here),
    ...(look === here ? [] : distance(look, look.head.value, head)),
    ...diskFindings(look),
    ...jwtFindings(look),
  ]
}

/** Compares chain id and genesis with the source's client and with the flag that names the genesis. */
function chainFindings(look: ExecutionInspection, here: ExecutionInspection | null): RawFinding[] {
  const { host, client, chainId, genesis } = look
  const evidence = `eth_chainId and block 0 of ${withoutLogin(client.ethUrl)}`
  const cure = "initialize it with the chain's genesis file, as the sequencer's client was"
  const found: RawFinding[] = []
  if (genesis.kind === 'ok' && client.genesisHash !== '' && genesis.value.hash !== client.genesisHash)
    found.push(
      blocks('client-genesis-flag', host, {
        what: `its execution client has the genesis ${genesis.value.hash}, but the node's flags say ${client.genesisHash}`,
        why: 'the node does not compare the two, and fails at its first block',
        cure,
        evidence,
      }),
    )
  if (here === null || look === here) return found
  if (chainId.kind === 'ok' && here.chainId.kind === 'ok' && chainId.value !== here.chainId.value)
    found.push(
      blocks('client-chain-id', host, {
        what: `its execution client has the chain id ${chainId.value}, the client of ${here.host} has ${here.chainId.value}`,
        why: 'a transaction is valid for one chain id only',
        cure,
        evidence,
      }),
    )
  if (genesis.kind === 'ok' && here.genesis.kind === 'ok' && genesis.value.hash !== here.genesis.value.hash)
    found.push(
      blocks('client-genesis', host, {
        what: `its execution client has a different genesis (${genesis.value.hash}) than that of ${here.host}`,
        why: 'its states differ from the first block on: the node stops with `prevStateRoot mismatch at height 0`',
        cure,
        evidence,
      }),
    )
  return found
}

function versionFindings(
  { host, client, version }: ExecutionInspection,
  here: ExecutionInspection | null,
): RawFinding[] {
  if (version.kind !== 'ok' || here?.version.kind !== 'ok' || version.value === here.version.value) return []
  return [
    warns('client-version', host, {
      what: `its execution client is ${version.value}, the client of ${here.host} is ${here.version.value}`,
      why: 'a different version may compute a different state from the same block, or lack a method that the node needs',
      cure: `install the version of ${here.host}`,
      evidence: `web3_clientVersion of ${withoutLogin(client.ethUrl)}`,
    }),
  ]
}

/** Compares the state at the newest block that client and chain have in common. */
function stateFindings({ host, client, shared }: ExecutionInspection): RawFinding[] {
  if (shared === null || shared.stateRoot === shared.chainStateRoot) return []
  const { number, stateRoot, chainStateRoot } = shared
  return [
    whereIdle(
      'remove its data, initialize it with the genesis file and let it sync the chain from the beginning',
      blocks('client-state', host, {
        what:
          stateRoot === ''
            ? `its execution client does not have block ${number}`
            : `its execution client has a different state after block ${number} than the chain`,
        why: 'the node continues from this state and stops with `app hash mismatch`; if it leads, the chain is down',
        cure: 'name the client of this node in the runbook: nodes[].execution.ethUrl',
        evidence: `stateRoot of block ${number} of ${withoutLogin(client.ethUrl)}: ${stateRoot || 'no such block'}; appHash of the header at ${number + 1}: ${chainStateRoot}`,
      }),
    ),
  ]
}

const isTls = (url: string) => urlTarget(url)?.tls === true
const hostOf = (url: string) => urlTarget(url)?.host ?? url

/** Compares the block itself, because different blocks may have the same state. */
function blockFindings(
  { host, shared }: ExecutionInspection,
  here: ExecutionInspection | null,
): RawFinding[] {
  const { number, stateRoot, chainStateRoot, blocks: both } = shared ?? {}
  // Another genesis or another state is a finding already, and makes the blocks differ.
  if (both === undefined || both === null || here === null) return []
  if (number === 0 || stateRoot !== chainStateRoot) return []
  const { own, source } = both
  if (own.hash === source.hash) return []
  const isFee = own.feeRecipient !== source.feeRecipient
  return [
    whereIdle(
      `remove its data and let it sync the chain from the beginning, with a node that has ${clientFlags.feeRecipient} ${here.client.feeRecipient} and the version of ${here.host}`,
      blocks('client-blocks-differ', host, {
        what: isFee
          ? `the blocks of its execution client pay their fees to ${own.feeRecipient || 'nobody'}, the blocks on ${here.host} to ${source.feeRecipient || 'nobody'}`
          : `its execution client has a different block ${number} than that of ${here.host}`,
        why: isFee
          ? 'the fee recipient is part of each block: the first transaction that pays a fee causes `app hash mismatch`'
          : 'the state is the same, but the block differs: the client has another version, or its node had another setting',
        cure: `compare its version and ${clientFlags.feeRecipient} with those of ${here.host}`,
        evidence: `hash of block ${number}: ${own.hash} there, ${source.hash} on ${here.host}`,
      }),
    ),
  ]
}

/** A full node replays old blocks with its present flags. */
function ownFeeFindings({ host, client, shared }: ExecutionInspection): RawFinding[] {
  const paid = shared?.blocks?.own.feeRecipient ?? ''
  if (paid === '' || paid === client.feeRecipient || shared?.number === 0) return []
  return [
    warns('fee-recipient', host, {
      what: `its blocks pay their fees to ${paid}, but its unit says ${clientFlags.feeRecipient} ${client.feeRecipient}`,
      why: "the members get the unit's flag; a node that replays older blocks with it makes different blocks",
      cure: "put the address into the unit that the running sequencer was started with; if it was changed on purpose, have a client's data copied to the peers instead of replayed: execution.warmUp: copy",
      evidence: `miner of block ${shared?.number} of ${withoutLogin(client.ethUrl)}`,
    }),
  ]
}

/** A node replays its client's missing blocks from the source's store; it cannot replay a pruned block. */
export function lostFindings(
  { host, lost }: Pick<ExecutionInspection, 'host' | 'lost'>,
  here: ExecutionInspection | null,
): RawFinding[] {
  if (lost === null) return []
  const source = here?.host ?? 'the sequencer'
  return [
    blocks('client-blocks-pruned', host, {
      what: `the store of ${source} no longer has block ${lost}, the first block that its execution client lacks`,
      why: 'the node replays missing blocks from its own store, which is a copy of that store; it cannot replay a pruned block',
      cure: `let evha copy the data of a client there: name a full node (traffic.fullNodes), or a snapshot (execution.copyFrom with execution.warmUp: copy); or first let a full node follow the chain from DA there`,
      evidence: `block ${lost} asked of ${source}: not found`,
    }),
  ]
}

/** A client that cannot write stops its node. */
const roomBlocksBytes = 1024 ** 3
const roomWarnsBytes = 10 * 1024 ** 3

function diskFindings({ host, disk }: ExecutionInspection): RawFinding[] {
  if (disk.kind === 'unnamed') return []
  if (disk.kind === 'missing')
    return [
      blocks('client-directory-missing', host, {
        what: `the runbook says that its execution client keeps its data in ${disk.dir}, but there is no such directory`,
        why: 'evha checks the free space there',
        cure: 'correct it in the runbook: nodes[].execution.dataDir',
        evidence: `test -d ${disk.dir} fails`,
      }),
    ]
  if (!(disk.freeBytes < roomWarnsBytes)) return []
  return [
    (disk.freeBytes < roomBlocksBytes ? blocks : warns)('client-disk-low', host, {
      what: `only ${sizeInWords(disk.freeBytes)} are free at ${disk.dir}, where its execution client keeps its data`,
      why: 'if its disk is full, the client stops, and its node too',
      cure: `make room: df -h ${disk.dir}`,
      evidence: `df -P ${disk.dir}`,
    }),
  ]
}

/** One note for all hosts whose disk cannot be judged. */
export function unnamedDisks(inspections: readonly ExecutionInspection[]): RawFinding[] {
  const names = inspections.filter(({ disk }) => disk.kind === 'unnamed').map(({ host }) => host)
  const [first] = names
  if (first === undefined) return []
  return [
    {
      id: 'client-disk-unnamed',
      level: 'notes',
      host: first,
      what: `the runbook does not name the data directories of the execution clients, so evha did not check their disks (${names.join(', ')})`,
      evidence: 'no execution.dataDir in the runbook',
      why: 'if its disk is full, the client stops, and its node too',
      cure: 'name it in the runbook: execution.dataDir, or nodes[].execution.dataDir',
    },
  ]
}

/** Fewer blocks are replayed in a moment, and new ones have been made since the inspection. */
const behindMax = 20

function distance({ host, client }: ExecutionInspection, at: number, head: number): RawFinding[] {
  if (head - at <= behindMax) return []
  const behind = head - at
  const seconds = Math.ceil((behind * replayMsPerBlock) / 1_000)
  return [
    warns('client-behind', host, {
      what: `its execution client is at block ${at}, ${behind} behind the chain`,
      why: `a leader replays the missing blocks before it makes a new one: the chain would be down for about ${seconds} s`,
      cure: 'nothing to do: before the cutover evha runs a full node there until the client is at the head',
      evidence: `eth_blockNumber of ${withoutLogin(client.ethUrl)}: ${at}; the chain is at ${head}`,
    }),
  ]
}

/** Whether the client would accept the node of this host. */
export function jwtFindings({
  host,
  client,
  jwt,
}: Pick<ExecutionInspection, 'host' | 'client' | 'jwt'>): RawFinding[] {
  const { jwtSecretFile: file, engineUrl } = client
  const url = withoutLogin(engineUrl)
  const found = (what: string, cure: Advice, evidence: string) => [
    blocks('client-secret', host, {
      what,
      why: 'the node talks to its client over the Engine API, with a token made from this secret',
      cure,
      evidence,
    }),
  ]
  const install = `copy the secret of the client on ${host} there (its --authrpc.jwtsecret), mode 0600, owned by the service user`
  switch (jwt.kind) {
    case 'missing':
      // A missing file name is a finding of the flags.
      return file === '' ? [] : found(`there is no JWT file ${file}`, install, `test -f ${file} fails`)
    case 'closed':
      return found(
        `the service user cannot read ${file}`,
        `chown it to that user and chmod 600 ${file}; its directories must be searchable for that user: namei -l ${file}`,
        `test -r ${file} as the service user fails`,
      )
    case 'noSecret':
      return found(
        `${file} has no secret of 32 bytes in hex`,
        install,
        'the content of the file, which evha does not show',
      )
    case 'asked': {
      const { answer } = jwt
      if (answer.kind === 'ok') return []
      const evidence = `engine_exchangeCapabilities at ${url} with a token of ${file}`
      if (answer.kind === 'refused' && (answer.status === 401 || answer.status === 403))
        return found(
          `its execution client does not accept the secret in ${file}`,
          install,
          `${evidence}: HTTP ${answer.status}`,
        )
      return found(
        `the Engine API at ${url} ${silence(answer)}`,
        `start the client with its Engine API at ${url} (--authrpc.addr, --authrpc.port), or name it in the runbook: nodes[].execution.engineUrl`,
        evidence,
      )
    }
  }
}
