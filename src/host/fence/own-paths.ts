// Several chains may share a host, but no directory of evha: a permit in it would start the other chain's node too.
import { reads, sh } from '../../base/command.ts'
import { defaults } from '../../runbook/defaults.ts'
import type { NodePaths } from '../../runbook/node-spec.ts'

type Dirs = Pick<NodePaths, 'evha' | 'run'>

export const listPermitUsers = (units: string) =>
  reads("see which nodes use evha's directories", sh('list-permit-users.sh', { units }))

const usersIn = (printed: string) =>
  [...printed.matchAll(/^(\S+) (.+)$/gm)].map(([, unit = '', dir = '']) => ({ unit, dir }))

/** Another unit that uses one of these directories. `printed` is the output of `listPermitUsers`. */
export const otherUserOf = (printed: string, unit: string, { evha, run }: Dirs) =>
  usersIn(printed).find((one) => one.unit !== unit && [evha, run].includes(one.dir))

/** No two nodes of a host have the same unit. */
export function dirsNamedAfter(unit: string, root = ''): Dirs {
  const name = unit.replace(/\.service$/, '').replaceAll(/[^\w.-]/g, '-')
  return { evha: `${root}${defaults.paths.evha}-of-${name}`, run: `${root}${defaults.paths.run}-of-${name}` }
}

/** A node keeps the directories that it has. `isShared`: another chain may want the usual ones later. */
export function dirsFor(printed: string, unit: string, isShared: boolean, root = ''): Dirs {
  const [evha, run] = new Set(usersIn(printed).flatMap((one) => (one.unit === unit ? one.dir : [])))
  if (evha !== undefined && run !== undefined) return { evha, run }
  const usual = { evha: root + defaults.paths.evha, run: root + defaults.paths.run }
  const isTaken = otherUserOf(printed, unit, usual) !== undefined || (isShared && unit !== defaults.unit)
  return isTaken ? dirsNamedAfter(unit, root) : usual
}
