import { Secret } from '../../base/secret.ts'

/** How many answers to keep: one configuration for each node of the largest cluster, several times over. */
const answersMax = 64

/**
 * Caches a function of a text and plain values, because a run reads and writes the same configurations in `apply`, in
 * `verify` and after each resume. Callers must not change the answer. Errors are not cached.
 */
export function remembering<More extends readonly unknown[], Answer>(
  work: (text: string, ...more: More) => Answer,
): (text: string, ...more: More) => Answer {
  const answers = new Map<string, Answer>()
  return (text, ...more) => {
    const asked = JSON.stringify([text, ...more], revealed)
    const known = answers.get(asked)
    if (known !== undefined) return known
    const answer = work(text, ...more)
    if (answers.size >= answersMax) answers.clear()
    answers.set(asked, answer)
    return answer
  }
}

/** Secrets look alike in print, so their real values are compared. */
function revealed(this: unknown, key: string, value: unknown): unknown {
  const held: unknown = (this as Readonly<Record<string, unknown>>)[key]
  return held instanceof Secret ? { secret: held.reveal().toString('base64') } : value
}
