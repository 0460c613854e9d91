import { pointless } from '../../cluster/found.ts'
import {
  again,
  installBinary,
  readAskedBinary,
  refuseUnfit,
} from '../../cluster/member/version/install-binary.ts'
import { installImage } from '../../cluster/member/version/install-image.ts'
import { forgetOld } from '../../cluster/member/version/swap.ts'
import { updateLauncher } from '../../cluster/single/container.ts'
import { makeMember } from '../../host/container/hold.ts'
import { onEach, runOk } from '../../step/run-command.ts'
import { done, notYet, type Step } from '../../step/step.ts'
import { askedOf, takersIn, type UpgradeFacts, versionFile } from './facts.ts'

export const installVersion: Step<'installVersion', UpgradeFacts> = {
  name: 'installVersion',
  plan: (context) => {
    const { binary, image } = askedOf(context)
    return [`install ${binary?.path ?? image} beside the present version, and see that it runs there`]
  },
  apply: async (context) => {
    const { binary, image = '' } = askedOf(context)
    const { source } = context
    await onEach(takersIn(context), (host) => runOk(context, host, forgetOld([versionFile(context, host)])))
    if (binary !== undefined) {
      const content = await readAskedBinary(context, binary)
      await onEach(takersIn(context), (host) => installBinary(context, host, content))
      return { image: null }
    }
    await updateLauncher(context, source)
    await runOk(context, source, makeMember(source.spec.binary))
    const installed = await installImage(context, source, image)
    refuseUnfit(context, source, installed, 'image')
    if (installed.isRunning && !context.dryRun)
      throw pointless(`${source.spec.name} runs the content of ${image} already`, again('another image'))
    return { image: { pinned: installed.pinned, program: installed.program } }
  },
  verify: (_context, measured) =>
    Promise.resolve(
      measured?.image === undefined
        ? notYet('evha did not see the end of the installation')
        : done({ image: measured.image }),
    ),
}
