import { sizeInWords } from '../base/byte-words.ts'
import { highest, progressOf } from '../chain/da/progress.ts'
import { setStartHeight, startHeightFor } from '../chain/da/start-height.ts'
import { closeDirectCopy, withDirectCopy } from '../host/copy/direct-ways.ts'
import { snapshotPass } from '../host/copy/snapshot-pass.ts'
import { type CopyContext, passTimeoutMs } from '../host/copy/store-list.ts'
import { storeTree } from '../host/files/tree.ts'
import { dropSnapshot, snapshotTree } from '../host/listing/snapshot.ts'
import { serviceUser } from '../host/service-user.ts'
import { syncStore } from '../host/transfer/store.ts'
import { onEach, runOk, stuck } from '../step-kit/run-command.ts'
import { fact, type Host } from '../step-kit/step.ts'
import { probeMembers } from './members.ts'

// Copies the store of a running member from a snapshot. No member is stopped for it, so the quorum keeps all its members.

/** The second pass copies what was written during the first, and so on. */
const passesMax = 5
/** A node catches up by itself with what the chain writes in this time. */
const shortPassMs = 60_000

/** A member whose DA-included height is further behind the best one may never catch up. */
const includedBehindMax = 300

/** The member to copy from; a follower that keeps up with DA if there is one, because the leader has the most to do. */
export async function goodFollower(context: CopyContext, members: readonly Host[]): Promise<Host> {
  const [seen, progress] = await Promise.all([probeMembers(context, members), progressOf(context, members)])
  const includedOn = (host: Host) => progress.find((one) => one.host === host)?.included ?? 0
  const current = seen
    .filter(
      ({ host, height }) =>
        height !== null && includedOn(host) >= highest(progress, 'included') - includedBehindMax,
    )
    .toSorted((one, other) => includedOn(other.host) - includedOn(one.host))
  const good = current.find(({ isLeader }) => !isLeader) ?? current[0] ?? seen[0]
  if (good === undefined) throw stuck('no other node answers')
  return good.host
}

/** Copies the store of a running member to hosts whose nodes are stopped, in passes until one is short. Returns the bytes that were moved. */
export async function copyRunning(context: CopyContext, good: Host, to: readonly Host[]): Promise<number> {
  const copy = { ...context, from: good, to }
  const tree = {
    // A dry run takes no snapshot, so the store stands for it.
    on: (host: Host) => (host === good && !context.dryRun ? snapshotTree(host.spec) : storeTree(host.spec)),
    owner: (host: Host) => serviceUser(context, host.spec),
    bytes: fact(context, 'check').dataBytes,
  }
  const timeoutMs = passTimeoutMs(copy, { source: 'resting', tree })
  const names = to.map(({ spec }) => spec.name).join(', ')
  // Read before the copy, so that it is not ahead of the copied store.
  const start = await startHeightFor(context, good)
  await onEach(to, (host) => runOk(context, host, setStartHeight(host.spec, start)))
  let bytes = 0
  try {
    await withDirectCopy(copy, timeoutMs * passesMax, async (ways) => {
      for (let pass = 1; pass <= passesMax; pass++) {
        const moved = await snapshotPass(copy, { tree, ways })
        context.tell(
          `pass ${pass}: ${moved.files} files, ${sizeInWords(moved.bytes)} from ${good.spec.name} to ${names} in ${(moved.ms / 1_000).toFixed(1)} s`,
          'detail',
        )
        bytes += moved.bytes
        if (moved.ms <= shortPassMs) break
      }
      await onEach(to, (host) => runOk(context, host, syncStore(storeTree(host.spec), timeoutMs)))
    })
  } finally {
    await runOk(context, good, dropSnapshot(good.spec))
  }
  return bytes
}

/** Removes what a copy leaves on all hosts. Safe to repeat, also if there was no copy. */
export async function endCopies(
  context: CopyContext,
  good: readonly Host[],
  to: readonly Host[],
): Promise<void> {
  await onEach(good, async (host) => {
    await runOk(context, host, dropSnapshot(host.spec))
    await closeDirectCopy({ ...context, from: host, to })
  })
}
