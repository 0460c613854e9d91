import { sizeInWords } from '../base/byte-words.ts'
import { inspectResources } from '../host/inspect.ts'
import { roomBytes } from '../host/resources.ts'
import { orNull } from '../step-kit/run-command.ts'
import type { CommonContext } from '../step-kit/step.ts'
import { isIn, type MemberStatus, readLastFatalError } from './members.ts'

/** A healthy member is in by then, so the cause is looked for from this time on, and this often. */
const everyMs = 10_000

/**
 * For each round of a wait for members: adds the cause on the host to what is missing, and notes both for the operator.
 */
export function explainingWait(
  context: CommonContext,
): (seen: readonly MemberStatus[], missing: string) => Promise<string> {
  let [askedMs, cause] = [context.now(), '']
  return async (seen, missing) => {
    const absent = seen.filter((one) => !isIn(one) && one.unit !== null)
    if (absent.length === 0) cause = ''
    else if (context.now() - askedMs >= everyMs) {
      askedMs = context.now()
      const causes = await Promise.all(absent.map((one) => orNull(context, () => causeOn(context, one))))
      cause = causes.map((one) => (one ? `; ${one}` : '')).join('')
    }
    context.waitsFor?.(missing + cause, true)()
    return missing + cause
  }
}

async function causeOn(context: CommonContext, { host, unit }: MemberStatus): Promise<string> {
  const { name } = host.spec
  const { free, readOnly } = (await inspectResources(context, host)).resources
  const [full, bytes] = Object.entries(free).find(([, left]) => left < roomBytes) ?? []
  if (full !== undefined) return `the disk of ${name} is full: ${sizeInWords(bytes ?? 0)} are free at ${full}`
  if (readOnly[0] !== undefined) return `${readOnly[0]} cannot be written on ${name}`
  const error = await readLastFatalError(context, host, [unit?.invocation ?? ''])
  return error === '' ? '' : `${name} logged: ${error.slice(0, 300)}`
}
