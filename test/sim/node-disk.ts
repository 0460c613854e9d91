// A node's databases as files of a simulated host, for those who work on them while no node runs.
import { heightOf, type Store } from './chain.ts'
import type { SimHost } from './host.ts'
import type { RaftDir } from './node.ts'

const storeFiles = ({ spec }: SimHost) =>
  [`${spec.home}/data/testapp/000001.vlog`, `${spec.home}/data/executor/00001.mem`] as const

/** It exists while the application's state does not fit the store, and has the height above which that state is wrong. */
export const misfitFile = (home: string): string => `${home}/data/executor/misfit`

export function storeOn(host: SimHost): Store | null {
  const [, id = '0'] = (host.files.read(storeFiles(host)[0]) ?? '').split(' ')
  return host.sim.chain.store(Number(id))
}

export function storeUpTo(store: Store | null, height: number): Store | null {
  let at = store
  while (heightOf(at) > height) at = at?.below ?? null
  return at
}

export function dropBlocksAbove(host: SimHost, height: number): void {
  const id = storeUpTo(storeOn(host), height)?.id ?? 0
  for (const path of storeFiles(host))
    host.files.write(path, (host.files.read(path) ?? '').replace(/^store \d+/, `store ${id}`))
}

export const raftLogFile = ({ spec }: SimHost): string => `${spec.raftDir}/raft-log.db`

/** Null when it is missing or damaged. */
export function raftLogOn(host: SimHost): RaftDir | null {
  const text = host.files.read(raftLogFile(host))
  return text?.startsWith('{') === true ? (JSON.parse(text) as RaftDir) : null
}
