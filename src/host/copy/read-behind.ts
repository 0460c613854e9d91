import { onEach, runOk } from '../../step-kit/run-command.ts'
import type { Host } from '../../step-kit/step.ts'
import { syncStore } from '../transfer/store.ts'
import { type Copy, timeoutFor, treeOn } from './store-list.ts'
import type { CopyOptions, Stream } from './store-stream.ts'

/**
 * Has source and peers read what was just copied, and brings it to the disks of the peers. The caller copies on meanwhile, and
 * awaits this later.
 */
export function readBehind(
  context: Copy,
  options: CopyOptions,
  { to, bytes }: Pick<Stream, 'to' | 'bytes'>,
  read: (host: Host) => Promise<unknown>,
): Promise<void> {
  const ended = options.onReading?.()
  const peers = to.map(({ peer }) => peer)
  const reading = Promise.all([
    read(context.from),
    onEach(peers, async (peer) => {
      await read(peer)
      await runOk(context, peer, syncStore(treeOn(options, peer), timeoutFor(context, bytes, options.source)))
    }),
  ]).then(() => ended?.())
  // A failure before that await must not end the process.
  reading.catch(() => undefined)
  return reading
}
