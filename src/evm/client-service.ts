// What starts a host's execution client, and where its files are on that host.

import { posix } from 'node:path'
import type { ExecutionClient } from '../evnode/execution.ts'
import { readSecretFile } from '../host/files/files.ts'
import { unitStateOn } from '../host/systemd/unit-state.ts'
import { runExact } from '../step-kit/run-command.ts'
import type { CommonContext, Host } from '../step-kit/step.ts'
import type { CopiedClient } from './client-copy/place.ts'
import { clientOn } from './execution.ts'
import { installedClient } from './install/plan.ts'
import { type RunningClient, runningClient } from './install/running-client.ts'

/** '' for a file that only its container has. */
export function pathOnHost({ runs }: RunningClient, path: string): string {
  if (runs.kind === 'host' || path === '') return path
  const [mount] = runs.mounts
    .filter(({ inside }) => `${path}/`.startsWith(`${inside}/`))
    .sort((a, b) => b.inside.length - a.inside.length)
  return mount === undefined ? '' : posix.join(mount.outside, path.slice(mount.inside.length))
}

/** The file of a unit that has the client's command line; null when a script has it. */
export async function commandFile(context: CommonContext, host: Host, unit: string) {
  const { fragmentPath, dropIns } = await unitStateOn(context, host, unit)
  for (const path of [fragmentPath, ...dropIns].filter(Boolean).reverse()) {
    const text = await runExact(context, host, readSecretFile(path))
    if (/^\s*ExecStart=/m.test(text)) return text.includes('--authrpc.') ? { path, text } : null
  }
  return null
}

/** '' when no unit runs this client alone. */
export async function clientUnit(
  context: CommonContext,
  host: Host,
  running: RunningClient | null,
): Promise<string> {
  const named = host.spec.execution?.unit ?? (await installedClient(context, host))?.unit
  if (named !== undefined || running?.runs.kind !== 'host' || running.runs.unit === '') return named ?? ''
  const { unit } = running.runs
  const isMain = (await unitStateOn(context, host, unit)).mainPid === running.pid
  return isMain || (await commandFile(context, host, unit)) !== null ? unit : ''
}

/** Unit and data directory of a client; one that does not run may have the unit of the client on `like`. null when unknown. */
export async function findClientPlace(
  context: CommonContext,
  host: Host,
  like: Host,
  client: ExecutionClient,
): Promise<CopiedClient | null> {
  const named = { ...(await installedClient(context, host)), ...host.spec.execution }
  if (named.unit !== undefined && named.dataDir !== undefined)
    return { unit: named.unit, dataDir: named.dataDir }
  const running = await runningClient(context, host, clientOn(host, client))
  if (running !== null) {
    const [unit, dataDir] = [await clientUnit(context, host, running), pathOnHost(running, running.dataDir)]
    return unit === '' || dataDir === '' ? null : { unit, dataDir }
  }
  const unit =
    named.unit ??
    (await clientUnit(context, like, await runningClient(context, like, clientOn(like, client))))
  const text = unit === '' ? '' : ((await commandFile(context, host, unit))?.text ?? '')
  // In a container the flag names no directory of the host.
  const dataDir = /docker|podman/.test(text)
    ? undefined
    : /^[^#\n]*--datadir[ =](\/[\w./-]+)\s/m.exec(text)?.[1]
  return dataDir === undefined ? null : { unit, dataDir }
}
