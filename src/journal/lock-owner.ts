import { readFileSync } from 'node:fs'
import * as z from 'zod'
import { advice, cited } from '../base/advice.ts'
import { EvhaError } from '../base/errors.ts'
import type { Liveness } from './process-identity.ts'

const ownerSchema = z.object({
  pid: z.int().min(1),
  startTime: z.string(),
  host: z.string(),
  bootId: z.string().exactOptional(),
  pidNamespace: z.string().exactOptional(),
  chain: z.string(),
  run: z.string(),
  user: z.string(),
  /** ISO time. */
  since: z.string(),
  /** Distinguishes two holds of one process. */
  nonce: z.string(),
})

/** Who holds a chain on this workstation. */
export type LockOwner = Readonly<z.infer<typeof ownerSchema>>

/** The owner in a lock or takeover file; undefined when the file does not exist. */
export function readOwnerFile(path: string): LockOwner | undefined {
  let text: string
  try {
    text = readFileSync(path, 'utf8')
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw error
  }
  const read = ownerSchema.safeParse(parsed(text))
  if (read.success) return read.data
  throw new EvhaError({
    kind: 'locked',
    message: `the lock file ${path} cannot be read, so its holder is unknown`,
    changedAnything: 'no',
    retryable: false,
    hint: 'make sure that no evha runs for this chain, then remove that file',
  })
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}

/** The error that names a living owner and the command to type. */
export function locked(owner: LockOwner, liveness: Liveness, path: string): EvhaError {
  const where = `process ${owner.pid} on ${owner.host}`
  const message = `${owner.user} holds the chain ${owner.chain}: ${where}, run ${owner.run}, since ${owner.since}`
  const hint =
    liveness === 'alive'
      ? advice`wait for it, watch it with ${cited('status', { run: owner.run })}, or stop it with ${cited('pause', { run: owner.run })}`
      : `evha cannot see that process from here; once you are sure that it is gone, remove ${path}`
  return new EvhaError({ kind: 'locked', message, changedAnything: 'no', retryable: true, hint })
}
