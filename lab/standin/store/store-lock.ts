import { spawnSync } from 'node:child_process'
import { closeSync, openSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { NodeFailure } from '../failure.ts'

/** A held store. */
export interface StoreLock {
  /** Releases the store and removes its pid file. */
  release(): void
  /** Releases the store as a kill does: the pid file stays. */
  abandon(): void
}

/**
 * Takes the flock on a database directory, as the real database does. This process opens the directory, a child takes
 * the lock on the inherited descriptor, and this process holds it until it ends, even by SIGKILL. Throws NodeFailure.
 */
export function takeStoreLock(dir: string): StoreLock {
  const fd = openSync(dir, 'r')
  const taken = spawnSync('flock', ['-n', '3'], {
    stdio: ['ignore', 'ignore', 'ignore', fd],
    timeout: 10_000,
  })
  if (taken.status !== 0) {
    closeSync(fd)
    const why = taken.error === undefined ? 'resource temporarily unavailable' : taken.error.message
    throw new NodeFailure(
      `Cannot acquire directory lock on "${dir}".  Another process is using this Badger database. error: ${why}`,
    )
  }
  const pidFile = join(dir, 'LOCK')
  writeFileSync(pidFile, `${process.pid}\n`, { mode: 0o600 })
  return {
    release: () => {
      rmSync(pidFile, { force: true })
      closeSync(fd)
    },
    abandon: () => closeSync(fd),
  }
}
