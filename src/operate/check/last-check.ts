import { mkdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import * as z from 'zod'
import type { LastCheck } from '../../check/snapshot.ts'
import { requestBytesMax } from '../../evnode/da.ts'
import { objectOr } from '../../evnode/json.ts'
import { replaceFile } from '../../journal/write-file.ts'

const height = z.int().min(0)
const limit = z.object({
  bytes: z.int().min(0).max(requestBytesMax),
  says: z.string(),
  webSocket: z.boolean().nullable(),
})
const schema = z.object({
  height,
  differences: z.array(height).max(256),
  daHeight: height,
  contradicted: z.array(height).max(256),
  limits: z.record(z.string(), z.literal('none').or(limit)).optional(),
  spending: z
    .object({
      atMs: z.number(),
      balances: z.record(z.string(), z.number()),
      spent: z.number(),
      overMs: z.number(),
    })
    .optional(),
  diskUse: z.record(z.string(), z.array(z.object({ atMs: z.number(), bytes: z.number() }))).optional(),
})

const pathOf = (stateDir: string, chain: string) =>
  join(stateDir, 'checked', `${encodeURIComponent(chain)}.json`)

/** Without a readable record the next check is a first one, which compares more. */
export function readLastCheck(stateDir: string, chain: string): LastCheck | undefined {
  try {
    return schema.safeParse(objectOr(readFileSync(pathOf(stateDir, chain), 'utf8'))).data
  } catch {
    return undefined
  }
}

/** A state directory that cannot be written only makes the next check compare more. */
export function keepLastCheck(stateDir: string, chain: string, last: LastCheck): void {
  const path = pathOf(stateDir, chain)
  try {
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 })
    replaceFile(path, `${JSON.stringify(last)}\n`)
  } catch (thrown) {
    if (!(thrown instanceof Error && 'code' in thrown)) throw thrown
  }
}
