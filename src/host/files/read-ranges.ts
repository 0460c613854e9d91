import { reads, sh } from '../../base/command.ts'
import type { FileRange, Piece } from '../../evnode/store/reading.ts'
import { runOk } from '../../step-kit/run-command.ts'
import type { CommonContext, Host } from '../../step-kit/step.ts'

export interface RangesOf {
  readonly says: string
  readonly dir: string
  readonly outputBytesMax: number
}

/** Reads ranges of the files in a directory with one command. */
export async function readRanges(
  context: CommonContext,
  host: Host,
  { says, dir, outputBytesMax }: RangesOf,
  ranges: readonly FileRange[],
): Promise<Piece[]> {
  const words = ranges.flatMap(({ file, at, length }) => [
    file,
    at < 0 ? `${-at}` : `+${at + 1}`,
    `${length}`,
  ])
  const command = reads(says, sh('read-ranges.sh', { dir }, ...words), { outputBytesMax })
  const lines = (await runOk(context, host, command)).split('\n')
  return ranges.map((_, k) => {
    const [size = '', bytes = ''] = (lines[k] ?? '').split(' ')
    return /^\d+$/.test(size) ? { size: Number(size), bytes: Buffer.from(bytes, 'base64') } : null
  })
}
