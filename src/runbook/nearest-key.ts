import leven from 'leven'

/** The known key that is most similar to a mistyped one; undefined when none is similar enough. */
export function nearestKey(typed: string, known: readonly string[]): string | undefined {
  const wanted = typed.toLowerCase()
  let best: string | undefined
  let bestDistance = Math.max(2, Math.floor(typed.length / 3)) + 1
  for (const key of known) {
    const distance = leven(wanted, key.toLowerCase())
    if (distance < bestDistance) {
      best = key
      bestDistance = distance
    }
  }
  return best
}
