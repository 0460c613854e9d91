import { type Command, changes, reads, script, sh } from '../../base/command.ts'
import { evhaRelease } from '../../base/release.ts'
import type { HeldLease } from '../../remote/under-lease.ts'

/** The host's files about the lease: the `holder`, its last sign of life (`alive`), and the lease check's `lock`. */
export const leaseDir = (paths: { readonly evha: string }) => `${paths.evha}/lease`

/** The holder of a run, as the hosts have it. */
export interface Holder extends HeldLease {
  readonly run: string
  /** `user@workstation`. */
  readonly by: string
  /** ISO time by the holder's workstation. */
  readonly since: string
}

/** One host's answer about the lease. */
export interface LeaseSeen {
  readonly holder: Holder | null
  /**
   * Seconds since the holder's last sign of life; null when it has released the lease, or the host has rebooted since.
   */
  readonly silentSeconds: number | null
  /** The host's uptime at that moment, in seconds; null whenever `silentSeconds` is. */
  readonly heardSeconds: number | null
  readonly released: boolean
  /** The run that has claimed the source; null when there is no claim. */
  readonly claim: string | null
  /** The run that has taken the chain to a cluster, by the decision on the source; null if absent. */
  readonly committed: string | null
  /** The newest evha that has changed the host; absent if only releases before 0.7.0 have. */
  readonly release?: string
}

/** Exit codes of `takeLease`: another process was faster, or the holder is alive. */
export const leaseRefused = { newer: 3, alive: 4 } as const

/** The line in the `holder` file. */
const lineOf = ({ epoch, holder, run, by, since }: Holder) => `${epoch} ${holder} ${run} ${by} ${since}`

export const readLease = (dir: string): Command =>
  reads('read who holds the run', sh('read-lease.sh', { lease: dir, evha: dir.replace(/\/[^/]*$/, '') }))

export function parseLease(text: string): LeaseSeen {
  const [line = 'none', alive = '-', claim = '', decided = ''] = text.split('\n')
  const [epoch = '', holder = '', run = '', by = '', since = ''] = line.split(' ')
  const [silent = '-', heard = '-'] = alive.split(' ')
  const [claimedBy = ''] = claim.split(' ')
  const [decision = '', decidedBy = ''] = decided.split(' ')
  const [, release] = /^release (.*)/m.exec(text) ?? []
  const seconds = Number(silent)
  const isHeard = Number.isInteger(seconds)
  return {
    holder: line === 'none' ? null : { epoch: Number(epoch), holder, run, by, since },
    silentSeconds: isHeard ? seconds : null,
    heardSeconds: isHeard ? Number(heard) : null,
    released: silent === 'released',
    claim: claimedBy === '-' ? null : claimedBy || null,
    committed: decision === 'committed' ? decidedBy : null,
    ...(release === undefined ? {} : { release }),
  }
}

/**
 * Takes the lease on one host. Exit 3 when the host has an equal or a newer epoch, 4 when its holder is alive and is
 * not `from`. After the new epoch is written, every older command is refused. Older commands that still run get some
 * time, then they are ended, and the lease check's own lock proves them gone.
 */
export function takeLease(
  dir: string,
  holder: Holder,
  from: string | null,
  ttlSeconds: number,
  release = evhaRelease,
): Command {
  return changes(
    `take the lease, epoch ${holder.epoch}`,
    sh('take-lease.sh', {
      lease: dir,
      epoch: holder.epoch,
      holder: holder.holder,
      line: lineOf(holder),
      from: from ?? '-',
      ttlSeconds,
      release,
    }),
    { timeoutMs: 30_000 },
  )
}

/** The answers of `renewLease`. */
export const renewAnswers = { heard: 'heard', released: 'released' } as const

/**
 * Records the holder's sign of life on this host; sent through the lease check. It does nothing after a release by hand, or
 * during one, because it could undo the release. It does not wait for a lock, because the next one follows soon.
 */
export const renewLease = (dir: string): Command =>
  changes(
    'renew the lease',
    script(
      `lease=$1
. lease-alive.sh
exec 9>"$lease/take"
flock -n 9 || { echo ${renewAnswers.heard}; exit 0; }
read_alive
if [ "$silent" = released ]; then echo ${renewAnswers.released}; exit 0; fi
write_alive
echo ${renewAnswers.heard}`,
      dir,
    ),
    { timeoutMs: 4_000, often: true },
  )

/** Gives the lease back if this holder has it; does nothing otherwise. */
export const releaseLease = (dir: string, { epoch, holder }: HeldLease): Command =>
  changes(
    'give the lease back',
    script(
      `[ -e "$1/holder" ] || exit 0
exec 9>"$1/take"
flock -w 5 9
read -r stands <"$1/holder"
case $stands in "$2 "*)
  printf 'released -\\n' >"$1/alive.new"
  mv -f "$1/alive.new" "$1/alive"
  sync "$1" ;;
esac`,
      dir,
      `${epoch} ${holder}`,
    ),
    { timeoutMs: 5_000 },
  )
