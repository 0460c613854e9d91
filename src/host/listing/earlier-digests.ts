import { type Command, changes, sh } from '../../base/command.ts'
import type { DigestCache } from './manifest.ts'

/**
 * Begins the marks of a run with those of the run before it, whose directory lies beside its own. Only digests of finished files
 * are kept, and only of this boot. A list uses one if the file still has its inode, size and time.
 */
export const keepEarlierDigests = ({ file }: Pick<DigestCache, 'file'>): Command =>
  changes(
    'keep the digests that an earlier run has noted, if there was one',
    sh('keep-earlier-digests.sh', { marks: file }),
  )
