import { once } from 'node:events'

/**
 * A reader that closes its end (`evha migrate | head`, a closed terminal) must not end a run in its window, so output
 * without a reader is dropped.
 */
export function outliveReaders(): void {
  process.stdout.on('error', () => undefined)
  process.stderr.on('error', () => undefined)
}

/** Data, on stdout. */
export function writeData(text: string): void {
  process.stdout.write(text)
}

/** Messages, on stderr. */
export function talk(lines: readonly string[]): void {
  if (lines.length > 0) process.stderr.write(`${lines.join('\n')}\n`)
}

/** Resolves when stdout has accepted everything, because an earlier exit would cut the JSON off in a pipe. */
export async function written(): Promise<void> {
  if (process.stdout.writableLength === 0 || process.stdout.destroyed) return
  await once(process.stdout, 'drain').catch(() => undefined)
}

/** A terminal gets one screen, and a file or `-v` gets everything. */
export const isBrief = ({ verbose }: { readonly verbose: boolean }): boolean =>
  process.stdout.isTTY === true && !verbose
