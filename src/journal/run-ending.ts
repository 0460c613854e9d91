import { usage } from '../base/errors.ts'

/** The random part of a run id has this length; a shorter end would match by chance. */
const shortestEnd = 4

/** The run whose id is `typed`, or ends with it. Throws EvhaError 'usage' when several do. */
export function runEndingWith(typed: string, runs: readonly string[]): string | undefined {
  if (runs.includes(typed)) return typed
  const ending = [...new Set(runs)].filter((run) => typed.length >= shortestEnd && run.endsWith(typed))
  if (ending.length > 1)
    throw usage(`${ending.length} runs end with ${typed}`, `name one: ${ending.slice(0, 5).join(', ')}`)
  return ending[0]
}
