import type { LocatedProblem } from './problem.ts'

interface WrittenChain {
  readonly source?: unknown
  readonly newChain?: unknown
  readonly da?: { readonly address?: unknown } | null
}

/**
 * An existing chain has a `source`. A new one has `newChain`, and needs the settings that a source would provide. This
 * check uses the text as written, whatever other mistakes it has.
 */
export function sourceOrNewChain(runbook: unknown): LocatedProblem[] {
  if (typeof runbook !== 'object' || runbook === null || Array.isArray(runbook)) return []
  const { source, newChain, da } = runbook as WrittenChain
  if (newChain === undefined)
    return source === undefined
      ? [
          {
            path: ['source'],
            isMissing: true,
            message: 'source is missing',
            hint: 'write the name of the live single sequencer; for a chain that does not exist yet `evha init --new` writes a runbook',
          },
        ]
      : []
  const found: LocatedProblem[] = []
  if (source !== undefined)
    found.push({
      path: ['source'],
      message: 'source names a live sequencer, but newChain is for a chain without one',
      hint: 'take `source` out for a new chain, `newChain` for one that runs',
    })
  if (da?.address === undefined)
    found.push({
      path: ['newChain'],
      atKey: true,
      message: 'da.address is missing: without a DA node no block is made',
      hint: 'write address under `da`: http://HOST:PORT',
    })
  return found
}
