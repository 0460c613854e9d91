import { reads, script } from '../../../base/command.ts'
import type { ExecutionClient } from '../../../evnode/execution.ts'
import { urlTarget } from '../../../evnode/rpc/json-rpc.ts'
import { type Finding, notes } from '../finding.ts'
import { runOk } from '../run-command.ts'
import type { CommonContext, Host } from '../step.ts'
import { clientOn } from './execution.ts'

/** ev-reth's default port for its node. */
const usualEnginePort = 8551

const memoryFlags = ['--engine.persistence-threshold', '--engine.memory-block-buffer-target'] as const
const backFlag = '--engine.always-process-payload-attributes-on-canonical-head'

/**
 * Prints `client`, `started=SECONDS`, then `FLAG=VALUE`, for each process with an Engine API. Prints only the requested
 * flags, because a command line may hold a key.
 */
export const findClients = () =>
  reads(
    'see how the execution clients were started',
    script(
      `for cmdline in $(grep -lza -e '^--authrpc[.]' /proc/[0-9]*/cmdline 2>/dev/null); do
  echo client
  awk '$1 == "btime" { boot = $2 } sub(/.*[)] /, "") { printf "started=%.2f\\n", boot + $20 / 100 }' /proc/stat "\${cmdline%/*}/stat" 2>/dev/null || true
  tr '\\0' '\\n' < "$cmdline" 2>/dev/null | awk -v flags=" $* " '
    { at = index($0, "="); name = at ? substr($0, 1, at - 1) : $0 }
    name ~ /^--/ && index(flags, " " substr(name, 3) " ") { if (!at && name !~ /canonical-head$/) { getline; $0 = name "=" $0 }; print }'
done
true`,
      // Without dashes, because the search would otherwise find this shell.
      ...['--authrpc.addr', '--authrpc.port', ...memoryFlags, backFlag].map((flag) => flag.slice(2)),
    ),
  )

/** The flags of a client that matter after a crash of it or its node (node.md: ev-reth). */
export interface ClientStart {
  /** It writes each block to the disk at once. */
  readonly keepsHead: boolean
  /** It lets its node take it back and makes the next block from there. */
  readonly goesBack: boolean
}

type Engine = Pick<ExecutionClient, 'engineUrl'>

function printedOf(printed: string, { engineUrl }: Engine): ReadonlyMap<string, string> | undefined {
  const engine = urlTarget(engineUrl)
  const onPort = printed
    .split(/^client$/m)
    .slice(1)
    .map(
      (one) => new Map(one.split('\n').map((line) => [line.replace(/=.*/, ''), line.replace(/^[^=]*=/, '')])),
    )
    .filter((value) => Number(value.get('--authrpc.port') ?? usualEnginePort) === engine?.port)
  // Clients that share a machine may differ by their address alone.
  return onPort.find((value) => value.get('--authrpc.addr') === engine?.host) ?? onPort[0]
}

/** When the client with this Engine API started at the latest; null when no such process was found. */
export function clientStartedMs(printed: string, client: Engine): number | null {
  const seconds = printedOf(printed, client)?.get('started')
  // The kernel rounds the time of its boot down.
  return seconds === undefined ? null : (Number(seconds) + 1) * 1_000
}

/** The flags of the client with this Engine API; null when no such process was found. */
export function clientStart(printed: string, client: Engine): ClientStart | null {
  const value = printedOf(printed, client)
  if (value === undefined) return null
  return { keepsHead: memoryFlags.every((flag) => value.get(flag) === '0'), goesBack: value.has(backFlag) }
}

/** The same asked of a host. */
export const clientStartOn = async (context: CommonContext, host: Host, client: ExecutionClient) =>
  clientStart(await runOk(context, host, findClients()), clientOn(host, client))

/** What a crash of a client costs (node.md: ev-reth), then one note for all that lack a setting. `starts` has them by node name. */
export function startFindings(starts: Readonly<Record<string, ClientStart | null>>): Finding[] {
  const without = (key: keyof ClientStart) =>
    Object.entries(starts).flatMap(([name, start]) => (start?.[key] === false ? [name] : []))
  const [short, stuck] = [without('keepsHead'), without('goesBack')]
  const kept = Object.keys(starts).filter((name) => starts[name]?.keepsHead)
  return [
    ...Object.keys(starts)
      .slice(0, 1)
      .map((first) =>
        notes(
          first,
          'if the execution client beside the leader is killed, the chain makes no block for about 15 s',
          'the transactions that wait in that client are lost, and later ones of the same senders wait behind the gap',
          'after a crash, have the senders send them again; before a restart or a drill, drain the client in hooks.nodeLeaves',
          `with ev-reth, whose node asks it again after 10 s${kept.length === 0 ? '' : `. Back at its newest block: the client of ${kept.join(', ')}, which writes each block to the disk at once`}`,
        ),
      ),
    ...short
      .slice(0, 1)
      .map((first) =>
        notes(
          first,
          `an execution client that is killed comes back some blocks short (${short.join(', ')})`,
          'its node ends, starts again and replays them to it',
          `to have it back at its head, start ev-reth with ${memoryFlags.map((flag) => `${flag} 0`).join(' ')}`,
          'the command line of the client: it keeps its newest blocks in memory',
        ),
      ),
    ...stuck
      .slice(0, 1)
      .map((first) =>
        notes(
          first,
          `an execution client that is ahead of its node makes no next block (${stuck.join(', ')})`,
          'that may be so after a crash or a way back; the node halts then, and at each start',
          `start ev-reth with ${backFlag}`,
          'the command line of the client lacks that flag',
        ),
      ),
  ]
}
