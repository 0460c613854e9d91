import { objectOr } from '../json.ts'
import { lastEntries, NotBolt } from './bolt.ts'
import { bytesOfField } from './msgpack.ts'

/** A log with only its members has a handful of entries. */
const entriesMax = 16
/** Enough for seven members with long names and addresses. */
const entryBytes = 4096

/**
 * The members in a new Raft log as `id@address`, sorted; empty when it names none yet, or is incomplete. The node logs
 * its bootstrap only at level info, but always writes this file.
 */
export async function membersInRaftLog(file: Buffer): Promise<readonly string[]> {
  if (file.length === 0) return []
  if (file[0] === '{'.charCodeAt(0)) return membersInText(file.toString('utf8'))
  const read = (ranges: readonly { readonly at: number; readonly length: number }[]) =>
    Promise.resolve(ranges.map(({ at, length }) => file.subarray(at, at + length)))
  try {
    const entries = await lastEntries(read, 'logs', { max: entriesMax, headBytes: entryBytes })
    return entries.map(membersIn).find((members) => members.length > 0) ?? []
  } catch (thrown) {
    if (thrown instanceof NotBolt || thrown instanceof RangeError) return []
    throw thrown
  }
}

/** The data of a membership change is a list of servers, each with its address and id. */
function membersIn(entry: Buffer): readonly string[] {
  const data = bytesOfField(entry, 'Data')
  const [head, ...servers] = data === null ? [] : data.toString('latin1').split('\xa7Address')
  if (head?.includes('\xa7Servers') !== true) return []
  return servers
    .map((server) => {
      const one = Buffer.from(`\xa7Address${server}`, 'latin1')
      return `${bytesOfField(one, 'ID')?.toString() ?? ''}@${bytesOfField(one, 'Address')?.toString() ?? ''}`
    })
    .sort()
}

/** The simulation writes one entry a line. */
function membersInText(text: string): readonly string[] {
  const voters =
    text
      .split('\n')
      .map(votersIn)
      .find((found) => found.length > 0) ?? []
  return voters.map(({ id, address }) => `${id}@${address}`).sort()
}

function votersIn(line: string): readonly { readonly id: string; readonly address: string }[] {
  const voters = objectOr(line)?.['voters']
  return Array.isArray(voters) ? voters : []
}

/** The members in the newest of these `meta.json` of snapshots, one a line, sorted; empty without a complete one. */
export function membersInSnapshots(text: string): readonly string[] {
  const all = text.split('\n').map((line) => {
    const meta = objectOr(line)
    const { Servers: servers } = (meta?.['Configuration'] ?? {}) as { Servers?: unknown }
    const members = Array.isArray(servers) ? servers.map((one) => memberOf(one?.ID, one?.Address)) : []
    return { index: Number(meta?.['Index']) || 0, members }
  })
  return all.toSorted((one, other) => other.index - one.index)[0]?.members.toSorted() ?? []
}

const memberOf = (...parts: unknown[]) =>
  parts.map((part) => (typeof part === 'string' ? part : '')).join('@')
