import { createReadStream } from 'node:fs'
import type { Readable } from 'node:stream'
import { usage } from '../../../base/errors.ts'
import { quote } from '../../../base/quote.ts'

/** Longer lines are cut; a node writes none of this length. */
const lineBytesMax = 64 * 1024

/** The forms in which hosts keep logs: the first bytes in hex, the name, and the command that prints the text. */
const packed = [
  ['1f8b08', 'compressed with gzip', 'zcat'],
  ['fd377a585a', 'compressed with xz', 'xzcat'],
  ['28b52ffd', 'compressed with zstd', 'zstdcat'],
  ['425a68', 'compressed with bzip2', 'bzcat'],
  ['4c504b5348485248', "a file of systemd's journal", 'journalctl --file'],
] as const

function refusePacked(path: string, start: Buffer): void {
  const [, form, prints] = packed.find(([magic]) => start.toString('hex', 0, 8).startsWith(magic)) ?? []
  if (form === undefined) return
  const [name, file] = path === '-' ? ['the input', 'FILE'] : [path, quote(path)]
  throw usage(`${name} is ${form}`, `${prints} ${file} | evha explain-log -`)
}

/** Passes a file, or stdin for `-`, to `onLine` line by line, with only one line in memory. */
export async function eachLine(path: string, onLine: (line: string) => void): Promise<void> {
  const source: Readable = path === '-' ? process.stdin : createReadStream(path)
  let parts: Buffer[] = []
  let bytes = 0
  const take = (piece: Buffer) => {
    const room = lineBytesMax - bytes
    // Copied, because a slice would keep its whole chunk in memory.
    if (room > 0) parts.push(Buffer.from(piece.subarray(0, room)))
    bytes += piece.length
  }
  const end = () => {
    if (bytes > 0) onLine(Buffer.concat(parts).toString('utf8'))
    parts = []
    bytes = 0
  }
  let isFirst = true
  for await (const chunk of source as AsyncIterable<Buffer>) {
    if (isFirst) refusePacked(path, chunk)
    isFirst = false
    // A line may end in CR too. The empty line within CR LF is dropped.
    for (let at = chunk.indexOf(13); at !== -1; at = chunk.indexOf(13, at)) chunk[at] = 10
    let from = 0
    for (let at = chunk.indexOf(10); at !== -1; at = chunk.indexOf(10, from)) {
      take(chunk.subarray(from, at))
      end()
      from = at + 1
    }
    take(chunk.subarray(from))
  }
  end()
}
