import { type Command, changes, reads, script, sh } from '../../base/command.ts'
import { ownOfClient } from '../../evnode/execution-data.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { warmUpUnit } from '../warm-up/place.ts'
import { type CopiedClient, failedPath, holdPath, workIn } from './place.ts'

/** The progress of one peer's copy, by the files on its host. */
export type CopyState =
  /** No copy, or an incomplete one. */
  | 'none'
  /** The copy is complete, and its files are being put in place. */
  | 'swapping'
  /** The copy is in place. */
  | 'swapped'
  /** The client has worked on the copy in this run. */
  | 'made'
  /** The client crashes on the copy, which may be of an earlier run. */
  | 'failed'

/** Prints the state. */
export const readCopyState = (client: CopiedClient, made: string) => {
  const work = workIn(client)
  return reads(
    "see how far the copy of the execution client's data has come",
    script(
      `if [ -e "$2" ]; then echo swapping
elif [ -e "$4" ]; then echo failed
elif [ -e "$1" ]; then echo made
elif [ -e "$3" ]; then echo swapped
else echo none; fi`,
      made,
      work.swapping,
      work.swapped,
      failedPath(client),
    ),
  )
}

/** The mark is a directory, because `mkdir` writes through no link of the client's user. */
export const markFailed = (client: CopiedClient, made: string): Command =>
  changes(
    'note that the execution client crashes on its copy',
    script(
      'if [ -d "${1%/*}" ]; then mkdir -p -- "$1"; fi\nrm -f -- "$2" "$3"',
      failedPath(client),
      made,
      workIn(client).swapped,
    ),
  )

/** Prints the user id that owns a client's directory. */
export const readOwner = (dataDir: string): Command =>
  reads("see who owns the execution client's data", ['stat', '-L', '-c', '%u', '--', dataDir])

/** Makes the directory for the copy; prints the user id that owns the client's directory. */
export const makeRoom = (client: CopiedClient): Command =>
  changes(
    "make a directory for the copy of the execution client's data",
    script(`mkdir -p "$2"\nstat -L -c '%u' "$1"`, client.dataDir, workIn(client).tree),
  )

/** Exit code of a swap that changed nothing: the client does not stop, or another process has its files open. */
export const clientIsUp = 67

const swap = (task: 'install' | 'end', spec: NodeSpec, client: CopiedClient) =>
  sh('swap-client-data.sh', {
    task,
    dir: client.dataDir,
    unit: client.unit,
    work: workIn(client).dir,
    swapping: workIn(client).swapping,
    hold: holdPath(spec, client),
    own: ownOfClient.join(' '),
    node: spec.unit,
    follower: warmUpUnit(spec),
  })

/** Unless a node drives the client: stops it, puts the copy in place and starts it. Safe to repeat. */
export const putInPlace = (spec: NodeSpec, client: CopiedClient): Command =>
  changes(
    `stop ${client.unit}, put the copy in place with the client's own identity kept, start it`,
    swap('install', spec, client),
    { timeoutMs: 600_000 },
  )

/** Notes that the client works on its copy, and removes its old data. */
export const settle = (client: CopiedClient, made: string): Command =>
  changes(
    'note that the execution client stands on its copy, take away what it had before',
    script(`mkdir -p "\${2%/*}"\n: > "$2"\nsync "$2" "\${2%/*}"\nrm -rf -- "$1"`, workIn(client).dir, made),
    { timeoutMs: 600_000 },
  )

/**
 * Removes a copy that is not in place. An interrupted swap is finished first, because a client with halves of two
 * databases is worse off than with either. Prints `before DIR` when the client's old data is kept, because nobody saw
 * the client work on the copy.
 */
export const endCopy = (spec: NodeSpec, client: CopiedClient): Command =>
  changes("take away what is left of the copy of the execution client's data", swap('end', spec, client), {
    timeoutMs: 600_000,
  })
