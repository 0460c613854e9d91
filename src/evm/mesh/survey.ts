import { type Command, changes, reads } from '../../base/command.ts'
import type { ExecutionClient } from '../../evnode/execution.ts'
import { isObject, objectOr } from '../../evnode/json.ts'
import {
  type AdminCall,
  admin,
  enodeOf,
  idOfSecret,
  idsIn,
  networkFlags,
  networkSwitches,
  peersIn,
  portIn,
  rethFiles,
  selfIn,
  usualNetwork,
} from '../../evnode/reth-network.ts'
import { type TrustedNodes, trustedNodesIn } from '../../evnode/reth-settings.ts'
import type { ExecutionRpc } from '../../evnode/rpc/execution-rpc.ts'
import { withoutLogin } from '../../evnode/rpc/json-rpc.ts'
import { type ClientProcess, clientProcess, findClients, publishedPort } from '../../host/client/process.ts'
import { orNull, runCommand, runOk } from '../../step-kit/run-command.ts'
import type { CommonContext, Host, NodesContext } from '../../step-kit/step.ts'
import { silence } from '../client-state.ts'
import { clientOn, executionOn } from '../execution.ts'
import { overSocket, readClientFile, type Socket } from './commands.ts'

const timeoutMs = 3_000

/** The execution client of a member or a full node, as evha found it. */
export interface MeshClient {
  readonly host: Host
  readonly name: string
  readonly isMember: boolean
  readonly ethUrl: string
  readonly rpc: ExecutionRpc | null
  /** Why nothing else is known of it; '' when it answers. */
  readonly silent: string
  readonly genesis: string
  /** Where it takes admin calls; null when nowhere. */
  readonly admin: Socket | 'http' | null
  /** How the others dial it; null when that is unknown. */
  readonly self: { readonly id: string; readonly port: number; readonly enode: string } | null
  /** Addresses of its connected peers by id; empty without `admin`. */
  readonly peers: ReadonlyMap<string, string>
  /** null when evha cannot edit its reth.toml. */
  readonly settings: (TrustedNodes & { readonly pid: number; readonly toml: string }) | null
  /** Ids of the peers that the operator gave it, by flag or file. */
  readonly given: readonly string[]
  readonly isTrustedOnly: boolean
  readonly gossips: boolean
}

/** Inspects the clients of `context.nodes` and of the runbook's full nodes. Reads only; a silent host is a result. */
export function surveyClients(context: NodesContext, client: ExecutionClient): Promise<MeshClient[]> {
  const { nodes, others, runbook } = context
  const fullNodes = others.filter(({ spec }) => runbook.traffic.fullNodes.includes(spec.name))
  return Promise.all(
    [...nodes, ...fullNodes].map(async (host) => {
      const own = clientOn(host, client)
      const unknown: MeshClient = {
        host,
        name: host.spec.name,
        isMember: nodes.includes(host),
        ethUrl: withoutLogin(own.ethUrl),
        rpc: executionOn(context, host, own, timeoutMs),
        silent: 'is on a host that does not answer',
        genesis: '',
        admin: null,
        self: null,
        peers: new Map(),
        settings: null,
        given: [],
        isTrustedOnly: false,
        gossips: true,
      }
      return (await orNull(context, () => inspect(context, unknown, own))) ?? unknown
    }),
  )
}

async function inspect(
  context: CommonContext,
  unknown: MeshClient,
  own: ExecutionClient,
): Promise<MeshClient> {
  const { host, rpc, ethUrl } = unknown
  const [first, printed] = await Promise.all([rpc?.block(0), runOk(context, host, findClients())])
  if (first?.kind !== 'ok')
    return { ...unknown, silent: `at ${ethUrl} ${silence(first ?? { kind: 'missing' })}` }
  const process = clientProcess(printed, own)
  const flags = process?.flags ?? new Map<string, string>()
  const [asked, settings] = await Promise.all([
    askAdmin(context, unknown, process),
    settingsOf(context, host, process),
  ])
  const inner = asked?.self ?? (await selfByKey(context, host, process))
  const self = inner === null ? null : { ...inner, port: publishedPort(flags, inner.port) }
  return {
    ...unknown,
    ...asked,
    silent: '',
    genesis: first.value.hash,
    self: self === null ? null : { ...self, enode: enodeOf(self.id, host.spec.address, self.port) },
    settings,
    given: [...idsIn(flags.get(networkFlags.trustedPeers) ?? ''), ...(settings?.others ?? [])],
    isTrustedOnly: flags.has(networkSwitches.trustedOnly) || settings?.isOnly === true,
    gossips: !flags.has(networkSwitches.noGossip),
  }
}

