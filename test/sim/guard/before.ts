import { guardFiles } from '../../../src/host/guard/member-guard.ts'
import { heightOf } from '../chain.ts'
import type { SimHost } from '../host.ts'
import type { RaftDir } from '../node.ts'
import { dropBlocksAbove, misfitFile, raftLogOn, storeOn } from '../node-disk.ts'
import { checkpointOn, forget, isNoted, isSingle, note } from './notes.ts'

/** The decisions of the guard's verb `before` (src/evnode/guard/guard-start.sh). */
export function before(host: SimHost): void {
  if (isSingle(host)) return
  const watch = host.systemd.service(guardFiles(host.spec).guard)
  if (watch !== null) host.systemd.stop(watch)
  note(host, 'filter')
  const hasRebooted = !isNoted(host, 'booted')
  const log = raftLogOn(host)
  if (log !== null && log.height > 0) {
    rollBackIfInDoubt(host, log, hasRebooted)
    const synced = checkpointOn(host)
    if (hasRebooted && synced > 0 && log.height > synced + 1) note(host, 'catch-up')
  }
  forget(host, 'led')
  note(host, 'booted')
}

function rollBackIfInDoubt(host: SimHost, log: RaftDir, hasRebooted: boolean): void {
  const height = heightOf(storeOn(host))
  const synced = checkpointOn(host)
  const mayHaveLost = hasRebooted && synced > 0
  const mayHaveExecuted = isNoted(host, 'led') && log.endsInBarrier
  if (!mayHaveExecuted && !(mayHaveLost && (height !== synced || log.height > synced + 1))) return
  const target = Math.min(height - 1, mayHaveLost ? synced : height)
  if (target <= 0 || (hasRebooted && target + 1 < log.first)) return
  dropBlocksAbove(host, target)
  const misfit = misfitFile(host.spec.home)
  if (Number(host.files.read(misfit)) >= target) host.files.remove(misfit)
  note(host, 'checkpoint', target)
  if (log.height - (log.endsInBarrier ? 0 : 1) > target) note(host, 'catch-up')
  host.sim.tell(`the guard of ${host.name} rolls back from block ${height} to ${target}`)
}
