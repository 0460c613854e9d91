import type { LoadedRunbook } from './load.ts'
import type { NodeSpec } from './node-spec.ts'

export interface Difference {
  /** Such as `node-2.address` or `window.soakSeconds`. */
  readonly key: string
  readonly says: string
}

/** These may hold a token. */
const unshown = /^hooks\.|da\.address$|Url$/

/** What two runbooks mean differently. Comments and the way of writing do not count. */
export function differences(was: LoadedRunbook, is: LoadedRunbook): Difference[] {
  const [before, now] = [valuesOf(was, is), valuesOf(is, was)]
  return [...new Set([...before.keys(), ...now.keys()])].flatMap((key) => {
    const [old = 'not set', value = 'not set'] = [before.get(key), now.get(key)]
    return old === value ? [] : { key, says: unshown.test(key) ? key : `${key} (${old}, now ${value})` }
  })
}

export const hostsIn = ({ nodes, traffic }: LoadedRunbook): NodeSpec[] => [...nodes, ...traffic.hosts]

function valuesOf(runbook: LoadedRunbook, other: LoadedRunbook): Map<string, string> {
  const { chain, source, raft, p2p, traffic, newChain, da, copy, window, hooks, staging } = runbook
  const shared = hostsIn(runbook).filter(({ name }) => hostsIn(other).some((one) => one.name === name))
  return new Map([
    ...leaves({ chain, source: source.name, raft, p2p, newChain, da, copy, window, hooks, staging }),
    ...leaves({ ...traffic.route, fullNodes: traffic.fullNodes }, 'traffic.'),
    ...leaves({ nodes: runbook.nodes.map(({ name }) => name).sort() }),
    ...shared.flatMap((spec) => leaves(spec, `${spec.name}.`)),
  ])
}

const leaves = (tree: object, prefix = ''): [string, string][] =>
  Object.entries(tree).flatMap(([key, value]: [string, unknown]) => {
    if (Array.isArray(value)) return [[prefix + key, JSON.stringify(value)]]
    return typeof value === 'object'
      ? leaves(value ?? {}, `${prefix}${key}.`)
      : [[prefix + key, String(value)]]
  })