const portOf = ({ flags }: ClientProcess) => portIn(flags.get(networkFlags.port) ?? usualNetwork.port)

async function askAdmin(context: CommonContext, client: MeshClient, process: ClientProcess | null) {
  const ask = async (way: Socket | 'http') => {
    const [said, connected] = await askClientAdmin(context, { ...client, admin: way }, [
      admin.self,
      admin.peers,
    ])
    const [self, peers] = [selfIn(said), peersIn(connected)]
    return self === undefined || peers === undefined ? null : { admin: way, self, peers }
  }
  if (process === null || process.flags.has(networkSwitches.noIpc)) return ask('http')
  const asked = await ask({
    pid: process.pid,
    path: process.flags.get(networkFlags.ipcPath) ?? usualNetwork.ipcPath,
  })
  // Of two clients on one host, the later one takes the usual socket from the other.
  return asked !== null && asked.self.port === (portOf(process) ?? asked.self.port) ? asked : ask('http')
}

type AdminCalls = (
  context: CommonContext,
  client: MeshClient,
  calls: readonly AdminCall[],
) => Promise<readonly unknown[]>

export const askClientAdmin: AdminCalls = (context, client, calls) =>
  callAdmin(context, client, calls, (argv) =>
    reads('ask the execution client over its socket', argv, { often: true }),
  )

export const changePeers: AdminCalls = (context, client, calls) =>
  callAdmin(context, client, calls, (argv) => changes('change the peers of the execution client', argv))

/** The results of the calls in their order; undefined for one that failed. */
async function callAdmin(
  context: CommonContext,
  { host, rpc, admin: way }: MeshClient,
  calls: readonly AdminCall[],
  commandOf: (argv: Command['argv']) => Command,
): Promise<readonly unknown[]> {
  if (way === null || calls.length === 0) return []
  if (way === 'http') {
    const results: unknown[] = []
    for (const [method, ...params] of calls) {
      const answer = await rpc?.call(method, params)
      results.push(answer?.kind === 'ok' ? answer.value : undefined)
    }
    return results
  }
  const { stdout } = await runCommand(context, host, commandOf(overSocket(way, calls)))
  const answers = objectOr(`{"answers":${stdout}}`)?.['answers']
  const all = Array.isArray(answers) ? answers.filter(isObject) : []
  return calls.map((_, index) => all.find(({ id }) => id === index)?.['result'])
}

async function fileOf(context: CommonContext, host: Host, pid: number, name: string): Promise<string | null> {
  const { exitCode, stdout } = await runCommand(context, host, readClientFile(pid, name))
  return exitCode === 0 ? stdout : null
}

async function settingsOf(context: CommonContext, host: Host, process: ClientProcess | null) {
  // A file that a flag names is usually deployed from elsewhere, or mounted read-only.
  if (process === null || process.flags.has(networkFlags.config)) return null
  const { pid } = process
  const toml = await fileOf(context, host, pid, rethFiles.settings)
  const nodes = toml === null ? null : trustedNodesIn(toml)
  return toml === null || nodes === null ? null : { ...nodes, pid, toml }
}

/** For a client that takes no admin calls. Its key is in memory only for this. */
async function selfByKey(context: CommonContext, host: Host, process: ClientProcess | null) {
  if (process === null || process.flags.has(networkFlags.keyFile) || process.flags.has(networkSwitches.key))
    return null
  const id = idOfSecret((await fileOf(context, host, process.pid, rethFiles.identity)) ?? '')
  const port = portOf(process)
  return id === undefined || port === undefined ? null : { id, port }
}
