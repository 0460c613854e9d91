import { reads, script } from '../../../base/command.ts'
import type { Range } from '../../../evnode/store/bolt.ts'
import { highestInRaftLog, raftLogName } from '../../../evnode/store/raft-heights.ts'
import { runOk } from '../run-command.ts'
import type { CommonContext, Host } from '../step.ts'

/** The most to read of a file at once, because only entries are needed, not blocks. */
const outputBytesMax = 4 * 1024 * 1024

/** Prints the size of a file, then each range of it as a line of base64; nothing for a missing file. */
const readRanges = (path: string, ranges: readonly Range[]) =>
  reads(
    'read the last entries of the Raft log',
    script(
      `file=$1
shift
[ -f "$file" ] || exit 0
stat -c %s "$file"
while [ $# -gt 0 ]; do
  tail -c "+$1" "$file" | head -c "$2" | base64 -w 0
  echo
  shift 2
done`,
      path,
      ...ranges.flatMap(({ at, length }) => [String(at + 1), String(length)]),
    ),
    { outputBytesMax },
  )

/** The highest block in the Raft log of a stopped node; null when none can be read. */
export async function highestInRaftLogOf(context: CommonContext, host: Host): Promise<number | null> {
  const path = `${host.spec.raftDir}/${raftLogName}`
  const asked = async (ranges: readonly Range[]) =>
    (await runOk(context, host, readRanges(path, ranges))).split('\n')
  const [size = ''] = await asked([])
  if (size === '') return null
  return highestInRaftLog(async (ranges) => {
    const [, ...lines] = await asked(ranges)
    return ranges.map((_, i) => Buffer.from(lines[i] ?? '', 'base64'))
  }, Number(size))
}
