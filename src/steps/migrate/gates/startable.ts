import { advice, thenResume } from '../../../base/advice.ts'
import { portFindings, roomFindings } from '../../../check/preflight/resource-findings.ts'
import type { ResourceInspection } from '../../../host/inspect.ts'
import type { Finding } from '../../../step-kit/finding.ts'
import { stuck } from '../../../step-kit/run-command.ts'
import type { MigrationContext } from '../facts.ts'

/** The inspections of the hosts, by name. */
type ResourcesByHost = Readonly<Record<string, Pick<ResourceInspection, 'resources'>>>

/**
 * Before the chain stops, every host must have room and every peer its free ports; check may have seen that days ago.
 * Throws the first obstacle.
 */
export function refuseUnstartable(context: MigrationContext, seen: ResourcesByHost): void {
  const [first] = [
    ...noRoomOnSource(context, seen),
    ...Object.values(obstaclesByPeer(context, seen, [])).flat(),
  ]
  if (first !== undefined) throw unstartable(first)
}

/**
 * Before the commit, the source must have room for the files after it, the warm peers must have room to continue, and
 * one other peer must be able to start. Otherwise there would be no quorum, and the chain would be down past the
 * point of no return.
 */
export function refuseWithoutQuorum(
  context: MigrationContext,
  seen: ResourcesByHost,
  warm: readonly string[],
): void {
  const [full] = noRoomOnSource(context, seen)
  if (full !== undefined) throw unstartable(full)
  const found = obstaclesByPeer(context, seen, warm)
  const [ofWarm] = warm.flatMap((name) => found[name] ?? [])
  if (ofWarm !== undefined) throw unstartable(ofWarm)
  const others = Object.entries(found).filter(([name]) => !warm.includes(name))
  const [first] = others.flatMap(([, findings]) => findings)
  if (first !== undefined && others.every(([, findings]) => findings.length > 0)) throw unstartable(first)
}

/** After the decision the source gets a member's unit, config and permit beside the old ones. */
const noRoomOnSource = ({ source: { spec } }: MigrationContext, seen: ResourcesByHost) =>
  roomFindings(spec, resourcesOf(spec.name, seen))

/** Obstacles to the start of each peer; the warm ones hold their ports themselves. */
function obstaclesByPeer(
  { peers }: MigrationContext,
  seen: ResourcesByHost,
  warm: readonly string[],
): Record<string, readonly Finding[]> {
  return Object.fromEntries(
    peers.map(({ spec }) => {
      const resources = resourcesOf(spec.name, seen)
      const ports = warm.includes(spec.name) ? [] : portFindings(spec, resources, false)
      return [spec.name, [...roomFindings(spec, resources), ...ports]]
    }),
  )
}

function resourcesOf(name: string, seen: ResourcesByHost) {
  const resources = seen[name]?.resources
  if (resources === undefined) throw new Error(`${name} was not inspected`)
  return resources
}

const unstartable = ({ host, what, cure }: Finding) =>
  stuck(`${host}: ${what}`, advice`${cure}; ${thenResume}`)
