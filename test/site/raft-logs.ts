// The members' Raft logs, read from their disks. A leader stores and publishes a block only after Raft has committed it, so these
// logs have every block that anybody has seen, also one that Raft's state machine refused.
import { closeSync, existsSync, openSync, readSync } from 'node:fs'
import { lastEntries, NotBolt } from '../../src/evnode/store/bolt.ts'
import { bytesOfField } from '../../src/evnode/store/msgpack.ts'
import { readVarint } from '../../src/evnode/wire.ts'
import { type Sources, until } from './site.ts'

export interface LoggedBlock {
  readonly height: number
  /** base64 */
  readonly hash: string
}

const entriesMax = 3_000

/** The last blocks in a member's log, the newest first; none on a host without a log. */
export function loggedBlocks(hosts: Sources, host: string): Promise<LoggedBlock[]> {
  const path = hosts.raftLogOf(host)
  return until(`the Raft log of ${host}`, async () => {
    if (!existsSync(path)) return []
    const file = openSync(path, 'r')
    const range = ({ at, length }: { at: number; length: number }) => {
      const bytes = Buffer.alloc(length)
      return bytes.subarray(0, readSync(file, bytes, 0, length, at))
    }
    try {
      const heads = await lastEntries(async (all) => all.map(range), 'logs', {
        max: entriesMax,
        headBytes: 160,
      })
      return heads.flatMap((head) => blockIn(bytesOfField(head, 'Data')))
    } catch (thrown) {
      // A running node has reused a page meanwhile.
      if (thrown instanceof NotBolt || thrown instanceof RangeError) return undefined
      throw thrown
    } finally {
      closeSync(file)
    }
  })
}

/** The height and up to two other numbers come first, then the hash as field 4. */
function blockIn(data: Buffer | null): LoggedBlock[] {
  if (data?.[0] !== 0x08) return []
  let at = 0
  while ([0x08, 0x10, 0x18].includes(data[at] ?? 0)) {
    at += 1
    while ((data[at++] ?? 0) >= 0x80);
  }
  if (data[at] !== 0x22) throw new Error('a block in a Raft log has no hash')
  const hash = data.subarray(at + 2, at + 2 + (data[at + 1] ?? 0)).toString('base64')
  return [{ height: Number(readVarint(data, 1)?.value), hash }]
}

/** The blocks that a majority of the logs have. */
export async function committedBlocks(hosts: Sources): Promise<LoggedBlock[]> {
  const logs = await Promise.all(hosts.names.map((host) => loggedBlocks(hosts, host)))
  const counts = new Map<string, { block: LoggedBlock; logs: number }>()
  for (const log of logs)
    for (const [key, block] of new Map(log.map((one) => [`${one.height} ${one.hash}`, one])))
      counts.set(key, { block, logs: (counts.get(key)?.logs ?? 0) + 1 })
  return [...counts.values()].filter((one) => one.logs > logs.length / 2).map(({ block }) => block)
}
