import { posix } from 'node:path'
import { type Command, reads, script, sh } from '../../base/command.ts'
import { clientNeeds } from '../../evnode/client-command.ts'
import type { ExecutionClient } from '../../evnode/execution.ts'
import { rethFiles } from '../../evnode/reth-network.ts'
import { ownVariables } from '../../evnode/unit/of-process.ts'
import { clientProcess, findClients } from '../../host/client/process.ts'
import { everyLabelled, labelledLines, processEntries } from '../../host/labelled-lines.ts'
import { runOk } from '../../step-kit/run-command.ts'
import type { CommonContext, Host } from '../../step-kit/step.ts'

/** A running execution client, of which a new host gets a copy. Its words and variables may hold secrets. */
export interface RunningClient {
  readonly pid: number
  /** Absolute; in its image for a container. */
  readonly program: string
  readonly words: readonly string[]
  /** `NAME=VALUE`, without those that hold a key. */
  readonly variables: readonly string[]
  /** Absolute, as the client sees them; '' when it has none. */
  readonly genesisFile: string
  readonly settingsFile: string
  readonly dataDir: string
  readonly p2pPort: number
  readonly dataBytes: number
  readonly runs: InContainer | OnHost
}

export interface InContainer {
  readonly kind: 'container'
  readonly name: string
  readonly imageId: string
  readonly image: string
  /** `UID:GID` */
  readonly ids: string
  /** Options of `docker run`. */
  readonly limits: readonly string[]
  readonly mounts: readonly { readonly outside: string; readonly inside: string }[]
  /** A label of Compose by its last words, such as `service`; '' when absent. */
  compose(label: string): string
}

export interface OnHost {
  readonly kind: 'host'
  readonly user: string
  /** '' without one. */
  readonly unit: string
  /** `SOFT:HARD` */
  readonly openFiles: string
}

/** null when its process is not on that host, or is not started as ev-reth is. */
export async function runningClient(
  context: CommonContext,
  host: Host,
  client: ExecutionClient,
): Promise<RunningClient | null> {
  const process = clientProcess(await runOk(context, host, findClients()), client)
  if (process === null) return null
  const { pid, flags } = process
  const container = flags.get('container') ?? ''
  const inspect = sh('inspect-running-client.sh', { pid, container, open: rethFiles.open })
  const printed = await runOk(
    context,
    host,
    reads('read how the execution client runs', inspect, { sensitive: true }),
  )
  const value = labelledLines(printed)
  const text = (label: string) => Buffer.from(value(label), 'base64').toString('utf8')
  const words = processEntries(value('words')).slice(1)
  const needs = clientNeeds(words)
  if (needs === null) return null
  const absolute = (path: string) => path && posix.resolve(text('directory').trimEnd(), path)
  return {
    pid,
    program: text('program').trimEnd(),
    words,
    variables: ownVariables(processEntries(value('variables')), (name) =>
      /PASS|SECRET|TOKEN|KEY|JWT/i.test(name),
    ),
    genesisFile: absolute(needs.genesisFile),
    settingsFile: absolute(needs.settingsFile),
    dataDir: text('data'),
    p2pPort: needs.p2pPort,
    dataBytes: 1024 * Number(value('kib')),
    runs:
      container === ''
        ? { kind: 'host', user: value('user'), unit: value('unit'), openFiles: value('files') }
        : {
            kind: 'container',
            name: container,
            imageId: value('image'),
            image: value('reference'),
            ids: value('ids'),
            limits: everyLabelled(printed)('limit'),
            mounts: everyLabelled(printed)('mount').map((line) => ({
              outside: line.replace(/:[^:]*$/, ''),
              inside: line.replace(/.*:/, ''),
            })),
            compose: (label) => String(JSON.parse(value(`label:com.docker.compose.${label}`) || '""')),
          },
  }
}

/** Prints a file with the client's own rights, so that a link of the client leads to nothing of root's. */
export const printClientFile = ({ runs }: RunningClient, path: string): Command['argv'] =>
  runs.kind === 'host'
    ? ['runuser', '-u', runs.user, '--', 'cat', '--', path]
    : script('docker cp -L "$1:$2" - | tar -x -O -f -', runs.name, path)
