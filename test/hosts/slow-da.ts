// The slow DA of test hosts, from outside: how it gets there, and what a test sets and asks.

import { build } from 'esbuild'
import { exchange, type Open } from '../../src/evnode/rpc/exchange.ts'
import { noteMoment } from '../site/faults.ts'
import { runOnHost, type Site } from '../site/site.ts'
import { connectOn } from './connect.ts'
import type { Hosts } from './hosts.ts'
import type { Landed, Manner, Submission } from './slow-da-calls.ts'

/** The proxy takes DA's usual port, and DA moves here. */
export const portBehindProxy = 7981

/** One file, so that the host needs no compiler, and no `dist`, which another bench may be building anew. */
export async function slowDaProgram(daPort: number, ownPort: number): Promise<string> {
  const contents = `require('./slow-da-server.ts').slowDaServer(${daPort}).listen(${ownPort}, '0.0.0.0')`
  const { outputFiles } = await build({
    stdin: { contents, resolveDir: import.meta.dirname },
    bundle: true,
    platform: 'node',
    write: false,
  })
  return outputFiles[0]?.text ?? ''
}

export async function laySlowDa(site: Site, manner: Partial<Manner>): Promise<void> {
  await runOnHost(
    site,
    'da',
    `cat > /opt/evha/slow-da.cjs && systemd-run -q --unit=slow-da /opt/evha/node /opt/evha/slow-da.cjs &&
     curl -sf -m 10 --noproxy '*' --retry 30 --retry-delay 1 --retry-connrefused -d '${JSON.stringify(manner)}' 127.0.0.1:7980/slow/manner`,
    await slowDaProgram(portBehindProxy, 7980),
  )
}

export interface SlowDa {
  set(manner: Partial<Manner>): Promise<Manner>
  /** Submissions that it has taken, and DA has not. */
  inFlight(): Promise<Submission[]>
  landed(): Promise<Landed[]>
}

export function slowDaOf({ dir }: Pick<Hosts, 'dir'>): SlowDa {
  const da = slowDaAt(connectOn(dir, 'da', '127.0.0.1', 7980))
  let emptyFor = ''
  return {
    ...da,
    set: (manner) => {
      const wanted = manner.emptyFor?.join(' ') ?? emptyFor
      if (wanted !== emptyFor) noteMoment(dir, `empty accounts: ${wanted}`)
      emptyFor = wanted
      return da.set(manner)
    },
  }
}

export function slowDaAt(open: Open): SlowDa {
  async function ask<T>(what: string, body = {}): Promise<T> {
    const answer = await exchange(open, {
      method: 'POST',
      path: `/slow/${what}`,
      body: JSON.stringify(body),
      timeoutMs: 30_000,
    })
    if (answer.kind !== 'answer') throw new Error(`the slow DA does not tell ${what}: ${answer.kind}`)
    return JSON.parse(answer.body) as T
  }
  return {
    set: (manner) => ask('manner', manner),
    inFlight: () => ask('in-flight'),
    landed: () => ask('landed'),
  }
}

/** The blocks whose header came a second time before their data. A block without data on DA, such as an empty one, is not among them. */
export function twiceBeforeData(landed: readonly Pick<Landed, 'daHeight' | 'item' | 'heights'>[]): number[] {
  const copies = new Map<number, number>()
  const copiesAtData = new Map<number, number>()
  for (const { item, heights } of [...landed].sort((a, b) => a.daHeight - b.daHeight))
    for (const height of heights)
      if (item === 'header') copies.set(height, (copies.get(height) ?? 0) + 1)
      else if (!copiesAtData.has(height)) copiesAtData.set(height, copies.get(height) ?? 0)
  return [...copiesAtData].filter(([, count]) => count > 1).map(([height]) => height)
}
