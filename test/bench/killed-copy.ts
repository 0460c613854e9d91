// Kills evha in the middle of the copy of one large file. The hosts' own counters say what is sent after that.

import { existsSync, readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import type { Hosts } from '../hosts/hosts.ts'
import { runOnHost, until } from '../site/site.ts'
import { ballastDir, killedFileBytes } from './store-sizes.ts'

const killedAt = 0.6
const copyMaxMs = 900_000

function copiedBytes(hosts: Hosts, host: string): number {
  const dir = join(hosts.dir, 'm', host, 'root', ballastDir)
  const [part] = existsSync(dir) ? readdirSync(dir) : []
  return part === undefined ? 0 : statSync(join(dir, part)).size
}

/** All that has come over the host's cable. */
async function receivedBytes(hosts: Hosts, host: string): Promise<number> {
  const { stdout } = await runOnHost(hosts, host, 'cat /proc/net/dev')
  const cables = [...stdout.matchAll(/^ *(\w+): *(\d+)/gm)].filter(([, name]) => name !== 'lo')
  return cables.reduce((sum, [, , bytes]) => sum + Number(bytes), 0)
}

/** Starts a migration and kills it. The returned function gives the most that a peer got beyond that point, as a part of the file. */
export async function killDuringCopy(hosts: Hosts): Promise<() => Promise<number>> {
  const peers = hosts.names.slice(1)
  const received = () => Promise.all(peers.map((peer) => receivedBytes(hosts, peer)))
  const before = await received()
  const migration = hosts.start('migrate', hosts.runbook)
  await until(
    'most of the copy',
    async () =>
      peers.every((peer) => copiedBytes(hosts, peer) >= killedAt * killedFileBytes) ? true : undefined,
    copyMaxMs,
  )
  migration.kill('SIGKILL')
  await migration.ended
  return async () => {
    const got = (await received()).map((bytes, k) => bytes - (before[k] ?? 0))
    return Math.max(...got) / killedFileBytes - killedAt
  }
}
