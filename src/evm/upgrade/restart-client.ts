// Restarts an execution client whose files are in place, and sees that it runs with them.

import { type Command, changes, reads, script, sh } from '../../base/command.ts'
import { duration } from '../../base/time-words.ts'
import { lastClientError } from '../../evnode/client-rules.ts'
import type { ExecutionClient } from '../../evnode/execution.ts'
import { findClients } from '../../host/client/process.ts'
import { runsContent } from '../../host/container/image.ts'
import { lastLogOf } from '../../host/systemd/systemd.ts'
import { runCommand, runOk, stuck, succeeds, until, whyIn } from '../../step-kit/run-command.ts'
import type { CommonContext, Host } from '../../step-kit/step.ts'
import { clientStartedMs } from '../client-start.ts'
import { silence } from '../client-state.ts'
import { executionOn } from '../execution.ts'
import { stopSeconds } from '../install/client-unit.ts'
import { runningClient } from '../install/running-client.ts'
import type { ClientChange, NewClient } from './new-client.ts'

/** A client whose process lives gets this long for its start. The old build may not open a half-converted database. */
export const clientStartMaxMs = 30 * 60_000
/** With the stops of node and client. */
export const clientRestartMaxMs = clientStartMaxMs + 300_000
/** Exit code of restart-client.sh for a client that has ended, or has not answered in time. */
export const clientIsSilent = 68

/** A client, and the node that drives it: '' when none does. */
export interface ClientRestart {
  readonly own: NewClient
  readonly client: ExecutionClient
  readonly node: string
  readonly afterwards: 'start' | 'stay'
  /** For a single sequencer: the file that would name its container. */
  readonly held?: string
}

export const restartClientWords = ({
  own,
  client,
  node,
  afterwards,
  held = '',
}: ClientRestart): Command['argv'] =>
  sh(
    'restart-client.sh',
    {
      node,
      afterwards,
      unit: own.unit,
      container: own.container ?? '',
      url: client.ethUrl,
      seconds: clientStartMaxMs / 1_000,
      stop: stopSeconds,
      held,
    },
    ...own.restart,
  )

/** Its own session lets the command end without evha. `seeNewClient` judges a client that does not answer. */
export async function restartClient(context: CommonContext, host: Host, how: ClientRestart): Promise<void> {
  const says = `${how.node && `stop ${how.node}, and `}restart its execution client`
  const { exitCode, stderr } = await runCommand(
    context,
    host,
    changes(says, ['setsid', '-w', ...restartClientWords(how)], { timeoutMs: clientRestartMaxMs }),
  )
  if (exitCode !== 0 && exitCode !== clientIsSilent)
    throw stuck(`${host.spec.name}: ${says}: exit ${exitCode}: ${whyIn(stderr)}`)
}

/** What its journal names as the reason for its end; undefined without one. */
export const lastErrorOf = async (context: CommonContext, host: Host, { unit }: NewClient) =>
  unit === '' ? undefined : lastClientError(await runOk(context, host, lastLogOf(unit, 200)))

/** Throws unless the client answers, and its process has the new flags and image. It waits for one that still starts. */
export async function seeNewClient(
  context: CommonContext,
  host: Host,
  { own, client }: Pick<ClientRestart, 'own' | 'client'>,
  asked: Pick<ClientChange, 'flags' | 'image'>,
): Promise<void> {
  if (context.dryRun) return
  const { name } = host.spec
  const ask = async () =>
    (await executionOn(context, host, client, 3_000)?.head()) ?? ({ kind: 'missing' } as const)
  const answers = () =>
    until(context, { timeoutMs: 3_000, everyMs: 500 }, async () => (await ask()).kind === 'ok' || null)
  // evha may have been resumed in the middle of that start.
  await until(
    context,
    { timeoutMs: clientStartMaxMs, everyMs: 500 },
    async () => (await answers()) ?? (!(await isStarting(context, host, own, client)) || null),
  )
  const head = await ask()
  const hint = `read its log on ${name}${own.unit && `: journalctl -u ${own.unit}`}; fix the cause, then begin again`
  if (head.kind !== 'ok') {
    const error = await lastErrorOf(context, host, own)
    const what = (await lives(context, host, own))
      ? `runs, but has not answered within ${duration(clientStartMaxMs)}`
      : error === undefined
        ? silence(head)
        : `says: ${error}`
    throw stuck(`${name}: with the new files its execution client ${what}`, hint)
  }
  const lacks = await notApplied(context, host, { own, client }, asked)
  if (lacks !== undefined)
    throw stuck(
      `${name}: its execution client has restarted, and the change ${lacks} has no effect on it`,
      hint,
    )
}

const lives = (context: CommonContext, host: Host, { unit, container = '' }: NewClient) =>
  succeeds(
    context,
    host,
    reads(
      'see whether the execution client still runs',
      script('. client-lives.sh\nclient_lives "$1" "$2"', unit, container),
      { often: true },
    ),
  )

/** The age of its process counts, so that the host's wait and evha's do not add up. */
async function isStarting(context: CommonContext, host: Host, own: NewClient, client: ExecutionClient) {
  if (!(await lives(context, host, own))) return false
  const startedMs = clientStartedMs(await runOk(context, host, findClients()), client)
  return startedMs !== null && context.now() - startedMs < clientStartMaxMs
}

/** The first of the flags, or the image, that the running client lacks. */
export async function notApplied(
  context: CommonContext,
  host: Host,
  { own: { newImage }, client }: Pick<ClientRestart, 'own' | 'client'>,
  { flags, image }: Pick<ClientChange, 'flags' | 'image'>,
): Promise<string | undefined> {
  const { words = [], runs } = (await runningClient(context, host, client)) ?? {}
  const isApplied = (flag: string) =>
    flag.endsWith('=')
      ? !words.some((word) => `${word}=`.startsWith(`--${flag}`))
      : words.includes(`--${flag}`)
  const hasImage =
    runs?.kind !== 'container' ||
    (newImage === undefined
      ? image === undefined || runs.image === image
      : await succeeds(context, host, runsContent(runs.name, newImage.content)))
  return flags.find((flag) => !isApplied(flag)) ?? (hasImage ? undefined : (image ?? newImage?.image))
}
