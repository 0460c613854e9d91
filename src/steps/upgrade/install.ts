import { pointless } from '../../cluster/found.ts'
import { type ChosenImages, chooseImages } from '../../cluster/member/version/choose-images.ts'
import {
  again,
  installBinary,
  readAskedBinary,
  refuseUnfit,
} from '../../cluster/member/version/install-binary.ts'
import { installClients } from '../../cluster/member/version/install-clients.ts'
import { installImage } from '../../cluster/member/version/install-image.ts'
import { forgetOld } from '../../cluster/member/version/swap.ts'
import { updateLauncher } from '../../cluster/single/container.ts'
import { clientOf } from '../../evm/execution.ts'
import { makeMember } from '../../host/container/hold.ts'
import { onEach, runOk } from '../../step-kit/run-command.ts'
import { done, fact, type Host, notYet, type Step } from '../../step-kit/step.ts'
import {
  askedOf,
  hasNewNode,
  takersIn,
  type UpgradeContext,
  type UpgradeFacts,
  versionFile,
} from './facts.ts'

export const installVersion: Step<'installVersion', UpgradeFacts> = {
  name: 'installVersion',
  plan: (context) => {
    const { binary, image, client } = askedOf(context)
    return [
      ...(hasNewNode(context)
        ? [`install ${binary?.path ?? image} beside the present version, and see that it runs there`]
        : []),
      ...(client === undefined
        ? []
        : ['install the new files of each execution client beside its present ones']),
    ]
  },
  apply: async (context) => {
    const images = await chooseImages(context, askedOf(context), context.peers)
    const image = hasNewNode(context) ? await installNode(context, images) : null
    const { clientPeers = [] } = fact(context, 'check')
    const hosts = [context.source, ...context.peers.filter(({ spec }) => clientPeers.includes(spec.name))]
    const clientIn = (host: Host) => {
      const client = clientOf(context, host)
      if (client === null) throw new Error('the check refuses a sequencer without a client')
      return client
    }
    return {
      image,
      images,
      ...(await installClients(context, hosts, clientIn, askedOf(context).client, images.client)),
    }
  },
  verify: (_context, measured) =>
    Promise.resolve(
      measured?.image === undefined
        ? notYet('evha did not see the end of the installation')
        : done({ ...measured, image: measured.image }),
    ),
}

async function installNode(
  context: UpgradeContext,
  { node }: ChosenImages,
): Promise<UpgradeFacts['installVersion']['image']> {
  const { binary, image = '' } = askedOf(context)
  const { source } = context
  await onEach(takersIn(context), (host) => runOk(context, host, forgetOld([versionFile(context, host)])))
  if (binary !== undefined) {
    const content = await readAskedBinary(context, binary)
    await onEach(takersIn(context), (host) => installBinary(context, host, content))
    return null
  }
  await updateLauncher(context, source)
  await runOk(context, source, makeMember(source.spec.binary))
  const installed = await installImage(context, source, image, node)
  refuseUnfit(context, source, installed, 'image')
  if (installed.isRunning && !context.dryRun)
    throw pointless(`${source.spec.name} runs the content of ${image} already`, again('another image'))
  return { pinned: installed.pinned, program: installed.program }
}
