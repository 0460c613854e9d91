import { dataDirName } from '../../evnode/home.ts'
import { lockDirOf, neverCopied } from '../../evnode/store/store.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'

/** A directory of a host that is copied to others, and the lock that protects it. */
export interface Tree {
  /** In words: `the store`. */
  readonly what: string
  /** Absolute; the paths of a manifest are below it. */
  readonly root: string
  /** Where its files lie below the root: a name, or `.` for the whole root. */
  readonly dir: string
  /** Names of files and directories that are neither listed nor copied, as `find -name` takes them, without spaces. */
  readonly leftOut: readonly string[]
  /** Absolute; a process that writes into the tree holds the flock of this directory. */
  readonly lock: string
  /** Name of the file for this tree's digests, among the run's files on the host. */
  readonly marks: string
}

/** The directory whose flock is the store's lock; `check` has made sure that the databases lie in `data`. */
export const lockDir = (spec: NodeSpec) => lockDirOf({ home: spec.home, dbPath: dataDirName, db: spec.db })

/** A node's store. */
export const storeTree = (spec: NodeSpec): Tree => ({
  what: 'the store',
  root: spec.home,
  dir: dataDirName,
  leftOut: neverCopied,
  lock: lockDir(spec),
  marks: 'marks',
})
