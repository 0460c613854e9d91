import { createReadStream } from 'node:fs'
import type { Readable } from 'node:stream'

/** Longer lines are cut; a node writes none of this length. */
const lineBytesMax = 64 * 1024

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
  for await (const chunk of source as AsyncIterable<Buffer>) {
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
