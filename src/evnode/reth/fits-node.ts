// Which node an ev-reth needs (node.md: ev-reth).
import { type Build, isAtLeast } from '../version.ts'

/** From this release on a node goes on when its client refuses a finalized block. */
export const survivesRefusalSince = 'v1.3.0'

/**
 * Whether the client refuses a finalized block above the head that its node names: from reth 2.7 on, which ev-reth 0.7.0
 * took up. `said` is its answer to `web3_clientVersion` or to `--version`; both name only reth.
 */
export function refusesEarlyFinality(said: string): boolean {
  const [, major, minor] = /reth(?:\/v| Version: )(\d+)\.(\d+)\./i.exec(said) ?? []
  return Number(major) > 2 || (Number(major) === 2 && Number(minor) >= 7)
}

/** False where the host has no node that evha can ask. */
export const endsOnRefusal = (node: Build): boolean =>
  node.knownFlags !== null && !isAtLeast(node, survivesRefusalSince)

export const whyNodeEnds = `ev-reth 0.7.0 and later refuse what a node before ${survivesRefusalSince} sends them after its start; that node exits unless it executes a block within seconds`
