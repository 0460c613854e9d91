import { randomBytes } from 'node:crypto'
import { linkSync, readdirSync, renameSync, rmSync, statSync } from 'node:fs'
import { userInfo } from 'node:os'
import { join } from 'node:path'
import { advice, thenTryAgain } from '../base/advice.ts'
import { syncDirectory } from '../base/atomic-write.ts'
import { EvhaError, usage } from '../base/errors.ts'
import { crashPoint } from './crash-point.ts'
import { type LockOwner, locked, readOwnerFile } from './lock-owner.ts'
import { inStateDirectory, makePrivateDirectory } from './private-directory.ts'
import { type Liveness, livenessOf, ownIdentity } from './process-identity.ts'
import { writeNewFile } from './write-file.ts'

export type { LockOwner }

export interface HeldLock {
  readonly owner: LockOwner
  readonly path: string
  /** The dead process whose lock was taken over, for the operator. */
  readonly takenOverFrom?: LockOwner
}

/** How often to try a contended lock; each failed try means that another process succeeded. */
const attemptsMax = 1000

/**
 * Takes the chain's lock in the state directory. The lock of a dead owner is taken over (`takenOverFrom`). EvhaError
 * 'locked' names the owner, its place, the time and the command to type.
 */
export function takeLock(
  stateDir: string,
  hold: { readonly chain: string; readonly run: string; readonly now?: () => number },
): HeldLock {
  const place = lockLocation(stateDir, hold.chain)
  const owner: LockOwner = {
    ...ownIdentity(),
    chain: hold.chain,
    run: hold.run,
    user: userName(),
    since: new Date((hold.now ?? Date.now)()).toISOString(),
    nonce: randomBytes(16).toString('hex'),
  }
  makePrivateDirectory(place.directory)
  const claim = join(place.directory, `${place.name}.new-${owner.nonce}`)
  inStateDirectory(() => writeNewFile(claim, `${JSON.stringify(owner)}\n`))
  try {
    crashPoint('lock.claimed')
    const takenOverFrom = contend(place, claim, owner)
    syncDirectory(place.directory)
    return { owner, path: place.path, ...(takenOverFrom === undefined ? {} : { takenOverFrom }) }
  } finally {
    rmSync(claim, { force: true })
    sweep(place)
  }
}

/** Releases the lock; does nothing when another hold has it by now. */
export function releaseLock(stateDir: string, held: { readonly owner: LockOwner }): void {
  const place = lockLocation(stateDir, held.owner.chain)
  if (readOwner(place)?.nonce !== held.owner.nonce) return
  rmSync(place.path, { force: true })
  syncDirectory(place.directory)
}

/** The holder of the chain, and whether its process still runs; undefined if absent. */
export function readLock(
  stateDir: string,
  chain: string,
): { readonly owner: LockOwner; readonly liveness: Liveness; readonly path: string } | undefined {
  const place = lockLocation(stateDir, chain)
  const owner = readOwner(place)
  return owner === undefined ? undefined : { owner, liveness: livenessOf(owner), path: place.path }
}

interface LockLocation {
  readonly directory: string
  /** CHAIN.lock */
  readonly name: string
  readonly path: string
}

function lockLocation(stateDir: string, chain: string): LockLocation {
  if (!/^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$/.test(chain)) {
    throw usage(`${JSON.stringify(chain)} cannot name a lock`, 'fix the chain id in the runbook')
  }
  const directory = join(stateDir, 'locks')
  const name = `${chain}.lock`
  return { directory, name, path: join(directory, name) }
}

/**
 * link(2) creates the lock file as a whole and for one contender only. rename(2) replaces it, and only the process with
 * the takeover file for the dead owner's nonce may do that. So a slow contender that still sees a dead owner cannot remove the
 * lock of a living one.
 */
function contend(place: LockLocation, claim: string, self: LockOwner): LockOwner | undefined {
  for (let attempt = 0; attempt < attemptsMax; attempt += 1) {
    if (linked(claim, place.path)) return undefined
    const owner = readOwner(place)
    if (owner === undefined) continue
    const liveness = livenessOf(owner, self)
    if (liveness !== 'dead') throw locked(owner, liveness, place.path)
    if (takeOver(place, claim, self, owner)) return owner
  }
  throw new EvhaError({
    kind: 'locked',
    message: `the lock ${place.path} keeps changing its holder`,
    changedAnything: 'no',
    retryable: true,
    hint: advice`find out what keeps starting evha for this chain, ${thenTryAgain}`,
  })
}

/**
 * Takeover files are numbered, with one series for each dead owner. When the owner of a takeover file dies, the next number replaces
 * it. No takeover file is removed while the dead owner's lock exists, so at most one living process can pass the last line
 * here.
 */
function takeOver(place: LockLocation, claim: string, self: LockOwner, dead: LockOwner): boolean {
  for (let number = 0; number < attemptsMax; number += 1) {
    const takeover = join(place.directory, `${place.name}.takeover-${dead.nonce}-${number}`)
    if (!linked(claim, takeover)) {
      const holder = readOwnerFile(takeover)
      if (holder !== undefined && livenessOf(holder, self) === 'dead') continue
      pauseMs(2)
      return false
    }
    const stillDead = readOwner(place)?.nonce === dead.nonce
    crashPoint('lock.guarded')
    if (stillDead) renameSync(claim, place.path)
    crashPoint('lock.replaced')
    removeTakeoverFiles(place, dead.nonce)
    return stillDead
  }
  return false
}

function removeTakeoverFiles(place: LockLocation, nonce: string): void {
  for (const name of readdirSync(place.directory)) {
    if (name.startsWith(`${place.name}.takeover-${nonce}-`))
      rmSync(join(place.directory, name), { force: true })
  }
}

/**
 * Removes the leftovers of processes that died on the way: claims older than an hour, which is far longer than any
 * contention, and takeover files of that age unless their lock still exists.
 */
function sweep(place: LockLocation): void {
  const current = readOwner(place)?.nonce
  for (const name of readdirSync(place.directory)) {
    if (!name.startsWith(`${place.name}.`)) continue
    const left = /^(?:new|takeover)-([0-9a-f]{32})(?:-\d+)?$/.exec(name.slice(place.name.length + 1))
    if (left === null || left[1] === current) continue
    const path = join(place.directory, name)
    const bornMs = statSync(path, { throwIfNoEntry: false })?.mtimeMs
    if (bornMs !== undefined && Date.now() - bornMs > 3_600_000) rmSync(path, { force: true })
  }
}

function linked(from: string, to: string): boolean {
  try {
    linkSync(from, to)
    return true
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return false
    throw error
  }
}

function readOwner(place: LockLocation): LockOwner | undefined {
  return readOwnerFile(place.path)
}

function userName(): string {
  try {
    return userInfo().username
  } catch {
    return String(process.getuid?.() ?? 'unknown')
  }
}

function pauseMs(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms)
}

/** True while a living process drives the run. */
export function isDriven(
  stateDir: string,
  { chain, run }: { readonly chain: string; readonly run: string },
): boolean {
  const lock = readLock(stateDir, chain)
  return lock !== undefined && lock.liveness !== 'dead' && lock.owner.run === run
}
