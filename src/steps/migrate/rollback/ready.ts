import { advice, cited } from '../../../base/advice.ts'
import { askRunningStore, askStore } from '../../../chain/offline-height.ts'
import { roomFindings } from '../../../check/preflight/resource-findings.ts'
import { proveWayBack } from '../../../cluster/single/container.ts'
import { hostSilent, orSilent, type Unseen } from '../../../cluster/single/unseen.ts'
import { heldBy } from '../../../host/fence/hold.ts'
import { fencedFile, keyAsidePath } from '../../../host/fence/key-aside.ts'
import { digests, readDigests } from '../../../host/files/files.ts'
import { inspectResources } from '../../../host/inspect.ts'
import { isRaftLogReadable } from '../../../host/raft-heights.ts'
import { isUp } from '../../../host/systemd/systemd.ts'
import { configPath, kept, unitPath } from '../../../host/systemd/unit-files.ts'
import { isUnitUp } from '../../../host/systemd/unit-state.ts'
import { onEach, runOk } from '../../../step-kit/run-command.ts'
import { fact, type Host } from '../../../step-kit/step.ts'
import type { MigrationContext } from '../facts.ts'
import { membersOf } from '../members.ts'
import { type DaRead, readDa } from './read-da.ts'

/** The needs of a rollback, checked while the cluster still runs. */
export interface Ready {
  /** Obstacles that must be fixed first. */
  readonly inTheWay: readonly Unseen[]
  /** Sources that may know of a block above the stores and cannot be read. */
  readonly unseen: readonly Unseen[]
  readonly da: DaRead | null
  /** A quorum of the members runs. */
  readonly runs: boolean
  /** The old sequencer's own container would not start as it is. */
  readonly needsSpare: boolean
}

interface HostReady {
  readonly up: boolean
  readonly raftLogRead: boolean
  readonly inTheWay: readonly Unseen[]
  readonly unseen: readonly Unseen[]
}

/** A log that is written during the reading may look incomplete once. */
const raftLogReads = 3

/** Why the store of each stopped member does not report its height, by name. It goes into the journal. */
export type MuteStores = Readonly<Record<string, string | null>>

/** The question opens the store. `stoppedAt` is the height of the highest one. */
export async function askStoppedStores(
  context: MigrationContext,
): Promise<{ muteStores: MuteStores; stoppedAt: number }> {
  let stoppedAt = 0
  const muteStores = await onEach(membersOf(context), (host) =>
    orSilent(async () => {
      const read = (await isUnitUp(context, host)) ? null : await askStore(context, host)
      if (read?.kind === 'height') stoppedAt = Math.max(stoppedAt, read.height)
      return read?.kind === 'unreadable' ? read.said : null
    }),
  )
  return { muteStores, stoppedAt }
}

/** Asks every host and DA everything that the rollback will need; the cluster does not notice it. */
export async function inspectAhead(context: MigrationContext, stopped: MuteStores): Promise<Ready> {
  const { source, nodes, quorum } = context
  const members = membersOf(context)
  const container = await orSilent(() => proveWayBack(context, source))
  const [hosts, da, files] = await Promise.all([
    Promise.all(
      nodes.map((host) => orSilent(() => inspectHost(context, host, members.includes(host), stopped))),
    ),
    readDa(context, context.facts.weighRollback?.da ?? null),
    orSilent(() => oldFiles(context)),
  ])
  const answers = hosts.filter((one) => one !== null)
  const silent = nodes.filter((_, i) => hosts[i] === null)
  const unread = nodes.filter((_, i) => hosts[i]?.raftLogRead === false)
  return {
    inTheWay: [
      ...(silent.includes(source) ? [sourceSilent(source)] : []),
      ...answers.flatMap(({ inTheWay }) => inTheWay),
      ...(files ?? []),
      ...(container?.inTheWay ?? []),
    ],
    unseen: [
      ...silent.filter((host) => host !== source).map(({ spec }) => hostSilent(spec.name)),
      ...answers.flatMap(({ unseen }) => unseen),
      ...(nodes.length - silent.length - unread.length < quorum && unread.length > 0
        ? [raftLogsUnread(unread)]
        : []),
      ...('what' in da ? [da] : []),
    ],
    da: 'what' in da ? null : da,
    needsSpare: container?.needsSpare === true,
    runs: answers.filter(({ up }) => up).length >= quorum,
  }
}

