/** Far more than any test here needs, also on a busy machine. */
export const patienceMs = 120_000

/** Repeats a question until there is an answer. */
export async function until<T>(what: string, ask: () => T | undefined | Promise<T | undefined>): Promise<T> {
  const deadlineMs = Date.now() + patienceMs
  for (;;) {
    const answer = await ask()
    if (answer !== undefined) return answer
    if (Date.now() > deadlineMs) throw new Error(`waited in vain for ${what}`)
    await new Promise((wake) => setTimeout(wake, 25))
  }
}
