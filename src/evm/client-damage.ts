import { reads, sh } from '../base/command.ts'
import type { ExecutionClient } from '../evnode/execution.ts'
import { fileExists } from '../host/files/swap.ts'
import { runOk } from '../step-kit/run-command.ts'
import type { CommonContext, Host } from '../step-kit/step.ts'
import { pathOnHost } from './client-service.ts'
import { clientOn } from './execution.ts'
import { runningClient } from './install/running-client.ts'

/** The files that a running ev-reth has lost, and would miss at its next start; '' without any, and for another client. */
export async function damageOfClient(
  context: CommonContext,
  host: Host,
  client: ExecutionClient,
): Promise<string> {
  const running = await runningClient(context, host, clientOn(host, client))
  const dir = running === null ? '' : pathOnHost(running, running.dataDir)
  if (dir === '' || !(await fileExists(context, host, `${dir}/static_files`))) return ''
  const find = reads('inspect the files of its execution client', sh('find-client-damage.sh', { dir }))
  return (await runOk(context, host, find)).replaceAll('\n', ', ')
}
