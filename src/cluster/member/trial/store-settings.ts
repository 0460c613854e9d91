import { mergeConfig } from '../../../evnode/config/config.ts'
import { effectiveConfig, type StartedNode } from '../../../evnode/config/effective.ts'
import { readFile } from '../../../host/files/files.ts'
import { installInOrder } from '../../../host/files/install-file.ts'
import { serviceUser } from '../../../host/service-user.ts'
import { configPath } from '../../../host/systemd/unit-files.ts'
import { runOk } from '../../../step-kit/run-command.ts'
import type { Host } from '../../../step-kit/step.ts'
import type { TrialContext } from './trial.ts'

/** Gives a throwaway chain the database settings of the live node. An older build ignores them in a file, but refuses their flags. */
export async function copyStoreSettings(
  context: TrialContext,
  throwaway: Host,
  live: StartedNode,
): Promise<void> {
  const { database } = effectiveConfig(live)
  if (database === undefined) return
  const path = configPath(throwaway.spec)
  const written = context.dryRun ? '' : await runOk(context, throwaway, readFile(path))
  const { text } = mergeConfig(`${written}\n`, database)
  await installInOrder(context, throwaway, [
    { path, text, mode: 0o600, owner: serviceUser(context, throwaway.spec) },
  ])
}
