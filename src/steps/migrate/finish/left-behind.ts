import { reads, script } from '../../../base/command.ts'
import { quoteAll } from '../../../base/quote.ts'
import { helpersOn } from '../../../cluster/member/helpers.ts'
import { containerDir } from '../../../host/container/compose-file.ts'
import { containerFiles } from '../../../host/container/launcher.ts'
import { guardFiles } from '../../../host/guard/member-guard.ts'
import { configPath, unitPath } from '../../../host/systemd/unit-files.ts'
import { runOk } from '../../../step-kit/run-command.ts'
import type { Host } from '../../../step-kit/step.ts'
import type { MigrationContext } from '../facts.ts'

// What the finish tells the operator: what stays on the hosts, and what is left to do by hand.

/**
 * The sequencer's old service in the operator's compose file. Docker cannot start it, because the data is gone from
 * there.
 */
export async function oldServiceNotes(context: MigrationContext): Promise<string[]> {
  if (!context.nodes.includes(context.source)) return []
  const { spec } = context.source
  const { held } = containerFiles(containerDir(spec))
  const read = reads('see which service it was', script('if [ -e "$1" ]; then cat -- "$1"; fi', held))
  const [, service, folder] = (await runOk(context, context.source, read)).split('\n')
  if (service === undefined || folder === undefined) return []
  return [
    `${spec.name}: the service ${service} in the compose file in ${folder}: delete its block, and its name under each depends_on. Until then no \`docker compose down -v\` there: the next \`up\` would begin a chain of its own. Keep its networks: the member answers to its name there`,
  ]
}

/** The operator's playbooks still hold the files of the single sequencer. */
export const howToFetchFinalFiles = (members: readonly Host[]): string[] => [
  'put the final unit and evnode.yaml into your configuration management; evnode.yaml may hold a token. To copy them here:',
  ...members.map(({ spec }) => {
    const { host, port, user, identityFile, knownHostsFile } = spec.ssh
    const login = [
      ...(port === undefined ? [] : ['-p', String(port)]),
      ...(identityFile === undefined ? [] : ['-i', identityFile]),
      ...(knownHostsFile === undefined ? [] : ['-o', `UserKnownHostsFile=${knownHostsFile}`]),
      user === undefined ? host : `${user}@${host}`,
    ]
    const pack = quoteAll([
      ...(user === 'root' ? [] : ['sudo']),
      'tar',
      '-C',
      '/',
      '-cf',
      '-',
      ...[unitPath(spec), configPath(spec)].map((path) => path.slice(1)),
    ])
    return `  (umask 077; ${quoteAll(['ssh', ...login, pack])} > ${quoteAll([`${spec.name}.tar`])})`
  }),
]

/** One line with everything of evha that stays on a member's host. */
export async function describeLeftBehind(context: MigrationContext, host: Host): Promise<string> {
  const { spec } = host
  const helpers = await helpersOn(context, host)
  const beside = helpers.length === 0 ? '' : `; also ${helpers.join(', ')}`
  const extra =
    spec.name === context.source.spec.name ? `, the old unit and config in ${spec.paths.evha}/old` : ''
  return `${spec.name}: the unit ${unitPath(spec)} (enabled) with its fence and its guard ${guardFiles(spec).guard}, the Raft permit and the decision in ${spec.paths.evha}${extra}${beside}`
}
