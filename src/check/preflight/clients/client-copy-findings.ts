import { sizeInWords } from '../../../base/byte-words.ts'
import { reads, script } from '../../../base/command.ts'
import { heightOf } from '../../../chain/head.ts'
import {
  type DonorSearch,
  donorInWords,
  findDonor,
  noDonorCure,
  noDonorInWords,
  wantsCopy,
} from '../../../evm/client-copy/donor.ts'
import { type CopyPeer, copiedClientOf } from '../../../evm/client-copy/place.ts'
import { type DirectoryState, inspectRest, whyNotCopied } from '../../../evm/client-copy/rest.ts'
import { findClientPlace } from '../../../evm/client-service.ts'
import { clientOn, executionOn } from '../../../evm/execution.ts'
import type { ExecutionClient } from '../../../evnode/execution.ts'
import { labelledLines } from '../../../host/labelled-lines.ts'
import {
  blocks,
  chooseCure,
  type Finding,
  notes,
  type RawFinding,
  warns,
  whereIdle,
} from '../../../step-kit/finding.ts'
import { orNull, runOk } from '../../../step-kit/run-command.ts'
import type { CommonContext, Host, NodesContext, StepContext } from '../../../step-kit/step.ts'

/** The place where a client's data is to be replaced, from one inspection of its host. */
export interface CopyPlace {
  /** systemd's load state of the unit: `loaded` when it exists. */
  readonly load: string
  readonly freeBytes: number
  /** A name in the directory that is a mount of its own or a link, so that a rename cannot exchange it. */
  readonly apart: string
}

/** Prints `key value` lines. */
export const inspectPlaceCommand = ({ peer, client }: CopyPeer) =>
  reads(
    `inspect where ${client.unit} of ${peer.spec.name} keeps its data`,
    script(
      `state=$(systemctl show "$1" --property=LoadState)
echo "load \${state#*=}"
[ -d "$2" ] || exit 0
echo "free $(df -P -B 1 "$2" | awk 'NR == 2 { print $4 }')"
own=$(stat -c %d "$2")
find "$2" -mindepth 1 -maxdepth 2 ! -path "$2/.evha*" '(' -type l -o -type d ')' -printf '%D %y %P\\n' | while read -r device kind name; do
  if [ "$kind" = l ] || [ "$device" != "$own" ]; then echo "apart $name"; break; fi
done`,
      client.unit,
      client.dataDir,
    ),
  )

/** Obstacles to copying the data of clients; empty when the runbook does not ask for it. */
export async function clientCopyFindings(
  context: CommonContext & Pick<StepContext, 'source' | 'peers'>,
  tryOn: <T>(host: Host, look: () => Promise<T>) => Promise<T | null>,
): Promise<RawFinding[]> {
  const { source } = context
  const dir = source.spec.execution?.copyFrom
  const peers = context.peers.flatMap((peer) => {
    const client = copiedClientOf(peer.spec)
    return client === null ? [] : [{ peer, client }]
  })
  if (dir === undefined || peers.length === 0) return []
  const rest = await tryOn(source, () => inspectRest(context, source, dir))
  const places = await Promise.all(
    peers.map(async (one) => {
      const place = await tryOn(one.peer, () => inspectPlace(context, one))
      return place === null ? [] : placeFindings(one, place, rest?.bytes ?? 0)
    }),
  )
  return [...(rest === null ? [] : restFindings(source, dir, rest)), ...places.flat()]
}

export async function inspectPlace(context: CommonContext, one: CopyPeer): Promise<CopyPlace> {
  const value = labelledLines(await runOk(context, one.peer, inspectPlaceCommand(one)))
  return { load: value('load'), freeBytes: Number(value('free')) || 0, apart: value('apart') }
}

export function restFindings({ spec }: Host, dir: string, rest: DirectoryState): RawFinding[] {
  const unusable = whyNotCopied(dir, rest)
  if (unusable === null) return []
  return [
    blocks('client-copy-unusable', spec.name, {
      what: unusable.why,
      why: 'a client with an incomplete database computes a different state, or does not start',
      cure: `mount a snapshot of the client's data at ${dir}, or put a copy there that you made while the client was stopped; name it in the runbook: execution.copyFrom`,
      evidence: `the files in ${dir}, and what the processes of ${spec.name} have open`,
    }),
  ]
}

/** The copy needs room beside the client's data, and the client needs room to continue. */
const roomShare = 1.1

