import { remove } from '../../host/files/files.ts'
import { isUp, readUnit, reloadUnits } from '../../host/systemd/systemd.ts'
import { onEach, runOk, stuck } from '../../step-kit/run-command.ts'
import type { CommonContext, Host, StepContext } from '../../step-kit/step.ts'
import { endFullNode } from './commands.ts'
import { fullNodeOf, warmUpUnit, warmUpUnitPath } from './place.ts'

/** In the window, once the source is down: ends every full node and proves it gone before any member may start. */
export async function endFullNodes(context: StepContext): Promise<void> {
  await onEach(context.peers, (peer) => endOn(context, peer, 'kill'))
}

/** Before its store is replaced. */
export const stopFullNode = (context: CommonContext, peer: Host) => endOn(context, peer, 'stop')

/** Ends the full node of a peer and removes its unit and its home. The client keeps its blocks. */
export async function removeFullNode(context: CommonContext, peer: Host): Promise<void> {
  const { spec } = fullNodeOf(peer)
  await endOn(context, peer, 'stop')
  const gone = [warmUpUnitPath(peer.spec), spec.home, spec.paths.evha]
  await runOk(context, peer, remove('remove the full node, its unit and its home', gone))
  await runOk(context, peer, reloadUnits())
}

/** Ends the full node of a peer and proves it gone; without its permit it cannot start again. */
async function endOn(context: CommonContext, peer: Host, how: 'kill' | 'stop'): Promise<void> {
  const shown = readUnit(await runOk(context, peer, endFullNode(peer.spec, how)))
  if (context.dryRun) return
  if (isUp(shown) || shown.mainPid !== 0)
    throw stuck(
      `${peer.spec.name}: ${warmUpUnit(peer.spec)} does not stop, so no member is started beside it`,
    )
}
