import type { Secret } from '../../base/secret.ts'
import type { PassphraseOf } from './target.ts'

const remembering = new WeakMap<PassphraseOf, PassphraseOf>()

/** One answer may open many hosts, so each question is asked once. The answer is kept in memory and never written. */
export function askedOnce(ask: PassphraseOf): PassphraseOf {
  const answers = new Map<string, Promise<Secret | null>>()
  let last: Promise<unknown> = Promise.resolve()
  const once: PassphraseOf = (question, fits) => {
    const known = answers.get(question)
    if (known !== undefined) return known
    // Hosts connect at the same time, but questions come one by one.
    const asked = last.then(() => ask(question, fits))
    last = asked.catch(() => answers.delete(question))
    answers.set(question, asked)
    return asked
  }
  if (!remembering.has(ask)) remembering.set(ask, once)
  return remembering.get(ask) ?? once
}
