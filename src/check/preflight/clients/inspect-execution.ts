import { reads, script } from '../../../base/command.ts'
import { executionOn, openOn } from '../../../evm/execution.ts'
import type { ExecutionClient } from '../../../evnode/execution.ts'
import { jwtSecretIn } from '../../../evnode/rpc/engine-token.ts'
import { askEngine, type ExecutionBlock, type ExecutionRpc } from '../../../evnode/rpc/execution-rpc.ts'
import { urlTarget } from '../../../evnode/rpc/json-rpc.ts'
import type { Answer, Missing } from '../../../evnode/rpc/rpc.ts'
import { labelledLines } from '../../../host/labelled-lines.ts'
import { runOk } from '../../../step-kit/run-command.ts'
import type { Host, NodesContext } from '../../../step-kit/step.ts'

/** For one question to a client on its own host. */
const timeoutMs = 3_000

/** The answers of one host's execution client; a missing answer is an answer of another kind. */
export interface ExecutionInspection {
  readonly host: string
  readonly client: ExecutionClient
  readonly chainId: Answer<string>
  readonly version: Answer<string>
  readonly head: Answer<number>
  readonly genesis: Answer<ExecutionBlock> | Missing
  /** The newest block that the client and the node's chain have in common; null when either has none. */
  readonly shared: SharedBlock | null
  /** The first block that its node would have to replay and that is missing in the source's store. */
  readonly lost: number | null
  readonly disk: DiskInspection
  readonly jwt: JwtInspection
}

export type DiskInspection =
  /** The runbook does not name the client's data directory. */
  | { readonly kind: 'unnamed' }
  | { readonly kind: 'missing'; readonly dir: string }
  | { readonly kind: 'seen'; readonly dir: string; readonly freeBytes: number }

export interface SharedBlock {
  readonly number: number
  /** The client's state after the block; '' when it does not have the block. */
  readonly stateRoot: string
  /** The same state by the chain. */
  readonly chainStateRoot: string
  /** This block at this client and at the source's; null when one of them does not return it. */
  readonly blocks: { readonly own: ExecutionBlock; readonly source: ExecutionBlock } | null
}

export type JwtInspection =
  /** The file does not exist, or no file is named. */
  | { readonly kind: 'missing' }
  /** The service user cannot read it. */
  | { readonly kind: 'closed' }
  /** It does not hold 32 bytes in hex. */
  | { readonly kind: 'noSecret' }
  /** The answer of the Engine API to a token made from it. */
  | { readonly kind: 'asked'; readonly answer: Answer<readonly string[]> }

/** What the inspections of all hosts share. */
export interface Chain {
  /** The client of the source. */
  readonly sourceClient: ExecutionClient
  /** The node's newest block. */
  readonly head: number
}

/** Asks one host's client through its tunnel and changes nothing. `client` is that host's, `user` the service user. */
export async function inspectExecution(
  context: NodesContext,
  host: Host,
  client: ExecutionClient,
  chain: Chain,
  user: string,
): Promise<ExecutionInspection> {
  const rpc = executionOn(context, host, client, timeoutMs)
  const [chainId, version, ownHead, genesis, disk, jwt] = await Promise.all([
    rpc?.chainId() ?? noUrl,
    rpc?.version() ?? noUrl,
    rpc?.head() ?? noUrl,
    rpc?.block(0) ?? noUrl,
    inspectDisk(context, host),
    inspectJwt(context, host, client, user),
  ])
  const both = ownHead.kind === 'ok' && rpc !== null ? Math.min(ownHead.value, chain.head - 1) : -1
  const known =
    both < 0 || rpc === null ? { shared: null, lost: null } : await inCommon(context, host, rpc, chain, both)
  return { host: host.spec.name, client, chainId, version, head: ownHead, genesis, ...known, disk, jwt }
}

const noUrl = { kind: 'garbled', why: 'it is no URL' } as const

/** The state after a block is in the client's block itself and in the node's next header (node.md: Client state). */
async function inCommon(
  context: NodesContext,
  host: Host,
  rpc: ExecutionRpc,
  { sourceClient }: Chain,
  number: number,
): Promise<Pick<ExecutionInspection, 'shared' | 'lost'>> {
  const { source } = context
  const [own, next, there] = await Promise.all([
    rpc.block(number),
    context.rpc(source).block(number + 1),
    host === source ? null : executionOn(context, source, sourceClient, timeoutMs)?.block(number),
  ])
  if (next.kind === 'missing') return { shared: null, lost: host === source ? null : number + 1 }
  if (next.kind !== 'ok' || (own.kind !== 'ok' && own.kind !== 'missing')) return { shared: null, lost: null }
  const shared: SharedBlock = {
    number,
    stateRoot: own.kind === 'ok' ? own.value.stateRoot : '',
    chainStateRoot: `0x${Buffer.from(next.value.header.appHash, 'base64').toString('hex')}`,
    blocks: inBoth(own, host === source ? own : there),
  }
  return { shared, lost: null }
}

function inBoth(
  own: Answer<ExecutionBlock> | Missing,
  there: Answer<ExecutionBlock> | Missing | null | undefined,
): SharedBlock['blocks'] {
  return own.kind === 'ok' && there?.kind === 'ok' ? { own: own.value, source: there.value } : null
}

async function inspectDisk(context: NodesContext, host: Host): Promise<DiskInspection> {
  const dir = host.spec.execution?.dataDir
  if (dir === undefined) return { kind: 'unnamed' }
  const value = labelledLines(await runOk(context, host, readClientRoom(dir)))
  const freeBytes = Number(value('free'))
  return value('free') === '' ? { kind: 'missing', dir } : { kind: 'seen', dir, freeBytes }
}

/**
 * Prints the free room of the client's data directory as one `key value` line; nothing when the directory is missing.
 */
export const readClientRoom = (dir: string) =>
  reads(
    "inspect the room for the execution client's data",
    script('. measure.sh\nif [ -d "$1" ]; then echo "free $(free_bytes "$1")"; fi', dir),
  )

export async function inspectJwt(
  context: NodesContext,
  host: Host,
  { jwtSecretFile, engineUrl }: ExecutionClient,
  user: string,
): Promise<JwtInspection> {
  if (jwtSecretFile === '') return { kind: 'missing' }
  const value = labelledLines(await runOk(context, host, readJwt(jwtSecretFile, user)))
  if (value('state') !== '') return { kind: value('state') === 'closed' ? 'closed' : 'missing' }
  const secret = jwtSecretIn(value('secret'))
  if (secret === undefined) return { kind: 'noSecret' }
  const target = urlTarget(engineUrl)
  if (target === undefined) return { kind: 'asked', answer: noUrl }
  const limits = { timeoutMs, signal: context.signal }
  // The client checks the token by its host's clock, not by the workstation's.
  const nowMs = Number(value('now')) * 1_000
  return { kind: 'asked', answer: await askEngine(openOn(host, target), target, secret, nowMs, limits) }
}

/** Prints the secret and the host's clock as `key value` lines. */
export const readJwt = (file: string, user: string) =>
  reads(
    'read the JWT secret of the execution client',
    script(
      `file=$1 user=$2
if [ ! -f "$file" ]; then echo 'state missing'; exit 0; fi
if [ -n "$user" ] && id -u "$user" >/dev/null 2>&1 && ! runuser -u "$user" -- test -r "$file"; then echo 'state closed'; exit 0; fi
echo "secret $(head -c 200 "$file" | tr -d '[:space:]')"
echo "now $(date +%s)"`,
      file,
      user,
    ),
    { sensitive: true },
  )
