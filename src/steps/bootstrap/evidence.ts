import { fullBlockRows, onCluster } from '../../check/full-blocks.ts'
import { kmsInWords } from '../../cluster/member/trial/signing.ts'
import { stampOf } from '../../cluster/member/trial/smoke.ts'
import { withoutLogin } from '../../evnode/rpc/json-rpc.ts'
import { digests } from '../../host/files/files.ts'
import { readStamp } from '../../host/files/stamp.ts'
import { raftMembers } from '../../host/members.ts'
import { configOn } from '../../host/systemd/started-node.ts'
import { isUp, readUnit, showUnit } from '../../host/systemd/systemd.ts'
import { configPath, genesisPath, signerPath, unitPath } from '../../host/systemd/unit-files.ts'
import { boundDigest } from '../../step-kit/approval-digest.ts'
import { onEach, runOk } from '../../step-kit/run-command.ts'
import { done, fact, type Host, notYet, readsOnly, type Step, type StepContext } from '../../step-kit/step.ts'
import type { BootstrapFacts } from './facts.ts'
import { daOfNew } from './inspect.ts'

export const collectBootstrapEvidence: Step<'weighBootstrap', BootstrapFacts> = {
  name: 'weighBootstrap',
  plan: () => [
    'check once more that no node runs and that all files are there, and show the settings of the new chain',
  ],
  ...readsOnly,
  verify: async (context) => {
    const { nodes, source, runbook } = context
    const files = await onEach(nodes, (host) => inspect(context, host))
    const [wrong] = Object.entries(files).filter(([, { why }]) => why !== null)
    if (wrong !== undefined) return notYet(`${wrong[0]}: ${wrong[1].why}`)
    const { blockTimeMs, execution } = fact(context, 'check')
    // The operator may edit the files at this gate.
    const { scrapeIntervalMs } = await configOn(context, source)
    const { proposerAddress, genesisSha256 } = fact(context, 'initChain')
    const { address, namespace } = daOfNew(runbook)
    return done({
      digest: boundDigest({ runbook: runbook.digest, members: raftMembers(runbook), genesisSha256, files }),
      evidence: [
        ['chain', `${runbook.chain}, a block every ${blockTimeMs} ms`],
        ['nodes', nodes.map(({ spec }) => spec.name).join(', ')],
        [
          'key',
          `${kmsInWords(context) ?? `made on ${source.spec.name}, the same on all nodes`}; proposer ${proposerAddress}`,
        ],
        ['DA', `${fact(context, 'check').daAddress || withoutLogin(address)}, namespace ${namespace}`],
        ...(execution === undefined
          ? []
          : [
              [
                'execution clients',
                `one on each host, at block 0 of ${execution.genesisHash}; fees go to ${execution.feeRecipient}`,
              ] as const,
            ]),
        ...fullBlockRows({ ...fact(context, 'check'), scrapeIntervalMs }, onCluster),
        ['Raft timing', fact(context, 'layMembers').timing],
        [
          'trial start',
          'passed by every unit, in an isolated network; each Raft directory names all members',
        ],
      ],
    })
  },
}

interface Installed {
  readonly why: string | null
  /** Digests of key, genesis, configuration and unit. */
  readonly files: string
}

async function inspect(context: StepContext<BootstrapFacts>, host: Host): Promise<Installed> {
  const { spec } = host
  const [unit, stamp, files] = await Promise.all([
    runOk(context, host, showUnit(spec.unit)),
    runOk(context, host, readStamp(spec)),
    runOk(context, host, digests([signerPath(spec), genesisPath(spec), configPath(spec), unitPath(spec)])),
  ])
  const isBootstrapped = stamp === stampOf(context)
  return {
    why: isUp(readUnit(unit))
      ? `${spec.unit} runs already`
      : isBootstrapped
        ? null
        : 'its Raft directory was not bootstrapped by this run',
    files,
  }
}
