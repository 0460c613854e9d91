import { hash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import * as z from 'zod'
import { type Advice, advice, evha } from '../../base/advice.ts'
import { usage } from '../../base/errors.ts'
import { fileStart } from '../../runbook/file-text.ts'
import type { Plan } from './plan.ts'

/** The first key of a saved plan, by which a file is recognised as one. */
const mark = 'evhaPlan'
const formatVersion = 1
/** The beginning of every saved plan. */
export const planMark = `{\n  "${mark}"`

/** The parts of a saved plan that evha reads; the rest is for people, and the digest covers it. */
const savedPlan = z.object({
  chain: z.string(),
  runbook: z.object({ path: z.string(), digest: z.string() }),
  evha: z.object({ version: z.string(), graph: z.string() }),
  world: z.object({
    binarySha256: z.string(),
    genesisSha256: z.string(),
    sourceConfigSha256: z.string(),
    sourceUnitSha256: z.string(),
    proposerAddress: z.string(),
    head: z.object({ height: z.number(), hash: z.string() }),
  }),
})
export type SavedPlan = z.infer<typeof savedPlan>

const envelope = z.object({
  [mark]: z.literal(formatVersion),
  digest: z.string(),
  plan: z.record(z.string(), z.unknown()),
})

/** sha256, hex, over the plan in the file. */
const digestOf = (plan: unknown) => hash('sha256', JSON.stringify(plan))

/** True for a file that claims to be a saved plan; `readPlan` finds its errors. */
export function isPlanFile(path: string): boolean {
  try {
    return new RegExp(`^\\s*\\{\\s*"${mark}"`).test(fileStart(path, 1_000).toString())
  } catch {
    return false
  }
}

/** The text of a saved plan; it begins with `planMark`. */
export function planFileText(plan: Plan): string {
  return `${JSON.stringify({ [mark]: formatVersion, digest: digestOf(plan), plan }, null, 2)}\n`
}

/** Reads a saved plan. Throws EvhaError 'usage' when it is incomplete, edited, or of another format. */
export function readPlan(path: string): SavedPlan {
  const again = advice`make it again: ${evha('plan', { out: path })}`
  const found = envelope.safeParse(parsed(path, again))
  if (!found.success) throw usage(`${path} is not a plan that this version of evha can read`, again)
  if (digestOf(found.data.plan) !== found.data.digest)
    throw usage(`${path} was edited: its digest does not match`, again)
  const plan = savedPlan.safeParse(found.data.plan)
  if (!plan.success) throw usage(`${path} is not a plan that this version of evha can read`, again)
  return plan.data
}

function parsed(path: string, hint: Advice): unknown {
  try {
    return JSON.parse(readFileSync(path, 'utf8'))
  } catch (cause) {
    throw usage(`${path} cannot be read as a plan: it is incomplete, or not JSON`, hint, { cause })
  }
}
