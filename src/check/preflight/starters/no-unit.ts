import { advice, evha, textOf } from '../../../base/advice.ts'
import { blocked, usage } from '../../../base/errors.ts'
import { unitOfProcess } from '../../../evnode/unit/of-process.ts'
import { unitPath } from '../../../host/systemd/unit-files.ts'
import { unitStateOn } from '../../../host/systemd/unit-state.ts'
import { runOk } from '../../../step-kit/run-command.ts'
import type { Host, StepContext } from '../../../step-kit/step.ts'
import { endForGood, listParents, type StartedBy, startedBy } from './started-by.ts'
import { isInContainer, leaveContainer, nodeProcesses } from './starter-findings.ts'
import { findStarters, type HostProcess, readStarters } from './starters.ts'

/** A unit for a source without one, and the commands that make systemd run it. */
export interface UnitForProcess {
  readonly text: string
  readonly next: readonly string[]
}

/** Throws EvhaError 'blocked' when systemd has no such unit on the source, and says what runs there instead. */
export async function refuseWithoutUnit(context: StepContext, source: Host): Promise<void> {
  const { name, unit } = source.spec
  if ((await unitStateOn(context, source, unit)).load !== 'not-found') return
  const [one, ...more] = await processesOn(context, source)
  const noUnit = `${name}: systemd has no unit ${unit}`
  const rightOne = 'name the right unit in the runbook: node.unit'
  if (one === undefined)
    throw blocked(
      `${noUnit}, and no process runs a node on ${source.spec.home}`,
      `${rightOne}, or the right home: node.home`,
    )
  if (isInContainer(one))
    throw blocked(`${noUnit}; process ${one.pid} runs the node in a container`, leaveContainer)
  if (more.length > 0)
    throw blocked(
      `${noUnit}; ${1 + more.length} processes run the node: ${[one, ...more].map(({ pid }) => pid).join(', ')}`,
      'only one may run this node. Find out which one signs, and what started the others: ps -f',
    )
  const { ownUnit, supervisor } = await starterOf(context, source, one)
  const runs = `${noUnit}; process ${one.pid} of ${one.user} runs the node`
  if (ownUnit !== '') throw blocked(`${runs} in ${ownUnit}`, advice`${rightOne}; or ${byInit}`)
  if (supervisor === '') throw blocked(`${runs} without one`, byInit)
  throw blocked(
    `${runs} without one, and ${supervisor} may start it again`,
    advice`let evha write a unit from that process, which costs one restart: ${evha('check', { runbook: context.runbook.path, 'unit-file': unit })}`,
  )
}

const byInit = advice`let evha take the process as it runs, with no restart: ${evha('init', { source: 'SSH', peer: ['SSH', 'SSH'], out: 'FILE' })}`

const starterOf = async (context: StepContext, source: Host, one: HostProcess): Promise<StartedBy> =>
  startedBy(one, await runOk(context, source, listParents(one)))

/**
 * Writes a unit from the one process that runs the node. Throws EvhaError 'usage' when the unit exists or there is no
 * single such process.
 */
export async function unitForProcess(context: StepContext): Promise<UnitForProcess> {
  const { source } = context
  const { name, unit } = source.spec
  if ((await unitStateOn(context, source, unit)).load !== 'not-found')
    throw usage(`${name} has the unit ${unit} already`, `systemctl cat ${unit} shows it`)
  const [one, ...more] = await processesOn(context, source)
  if (one === undefined || more.length > 0 || isInContainer(one))
    throw usage(
      `evha cannot write a unit: ${name} has no single process that runs the node`,
      advice`${evha('check', { runbook: context.runbook.path })} shows what runs there`,
    )
  const starter = await starterOf(context, source, one)
  return {
    text: unitOfProcess(one),
    next: [
      `read it; then copy it to ${name} as ${unitPath(source.spec)}`,
      `on ${name}: systemctl daemon-reload`,
      `on ${name}: ${endForGood(one, starter)}    # the chain is down from here`,
      `on ${name}: systemctl enable --now ${unit}    # once process ${one.pid} is gone`,
      ...(starter.supervisor === '' ? [`instead of these steps, ${textOf(byInit)}`] : []),
    ],
  }
}

async function processesOn(context: StepContext, source: Host): Promise<readonly HostProcess[]> {
  return nodeProcesses(source.spec, readStarters(await runOk(context, source, findStarters(source.spec))))
}
