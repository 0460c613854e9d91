import { installBase } from '../../../cluster/member/install-base.ts'
import { installContainer } from '../../../cluster/member/install-container.ts'
import { installClient } from '../../../evm/install/install.ts'
import type { Unit } from '../../../evnode/unit/unit.ts'
import { isContained } from '../../../host/container/contained.ts'
import { installBinary } from '../../../host/install-identity.ts'
import { onEach } from '../../../step-kit/run-command.ts'
import { fact } from '../../../step-kit/step.ts'
import type { MigrationContext } from '../facts.ts'

/** Gives each peer its directories, the node's binary or container, and an execution client if the chain needs one. */
export async function installPrograms(context: MigrationContext, unit: Unit): Promise<void> {
  const { source } = context
  await onEach(context.peers, async (peer) => {
    await installBase(context, peer)
    await (isContained(peer.spec, unit)
      ? installContainer(context, context.source, peer, unit)
      : installBinary(context, source, peer, fact(context, 'check').binarySha256))
    await installClient(context, source, peer, unit)
  })
}
