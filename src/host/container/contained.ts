import { execQuote } from '../../evnode/unit/exec-start.ts'
import { type Unit, unitList } from '../../evnode/unit/unit.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { launcherVerbs } from './launcher.ts'

/** True for the line of a unit that shows that its node runs in a container. */
export const endsContainer = (line: string): boolean => line.endsWith(` ${launcherVerbs.end}`)

/** Whether the node of a unit runs in a container. */
export const holdsContainer = (unit: Unit): boolean =>
  unitList(unit, 'Service', 'ExecStopPost').some(endsContainer)

/** Whether a member runs in a container: by the runbook, or else as on the source. */
export const isContained = ({ runs }: Pick<NodeSpec, 'runs'>, source: Unit): boolean =>
  runs !== 'systemd' && holdsContainer(source)

/** A unit's text for a node whose launcher may have another path. The wrong launcher would leave a killed node's container running. */
export const withOwnLauncher = (text: string, { binary }: Pick<NodeSpec, 'binary'>): string =>
  text
    .split('\n')
    .map((line) => (endsContainer(line) ? `ExecStopPost=${execQuote(binary)} ${launcherVerbs.end}` : line))
    .join('\n')

/** A unit's text for a node that runs as a program of the host. */
export const withoutContainer = (text: string): string =>
  text
    .split('\n')
    .filter((line) => !endsContainer(line) && line !== killsClientLast)
    .join('\n')

/** The launcher gets the stop signal first, and its client ends after the container. */
export const killsClientLast = 'KillMode=mixed'
