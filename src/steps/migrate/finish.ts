import { reads, script } from '../../base/command.ts'
import { quoteAll } from '../../base/quote.ts'
import { helpersOn } from '../../cluster/member/helpers.ts'
import { onReachable } from '../../cluster/reach.ts'
import { removeFullNode } from '../../evm/warm-up/end.ts'
import { hasClients } from '../../evm/warm-up/warm-up.ts'
import { containerDir } from '../../host/container/compose-file.ts'
import { markReplaced } from '../../host/container/hold.ts'
import { containerFiles } from '../../host/container/launcher.ts'
import { removeDeadMan } from '../../host/dead-man/commands.ts'
import { claimLeft, endClaim } from '../../host/fence/claim.ts'
import { readyPath } from '../../host/fence/decision.ts'
import { installMemberFence } from '../../host/fence/member-fence.ts'
import { mergeDropIn } from '../../host/fence/permits.ts'
import { remove } from '../../host/files/files.ts'
import { fileExists } from '../../host/files/swap.ts'
import { guardFiles, guardIfPossible } from '../../host/guard/member-guard.ts'
import { copyDirs } from '../../host/start-files/start-files.ts'
import { reloadUnits } from '../../host/systemd/systemd.ts'
import { configPath, kept, permitDropInPath, unitPath } from '../../host/systemd/unit-files.ts'
import { unitStateOn } from '../../host/systemd/unit-state.ts'
import { onEach, runOk } from '../../step/run-command.ts'
import { done, type Host, notYet } from '../../step/step.ts'
import type { MigrationContext, MigrationStep } from './facts.ts'
import { onlyEmptyNotes } from './gates/only-empty.ts'
import { membersOf } from './members.ts'

/** Makes the drop-in part of the unit and removes what only the migration needed. */
export const finish: MigrationStep<'finish'> = {
  name: 'finish',
  withoutLost: 'any',
  plan: ({ nodes, source }) => [
    `on ${nodes.length} nodes: move the permit's assertion into the unit itself and remove the drop-in; let the unit start only with a member's configuration`,
    `remove the staged files on ${source.spec.name}; its old unit and config stay in ${kept(source.spec).unit.replace(/\/[^/]*$/, '')}`,
  ],
  apply: async (context) => {
    await onEach(membersHere(context), async (host) => {
      await runOk(context, host, installMemberFence(host.spec))
      await guardIfPossible(context, host)
      await runOk(context, host, mergeDropIn(host))
      await runOk(context, host, removeDeadMan(host.spec))
      await runOk(context, host, reloadUnits())
      await runOk(
        context,
        host,
        remove('remove the staged files', [
          `${host.spec.paths.evha}/staged`,
          `${host.spec.paths.evha}/smoke`,
          ...Object.values(copyDirs(host.spec)),
          readyPath(host.spec, 'returned'),
        ]),
      )
    })
    if (hasClients(context))
      await onReachable(context, context.peers, (peer) => removeFullNode(context, peer))
    const service = await oldService(context)
    if (service.length > 0) await runOk(context, context.source, markReplaced(context.source.spec.binary))
    await endClaim(context)
    for (const left of service) context.tell(left)
    for (const note of onlyEmptyNotes(context.facts.soak)) context.tell(note)
    for (const line of finalFiles(context)) context.tell(line, 'detail')
    return undefined
  },
  verify: async (context) => {
    for (const host of membersHere(context)) {
      if (await fileExists(context, host, permitDropInPath(host.spec)))
        return notYet(`${host.spec.name}: the drop-in is still there`)
      const unit = await unitStateOn(context, host)
      if (unit.needsReload) return notYet(`${host.spec.name}: systemd has not read the final unit`)
    }
    const left = await Promise.all(membersHere(context).map((host) => leftOn(host, context)))
    const claimed = await claimLeft(context)
    if (claimed !== null) return notYet(claimed)
    return done({ leftBehind: [...left, ...(await oldService(context))] })
  },
  irreversible: 'the old unit is put away; after that only `evha recover` leads back',
  keepsJournal: 'first',
}

const membersHere = (context: MigrationContext) =>
  membersOf(context).filter((host) => context.nodes.includes(host))

/** The operator's playbooks still hold the files of the single sequencer. */
const finalFiles = (context: MigrationContext): string[] => [
  'put the final unit and evnode.yaml into your configuration management; evnode.yaml may hold a token. To copy them here:',
  ...membersHere(context).map(({ spec }) => {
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

/**
 * The sequencer's old service in the operator's compose file. Docker cannot start it, because the data is gone from
 * there.
 */
async function oldService(context: MigrationContext): Promise<string[]> {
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

async function leftOn(host: Host, context: MigrationContext): Promise<string> {
  const { spec } = host
  const helpers = await helpersOn(context, host)
  const beside = helpers.length === 0 ? '' : `; also ${helpers.join(', ')}`
  const extra =
    spec.name === context.source.spec.name ? `, the old unit and config in ${spec.paths.evha}/old` : ''
  return `${spec.name}: the unit ${unitPath(spec)} (enabled) with its fence and its guard ${guardFiles(spec).guard}, the Raft permit and the decision in ${spec.paths.evha}${extra}${beside}`
}