const sourceSilent = ({ spec: { name } }: Host): Unseen => ({
  what: `${name} does not answer, but it is the node that must become the single sequencer`,
  cure: `bring ${name} back`,
})

const halfRepaired = ({ spec: { name } }: Host): Unseen => ({
  what: `${name} must become the single sequencer, but its repair was not finished`,
  cure: advice`finish it with ${cited('repair', { node: name })}, or let another node continue with ${cited('recover')}`,
})

const raftLogsUnread = (hosts: readonly Host[]): Unseen => ({
  what: `the Raft logs of ${hosts.map(({ spec }) => spec.name).join(', ')} cannot be read`,
  cure: `make these directories readable: ${hosts.map(({ spec }) => `${spec.raftDir} on ${spec.name}`).join(', ')}`,
})

async function inspectHost(
  context: MigrationContext,
  host: Host,
  isMember: boolean,
  stopped: MuteStores,
): Promise<HostReady> {
  const { spec } = host
  const [{ resources, unit }, raftLogRead] = await Promise.all([
    inspectResources(context, host),
    canReadRaftLog(context, host),
  ])
  const mute =
    isMember && isUp(unit)
      ? ((await askRunningStore(context, host))?.why ?? null)
      : (stopped[spec.name] ?? null)
  // On the other hosts files are only moved, so a full disk does not matter.
  const room = roomFindings(spec, host === context.source ? resources : { ...resources, free: {} })
  return {
    up: isUp(unit),
    raftLogRead,
    inTheWay: [
      ...room.map(({ what, cure }) => ({ what: `${spec.name}: ${what}`, cure })),
      ...(host === context.source && (await heldBy(context, host, 'repair')) !== ''
        ? [halfRepaired(host)]
        : []),
    ],
    unseen:
      mute === null
        ? []
        : [
            {
              what: `evha could not read the height of the store of ${spec.name} once the node is stopped (${mute})`,
              cure: `check that ${spec.binary} runs by hand on ${spec.name}, as the user of its unit`,
            },
          ],
  }
}

async function canReadRaftLog(context: MigrationContext, host: Host): Promise<boolean> {
  for (let look = 0; look < raftLogReads; look++) if (await isRaftLogReadable(context, host)) return true
  return false
}

/** The old config, unit and key of the source: where the cutover kept them, or still in their places. */
async function oldFiles(context: MigrationContext): Promise<Unseen[]> {
  const { source } = context
  const { spec } = source
  const { sourceConfigSha256, sourceUnitSha256 } = fact(context, 'check')
  const old = kept(spec)
  const wanted = [
    ['config', old.config, configPath(spec), sourceConfigSha256],
    ['unit', old.unit, unitPath(spec), sourceUnitSha256],
    ['key', keyAsidePath(spec), fencedFile(spec), null],
  ] as const
  const paths = wanted.flatMap(([, aside, live]) => [aside, live])
  const seen = readDigests(await runOk(context, source, digests(paths)))
  const inTheWay: Unseen[] = []
  for (const [what, aside, live, sha256] of wanted) {
    const isAside = seen.has(aside)
    const path = isAside || sha256 !== null ? aside : live
    const cure = `restore the ${what} that ${spec.name} had before the migration at ${path}`
    // Before the cutover the old file is still in its place.
    if (!isAside && (sha256 === null ? !seen.has(live) : seen.get(live) !== sha256))
      inTheWay.push({ what: `${spec.name}: its old ${what} is not at ${path}`, cure })
  }
  return inTheWay
}
