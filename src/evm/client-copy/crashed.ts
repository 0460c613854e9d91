// A client that does not work on its copy. The next attempt makes a new one.

import { advice, cited, onHost } from '../../base/advice.ts'
import { lastClientError } from '../../evnode/client-rules.ts'
import { lastLogOf, readEnds } from '../../host/systemd/systemd.ts'
import { runOk, stuck } from '../../step-kit/run-command.ts'
import type { ClientContext, Host } from '../../step-kit/step.ts'
import { chosenPeers } from './choose.ts'
import { markFailed, readCopyState } from './commands.ts'
import { snapshotCure } from './pause-limit.ts'
import { type CopyPeer, madePath } from './place.ts'

/** Throws when the client's unit has failed, or has ended this often since evha started it on the copy. */
export async function refuseCrashed(context: ClientContext, one: CopyPeer, endsMin: number): Promise<void> {
  const { peer, client } = one
  const { name } = peer.spec
  const shown = await runOk(context, peer, readEnds(client.unit))
  const ends = Number(/^NRestarts=(\d+)$/m.exec(shown)?.[1] ?? 0)
  if (ends < endsMin && !/^ActiveState=failed$/m.test(shown)) return
  const error = lastClientError(await runOk(context, peer, lastLogOf(client.unit, 200)))
  await runOk(context, peer, markFailed(client, madePath(context, peer.spec, client)))
  throw stuck(
    `${name}: its execution client crashes on the copied data: ${error ?? 'its journal does not say why'}`,
    advice`read its log ${onHost(name, `journalctl -u ${client.unit}`)}; ${cited('resume')} makes a new copy. If that crashes too: ${cited('abort')}, and ${snapshotCure}`,
  )
}

/** For a full node that does not get on: throws when the cause is a client that has crashed on this run's copy. */
export async function blameCopy(context: ClientContext, host: Host): Promise<void> {
  const one = (await chosenPeers(context)).find(({ peer }) => peer === host)
  if (one === undefined) return
  const state = await runOk(
    context,
    host,
    readCopyState(one.client, madePath(context, host.spec, one.client)),
  )
  if (state === 'made') await refuseCrashed(context, one, 1)
}
