import { heightOf } from './chain.ts'
import { checkpointOn } from './guard/notes.ts'
import type { SimHost } from './host.ts'
import { dropBlocksAbove, misfitFile, raftLogFile, raftLogOn, storeOn } from './node-disk.ts'

/** A usual kernel writes a dirty page after this time. */
const writeBackMs = 30_000

/** The height that the kernel or the guard has put on the disk. */
function syncedOn(host: SimHost): number {
  let old = storeOn(host)
  while (old !== null && old.top.atMs > host.sim.timeline.now - writeBackMs) old = old.below
  return Math.min(heightOf(storeOn(host)), Math.max(heightOf(old), checkpointOn(host)))
}

/** A reboot in which a member keeps its Raft log, while store and application each lose a part of what was not synced. */
export function cutPower(host: SimHost): void {
  const { sim, files, spec } = host
  if (!host.up) return
  const [synced, height] = [syncedOn(host), heightOf(storeOn(host))]
  const log = raftLogOn(host)
  // A leader executes a block after its barriers, and before Raft has it.
  const isInBlock = sim.nodeOn(host)?.maySign === true && sim.random.chance(0.3)
  sim.reboot(host)
  const store = sim.random.between(synced, height)
  const application = isInBlock ? height + 1 : sim.random.pick([store, sim.random.between(synced, height)])
  dropBlocksAbove(host, store)
  if (isInBlock && log !== null)
    files.write(raftLogFile(host), JSON.stringify({ ...log, endsInBarrier: true }))
  // One committed block too many is executed again, with the same result.
  const fits = application === store || (application === store + 1 && !isInBlock)
  const misfit = misfitFile(spec.home)
  if (!fits) files.write(misfit, String(Math.min(store, application, Number(files.read(misfit) ?? store))))
  sim.tell(
    `${host.name} lost power at block ${height}: its store keeps ${store}, its application ${application}`,
  )
}
