import type { NodeSpec } from './node-spec.ts'
import type { Problem } from './problem.ts'
import type { WrittenCluster } from './schema.ts'

/**
 * A client whose data is replaced by a copy is stopped and started again, so evha must know its unit and its
 * directories.
 */
export function copiedClients(written: WrittenCluster, nodes: readonly NodeSpec[]): Problem[] {
  const source = nodes.find(({ name }) => name === written.source)
  const copied = nodes.filter((node) => node !== source && node.execution?.warmUp === 'copy')
  if (source?.execution?.copyFrom === undefined || copied.length === 0) return []
  return [
    ...fromWhere(source),
    ...unnamed(copied, 'dataDir', 'where the client keeps its data, such as /var/lib/ev-reth'),
    ...unnamed(copied, 'unit', 'the service that runs the client, such as ev-reth.service'),
  ]
}

const problem = (message: string, hint: string): Problem => ({
  path: ['execution'],
  atKey: true,
  message,
  hint,
})

function fromWhere({ name, execution }: NodeSpec): Problem[] {
  const { copyFrom = '', dataDir } = execution ?? {}
  if (dataDir === undefined || !holds(copyFrom, dataDir)) return []
  return [
    problem(
      `execution.copyFrom is ${copyFrom}, and the client of ${name} writes to ${dataDir}: a copy of a directory in use would be inconsistent`,
      'write the path of a snapshot of it, or of another directory that nobody writes to',
    ),
  ]
}

/** A snapshot may lie inside the directory that it was made from. */
const holds = (dir: string, other: string) => dir === other || other.startsWith(`${dir}/`)

function unnamed(copied: readonly NodeSpec[], key: 'unit' | 'dataDir', what: string): Problem[] {
  const without = copied.filter(({ execution }) => execution?.[key] === undefined)
  if (without.length === 0) return []
  const names = without.map(({ name }) => name).join(', ')
  return [
    problem(
      `execution.warmUp is copy, and execution.${key} is missing for ${names}`,
      `write ${key} under \`execution\`: ${what}`,
    ),
  ]
}
