import { rethrowIfStopped } from '../../base/errors.ts'
import { beside, removeUnused } from '../../cluster/member/version/swap.ts'
import { isIn, probeMember } from '../../cluster/members.ts'
import { endRestoring } from '../../host/start-files/start-files.ts'
import { onEach, orNull, runOk, until } from '../../step-kit/run-command.ts'
import { done, type Host, type Step, type StepContext } from '../../step-kit/step.ts'
import { installRouteAtEnd } from '../../traffic/keep-route.ts'
import { armedIn, removeSwitch } from './dead-man.ts'
import { askedOf, type RestartFacts } from './facts.ts'
import { newFiles, removeOldKey, restartWith } from './new-files.ts'

/** A node that cannot run with its new files ends within this time. */
const failsMs = 10_000

export const clearUp: Step<'clearUp', RestartFacts> = {
  name: 'clearUp',
  withoutLost: 'any',
  plan: () => [
    'remove the new files that are not used; the old files of each node stay beside its present ones',
  ],
  apply: async (context) => {
    if (armedIn(context) !== undefined)
      await onEach(context.nodes, (host) => orNull(context, () => removeSwitch(context, host)))
    const edits = askedOf(context).together ? await endRestoring(context, context.nodes, 'remove') : {}
    if (context.facts.layNew?.isNew === false) return { ...edits, leftBehind: [] }
    const leftBehind = (await Promise.all(context.nodes.map((host) => clear(context, host)))).flat()
    // A client's flags say where its forwarders lead.
    if (context.facts.layNew?.clients !== undefined)
      for (const note of (await installRouteAtEnd(context)).notes ?? []) context.tell(note)
    return { ...edits, leftBehind }
  },
  verify: (_context, measured) =>
    Promise.resolve(
      measured?.leftBehind === undefined
        ? { done: false, why: 'not every host was inspected' }
        : done({ ...measured, leftBehind: measured.leftBehind }),
    ),
}

/** The leftovers harm nothing, so the run does not wait for a host that is away. */
async function clear(context: StepContext<RestartFacts>, host: Host): Promise<readonly string[]> {
  const { name } = host.spec
  try {
    if (await failsInItsTurn(context, host)) {
      context.tell(`${name} does not run with the new files, and gets its old files back`)
      await restartWith(context, host, 'old')
    }
    if (context.facts.check?.keyFiles !== undefined)
      await runOk(context, host, removeOldKey(host.spec, context.facts))
    const kept = await runOk(context, host, removeUnused(newFiles(host.spec, context.facts)))
    return kept.split('\n').flatMap((path) => (path === '' ? [] : [`${name}: ${path}, as it was before`]))
  } catch (thrown) {
    rethrowIfStopped(thrown, context.signal)
    const installed = newFiles(host.spec, context.facts).map(({ next }) => next)
    const oldKey = context.facts.check?.keyFiles?.[name]?.map((path) => beside(path).old) ?? []
    return [
      `${name} did not answer: ${[...installed, ...oldKey].join(' and ')} may still be there; nothing reads them`,
    ]
  }
}

/** An abort in the middle of a node's turn must not leave that node broken. */
async function failsInItsTurn(context: StepContext<RestartFacts>, host: Host): Promise<boolean> {
  const { chooseNode, seeBack, putOldBack } = context.facts
  const { name } = host.spec
  const isOver = putOldBack !== undefined || seeBack?.nodes.some(({ node }) => node === name) === true
  if (chooseNode?.next !== name || isOver) return false
  const fails = await until(context, { timeoutMs: failsMs, everyMs: 250 }, async () => {
    const status = await probeMember(context, host)
    if (isIn(status) || status.unit?.invocation === chooseNode.invocation) return false
    return status.reason === 'unitNotRunning' ? true : null
  })
  return fails === true
}
