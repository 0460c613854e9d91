import { advice, cited } from '../../base/advice.ts'
import { reads } from '../../base/command.ts'
import { blocked, usage } from '../../base/errors.ts'
import { headOf } from '../../chain/head.ts'
import { isSettledCluster } from '../../check/inspect/settled.ts'
import { upgradeCommand } from '../../check/preflight/source-findings.ts'
import { whoServes } from '../../check/preflight/starters/who-serves.ts'
import { chainOf, pointless, refuseOtherBinary, settingsOf } from '../../cluster/found.ts'
import { effectiveConfig } from '../../evnode/config/effective.ts'
import { databaseProblems } from '../../evnode/config/problems.ts'
import { binaryOn } from '../../host/binary.ts'
import { holdsContainer } from '../../host/container/contained.ts'
import { configOn, readNodeFiles } from '../../host/systemd/started-node.ts'
import { refuseBlocked } from '../../step-kit/finding.ts'
import { onEach, runOk, succeeds } from '../../step-kit/run-command.ts'
import { done, readsOnly, type Step, type StepContext } from '../../step-kit/step.ts'
import { peersWithClients } from './clients.ts'
import { askedOf, type UpgradeFacts } from './facts.ts'

/** A member whose configuration was overwritten has Raft off too, and is no single sequencer. */
export async function isSingle(context: StepContext): Promise<boolean> {
  return !(await configOn(context, context.source)).raft.enable && !(await isSettledCluster(context, false))
}

export const check: Step<'check', UpgradeFacts> = {
  name: 'check',
  plan: ({ source }) => [`see that ${source.spec.name} makes the blocks alone; nothing is changed`],
  ...readsOnly,
  verify: async (context) => {
    const { source, peers } = context
    const { name } = source.spec
    // A peer that is away would look like one whose role cannot be read.
    await onEach(peers, (host) => runOk(context, host, reads('log in', ['true'])))
    refuseBlocked((await whoServes(context)).findings)
    const files = await readNodeFiles(context, source)
    refuseOtherBinary(source, files)
    refuseOtherOptions(context, holdsContainer(files.unit))
    const [losing] = databaseProblems(effectiveConfig(files))
    if (losing !== undefined) throw blocked(`${name}: ${losing.problem}; ${losing.why}`, losing.cure)
    const chain = await chainOf(context, source)
    const head = await headOf(context, source)
    if (head === null)
      throw blocked(`${name}: its node has no block`, advice`${cited('check')} names the cause`)
    if (!(await succeeds(context, source, reads('find bash', ['test', '-x', '/bin/bash']))))
      throw blocked(`${name} has no /bin/bash, which restores the old version`, 'install bash there')
    const { binary, client } = askedOf(context)
    const own = await binaryOn(context, source, source.spec.binary)
    if (own.sha256 === binary?.sha256)
      throw pointless(`${name} has the content of ${binary.path} already`, 'give another build')
    const isSame = await onEach(
      binary === undefined ? [] : peers,
      async (host) => (await binaryOn(context, host, host.spec.binary)).sha256 === own.sha256,
    )
    const seen = { ...settingsOf(files), ...chain }
    return done({
      ...seen,
      ...(client === undefined ? {} : { clientPeers: await peersWithClients(context, seen.execution) }),
      head,
      user: source.spec.user ?? files.unitState.user,
      binarySha256: own.sha256,
      peers: Object.keys(isSame).filter((peer) => isSame[peer]),
      standIn: own.version.includes('stand-in'),
    })
  },
}

function refuseOtherOptions(context: StepContext, isContained: boolean): void {
  const option = isContained ? 'image' : 'binary'
  if (Object.keys(askedOf(context)).every((key) => key === option || key === 'client')) return
  throw usage(
    `${context.source.spec.name} is a single sequencer ${isContained ? 'in' : 'without'} a container, so it takes only --${option} and the options for its execution client`,
    advice`leave the other options out, as in \`${upgradeCommand(isContained)}\``,
  )
}
