// The directories that a member writes to, each tried with files that leave nothing behind.
import { type Command, reads, sh } from '../../base/command.ts'
import { homeFiles } from '../../evnode/home.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { guardFiles } from '../guard/member-guard.ts'
import { everyLabelled } from '../labelled-lines.ts'

export interface Place {
  /** Only `node` is tried with the rights of the node's unit. `data` holds its stores, and may be root's. */
  readonly writer: 'node' | 'data' | 'guard' | 'client'
  readonly dir: string
}

export const writeErrors = {
  ENOSPC: 'No space left on device',
  EDQUOT: 'Disk quota exceeded',
  EROFS: 'Read-only file system',
  EACCES: 'Permission denied',
  EPERM: 'Operation not permitted',
  EIO: 'Input/output error',
} as const

export type WriteError = keyof typeof writeErrors

export interface TriedPlace extends Place {
  /** `untried`: the host lacks perl, or the file system has no files without a name. */
  readonly result: 'ok' | 'untried' | WriteError
  /** null when the host does not report it. */
  readonly disk: Disk | null
}

export interface Disk {
  /** Tells the disks of one host apart. */
  readonly device: string
  readonly usedBytes: number
  readonly freeBytes: number
  /** null on a file system without a limit. */
  readonly freeInodes: number | null
}

/** `clientDir` is '' for a member without an execution client. */
export function placesOf(spec: NodeSpec, clientDir = ''): Place[] {
  const { data } = homeFiles(spec.home)
  const { kept, volatile } = guardFiles(spec)
  const all: Place[] = [
    { writer: 'node', dir: `${data}/${spec.db}` },
    { writer: 'node', dir: spec.raftDir },
    { writer: 'data', dir: data },
    { writer: 'client', dir: clientDir },
    { writer: 'guard', dir: kept },
    { writer: 'guard', dir: volatile },
  ]
  return all.filter(({ dir }) => dir !== '')
}

export const tryPlaces = (unit: string, places: readonly Place[]): Command =>
  reads(
    'try to write where the member writes, with files that have no name',
    sh('try-places.sh', { unit }, ...places.flatMap(({ writer, dir }) => [writer, dir])),
  )

const isResult = (word: string): word is TriedPlace['result'] =>
  word === 'ok' || Object.hasOwn(writeErrors, word)

/** A directory that does not exist is left out. */
export function readPlaces(places: readonly Place[], printed: string): TriedPlace[] {
  return everyLabelled(printed)('place').flatMap((line) => {
    const [number, result = '', device = '', ...counts] = line.trim().split(' ')
    const place = places[Number(number)]
    if (place === undefined) return []
    return [{ ...place, result: isResult(result) ? result : 'untried', disk: diskOf(device, counts) }]
  })
}

function diskOf(device: string, counts: readonly string[]): Disk | null {
  const [blockBytes = 0, blocks = 0, free = 0, available = 0, inodes = 0, freeInodes = 0] = counts.map(Number)
  if (counts.length < 6 || !(blockBytes * blocks > 0)) return null
  return {
    device,
    usedBytes: blockBytes * (blocks - free),
    freeBytes: blockBytes * available,
    freeInodes: inodes > 0 && freeInodes >= 0 ? freeInodes : null,
  }
}