export function placeFindings({ peer, client }: CopyPeer, place: CopyPlace, bytes: number): RawFinding[] {
  const { name } = peer.spec
  const { unit, dataDir } = client
  const found: RawFinding[] = []
  if (place.load !== 'loaded')
    found.push(
      blocks('client-unit-missing', name, {
        what: `the runbook says that ${unit} runs its execution client, but there is no such unit`,
        why: 'evha stops this unit while it puts the copied data in place, and then starts it again',
        cure: 'correct it in the runbook: nodes[].execution.unit',
        evidence: `systemctl show ${unit}: LoadState is ${place.load || 'not told'}`,
      }),
    )
  if (place.freeBytes > 0 && place.freeBytes < bytes * roomShare)
    found.push(
      whereIdle(
        `make room: df -h ${dataDir}; or stop ${unit} and remove the client's data there`,
        blocks('client-copy-no-room', name, {
          what: `${sizeInWords(place.freeBytes)} are free at ${dataDir}; the copy of the execution client's data needs ${sizeInWords(Math.ceil(bytes * roomShare))}`,
          why: "evha puts the copy beside the client's present data, and replaces that only when the copy is complete",
          cure: `make room: df -h ${dataDir}`,
          evidence: `df -P ${dataDir}`,
        }),
      ),
    )
  if (place.apart !== '')
    found.push(
      blocks('client-data-split', name, {
        what: `${dataDir}/${place.apart} is a link or a separate mount`,
        why: 'evha puts the copy in place by renames, which do not work across disks',
        cure: `let the client keep all data below ${dataDir}, or write warmUp: follow for ${name}`,
        evidence: `find ${dataDir} -maxdepth 2`,
      }),
    )
  return found
}

/** The findings without those that a donor's data cures, and with what that copy takes. `members` may be donors. */
export async function withDonor<F extends RawFinding>(
  context: NodesContext,
  { peers, members }: { readonly peers: readonly Host[]; readonly members: readonly Host[] },
  flags: ExecutionClient,
  findings: readonly F[],
): Promise<(F | Finding)[]> {
  const { source } = context
  if (
    source.spec.execution?.copyFrom !== undefined &&
    peers.some(({ spec }) => copiedClientOf(spec) !== null)
  )
    return [...findings]
  const head = await heightOf(context, source)
  const ofPeer = async (peer: Host): Promise<Finding[]> => {
    const { name, execution } = peer.spec
    const own = await executionOn(context, peer, clientOn(peer, flags), 3_000)?.head()
    if (!(await wantsCopy(context, peer, own?.kind === 'ok' ? own.value : 0, head ?? 0))) return []
    const search = await findDonor(context, { taker: peer, members }, flags)
    const { donor, refused } = search
    if (donor === null && execution?.warmUp === 'copy') return [noDonor(blocks, name, search)]
    if (donor === null) return refused.length === 0 ? [] : [noDonor(warns, name, search)]
    const client = await findClientPlace(context, peer, source, flags)
    // evha knows the place of a client that it installs.
    if (client === null && own?.kind === 'ok') return []
    const room =
      client === null
        ? []
        : placeFindings({ peer, client }, await inspectPlace(context, { peer, client }), donor.bytes)
    return [
      notes('client-from-donor', name, {
        what: `its execution client gets ${donorInWords(context, donor)}`,
        why: 'syncing block by block would take too long, or the blocks are pruned',
        cure: 'to let it sync block by block instead, write into the runbook: execution.warmUp: follow',
        evidence: `${donor.dataDir} on ${donor.host.spec.name}`,
      }),
      ...room.map((one) => chooseCure(one, new Set())),
    ]
  }
  // A host that fails has a finding already.
  const found = (await Promise.all(peers.map((peer) => orNull(context, () => ofPeer(peer))))).flatMap(
    (one) => one ?? [],
  )
  const isCured = ({ id, host }: F) =>
    ['client-blocks-pruned', 'client-behind'].includes(id) &&
    found.some((one) => one.host === host && (one.id === 'client-from-donor' || one.level === 'blocks'))
  return [...findings.filter((one) => !isCured(one)), ...found]
}

const noDonor = (level: typeof blocks | typeof warns, name: string, search: DonorSearch) =>
  level('client-copy-unusable', name, {
    what: noDonorInWords(search),
    why: "without a copy its client must replay every block; evha never pauses the sequencer's own client to copy it",
    cure: noDonorCure,
    evidence: 'the execution clients that the runbook names',
  })
