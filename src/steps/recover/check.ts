import { advice, cited, thenResume } from '../../base/advice.ts'
import { blocked } from '../../base/errors.ts'
import { pointless, settingsOf } from '../../cluster/found.ts'
import { effectiveConfig } from '../../evnode/config/effective.ts'
import { namespaceHexOf } from '../../evnode/da-namespace.ts'
import { readGenesis } from '../../evnode/genesis.ts'
import { nodeCommand, passphraseFileIn } from '../../evnode/unit/unit.ts'
import { inspectBinary, readBinary } from '../../host/binary.ts'
import { dataBytesOf } from '../../host/data-bytes.ts'
import { readClaim, refuseClaimed } from '../../host/fence/claim.ts'
import { readFencedGenesis } from '../../host/fence/key-aside.ts'
import { fileExists } from '../../host/files/swap.ts'
import { readNodeFiles } from '../../host/systemd/started-node.ts'
import { orNull, runOk } from '../../step-kit/run-command.ts'
import { done, type Host, readsOnly, type Step } from '../../step-kit/step.ts'
import type { RecoverFacts, Survey } from './facts.ts'
import { stillRunning } from './lost.ts'
import { having, isBehindClient, keepsRunning, type RecoverContext, storesIn, survey } from './survey.ts'

export const check: Step<'check', RecoverFacts> = {
  name: 'check',
  plan: ({ nodes }) => [
    `find out which of the ${nodes.length} hosts answer, and what they have; nothing is changed`,
  ],
  ...readsOnly,
  verify: async (context) => {
    const seen = await survey(context)
    const first = await refuseUnfit(context, seen)
    await stillRunning(context, seen)
    const { spec } = first
    const [files, genesisText, about, state, dataBytes] = await Promise.all([
      readNodeFiles(context, first),
      runOk(context, first, readFencedGenesis(spec)),
      runOk(context, first, inspectBinary(spec.binary)),
      context.rpc(first).state(),
      orNull(context, () => dataBytesOf(context, first)),
    ])
    const { chainId, proposerAddress } = readGenesis(genesisText)
    if (chainId !== context.runbook.chain)
      throw blocked(
        `${spec.name} has the chain ${chainId}, but the runbook says ${context.runbook.chain}`,
        'give the runbook of the chain that you mean',
      )
    const binary = readBinary(about)
    return done({
      ...seen,
      ...settingsOf(files),
      chainId,
      proposerAddress: (state.kind === 'ok' && state.value.nextProposerAddress) || proposerAddress,
      daNamespace: namespaceHexOf(effectiveConfig(files).daNamespace),
      standIn: binary.version.includes('stand-in'),
      binarySha256: binary.sha256,
      user: files.unitState.user,
      passphraseFile: passphraseFileIn(nodeCommand(files.unit)),
      dataBytes: dataBytes ?? 0,
    })
  },
}

/** Throws unless there is a cluster to end and a store to continue from. Returns a host with such a store. */
export async function refuseUnfit(context: RecoverContext, seen: Survey): Promise<Host> {
  const [first] = storesIn(context, seen)
  if (first === undefined)
    throw blocked(
      `no host that answers has the chain's key and a store${seen.lost.length === 0 ? '' : `; ${seen.lost.join(', ')} did not answer`}`,
      advice`bring back one host of the chain with its disk, or restore one from a backup. If that is the single sequencer, ${cited('abort')} then ends its open migration; otherwise type the command again`,
    )
  if (
    seen.roles[first.spec.name] === 'signer' &&
    !(await fileExists(context, first, first.spec.raftDir)) &&
    !(await isBehindClient(context, first))
  )
    throw pointless(
      `${first.spec.name} is a single sequencer and has no Raft directory: there is no cluster to recover`,
      advice`${cited('check')} shows what is wrong with it; \`systemctl start ${first.spec.unit}\` there starts it`,
    )
  const [single, second] = having(context, seen, 'single')
  if (single !== undefined && second !== undefined)
    throw blocked(
      `${single.spec.name} and ${second.spec.name} may both run as the single sequencer`,
      `find the one whose blocks DA and your full nodes have. On the other: systemctl disable --now ${first.spec.unit}; rm ${first.spec.paths.evha}/permits/single`,
    )
  if (single !== undefined && !(await isBehindClient(context, single))) await refuseMigrating(context, single)
  const others = having(context, seen, 'member', 'signer', 'incomplete', 'copy').filter(
    (host) => host !== first,
  )
  const isAlone = having(context, seen, 'single', 'signer').includes(first) && others.length === 0
  if (isAlone && (await keepsRunning(context, first)))
    throw pointless(
      `${first.spec.name} runs as the single sequencer, and no host that answers can run Raft: there is nothing to recover`,
      advice`${cited('migrate')} turns it into a cluster`,
    )
  return first
}

/** A sequencer that a migration has claimed needs no recovery. One that was begun without it must release its hosts first. */
async function refuseMigrating(context: RecoverContext, single: Host): Promise<void> {
  const claim = await runOk(context, single, readClaim(single.spec))
  if (claim !== '' && context.facts.weighRecover !== undefined)
    throw blocked(
      `${single.spec.name} is back as the single sequencer, and its migration is still open`,
      advice`${cited('abort')} ends this recovery; ${thenResume} continues the migration`,
    )
  refuseClaimed(single, context.run, claim)
}
