import { EvhaError } from '../../base/errors.ts'
import { runOk } from '../shared/run-command.ts'
import { done, type Host, type Step, type StepContext } from '../shared/step.ts'
import type { RestartFacts } from './facts.ts'
import { newFiles, removeUnused } from './new-files.ts'

export const clearUp: Step<'clearUp', RestartFacts> = {
  name: 'clearUp',
  plan: () => [
    'remove the new files that are not used; the old files of each node stay beside its present ones',
  ],
  apply: async (context) => {
    if (context.facts.layNew?.isNew === false) return { leftBehind: [] }
    return { leftBehind: (await Promise.all(context.nodes.map((host) => clear(context, host)))).flat() }
  },
  verify: (_context, measured) =>
    Promise.resolve(
      measured?.leftBehind === undefined
        ? { done: false, why: 'not every host was looked at' }
        : done({ leftBehind: measured.leftBehind }),
    ),
}

/** The leftovers harm nothing, so the run does not wait for a host that is away. */
async function clear(context: StepContext<RestartFacts>, host: Host): Promise<readonly string[]> {
  const { name } = host.spec
  try {
    const kept = await runOk(context, host, removeUnused(host.spec))
    return kept.split('\n').flatMap((path) => (path === '' ? [] : [`${name}: ${path}, as it was before`]))
  } catch (thrown) {
    if (!(thrown instanceof EvhaError) || context.signal.aborted) throw thrown
    const installed = newFiles(host.spec).map(({ next }) => next)
    return [`${name} did not answer: ${installed.join(' and ')} may still be there; nothing reads them`]
  }
}
