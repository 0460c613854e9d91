import type { LabInfo } from '../../lab/layout.ts'
import { asked, isLater } from '../sim/later.ts'
import type { Verb } from '../sim/operator.ts'
import { confirm } from '../site/site.ts'

/** A command as an operator types it on this lab. */
export function typed(
  lab: LabInfo,
  verb: Verb,
  gates: readonly string[],
  stateDir: string,
): readonly string[] {
  const what = takesRunbook(verb) ? [verb, lab.runbook, ...optionsOf(verb)] : [verb]
  // `abort` has no gate.
  const confirms = verb === 'abort' ? [] : confirm(lab, ...gates)
  return [...what, ...confirms, '--state-dir', stateDir]
}

/** The others take a run. */
export const takesRunbook = (verb: Verb): boolean => verb === 'migrate' || verb === 'adopt' || isLater(verb)

function optionsOf(verb: Verb): readonly string[] {
  const { rounds, everyMs, by } = asked.drill
  if (verb === 'drill') return ['--rounds', `${rounds}`, '--every', `${everyMs}ms`, '--by', by]
  if (verb === 'repair') return [asked.repair.node]
  if (verb !== 'restart') return []
  return Object.entries(asked.restart.config).flatMap(([key, value]) => ['--config', `${key}=${value}`])
}
