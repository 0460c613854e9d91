import { fileNames } from '../../evnode/home.ts'
import { digests, readDigests } from '../../host/files/files.ts'
import { ownDir } from '../../host/files/made.ts'
import { serviceUser } from '../../host/service-user.ts'
import { genesisPath, signerPath } from '../../host/systemd/unit-files.ts'
import { type SentFile, sendFile } from '../../host/transfer/send-file.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { runOk } from '../../step-kit/run-command.ts'
import { done, fact, type Host, notYet, type Step, type StepContext } from '../../step-kit/step.ts'
import type { BootstrapFacts } from './facts.ts'

type Context = StepContext<BootstrapFacts>

/**
 * Key, genesis and evha's own passphrase pass through the workstation's memory, and never reach its disk.
 */
export const shareChain: Step<'shareChain', BootstrapFacts> = {
  name: 'shareChain',
  plan: ({ source, peers }) => [
    `stream key, genesis and, where evha made it, the passphrase from ${source.spec.name} to ${peers.map(({ spec }) => spec.name).join(', ')}, and compare digests`,
  ],
  apply: async (context) => {
    const { source, peers } = context
    for (const file of shared(context)) {
      const sha256 = await digestOn(context, source, file)
      // One after the other, because nodes that share a host may share a passphrase file.
      for (const peer of peers)
        if ((context.dryRun && sha256 === undefined) || (await digestOn(context, peer, file)) !== sha256)
          await sendFile(context, source, [peer], { ...sent(context, file), sha256: sha256 ?? '' })
    }
    return undefined
  },
  verify: async (context) => {
    const { source, peers } = context
    for (const file of shared(context)) {
      const sha256 = await digestOn(context, source, file)
      for (const peer of peers)
        if (sha256 === undefined || (await digestOn(context, peer, file)) !== sha256)
          return notYet(`${peer.spec.name}: ${file.name} differs from that of ${source.spec.name}`)
    }
    return done({ copiedTo: peers.map(({ spec }) => spec.name) })
  },
}

interface SharedFile {
  readonly name: string
  readonly pathOn: (spec: NodeSpec) => string
}

const shared = (context: Context): readonly SharedFile[] => [
  ...(fact(context, 'check').makesPassphrase
    ? [{ name: 'the passphrase', pathOn: ({ passphraseFile = '' }: NodeSpec) => passphraseFile }]
    : []),
  ...(context.source.spec.kms === undefined ? [{ name: fileNames.signer, pathOn: signerPath }] : []),
  { name: fileNames.genesis, pathOn: genesisPath },
]

const sent = (context: Context, { name, pathOn }: SharedFile): Omit<SentFile, 'sha256'> => ({
  name,
  path: pathOn(context.source.spec),
  to: (spec) => ({
    path: pathOn(spec),
    owner: serviceUser(context, spec),
    mode: '600',
    mark: `${ownDir(spec)}/received/${pathOn(spec).replace(/.*\//, '')}`,
  }),
})

async function digestOn(context: Context, host: Host, { pathOn }: SharedFile): Promise<string | undefined> {
  const path = pathOn(host.spec)
  return readDigests(await runOk(context, host, digests([path]))).get(path)
}
