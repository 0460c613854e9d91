// Which release of ev-node a build is, and what later releases have fixed (node.md: Version).
import type { ConfigProblem } from './config/problems.ts'

/** The version of a binary by its `version` command. */
export type BinaryVersion =
  | { readonly kind: 'release'; readonly text: string }
  /** Built without version stamps, so the node itself does not know (node.md: Version). */
  | { readonly kind: 'unstamped' }

/** What a binary says about itself. `knownFlags` is null when it lists no flag of a node. */
export interface Build {
  readonly version: string
  readonly knownFlags: readonly string[] | null
}

/** The first version with the Raft flags that evha writes. */
const oldestVersion = 'v1.1.1'
/** The newest release that evha was tested with. It knows nothing about later ones. */
export const knownVersion = 'v1.6.0'

export const upgradeCure = `get ev-node ${knownVersion}`

/** After the restart of its sequencer such a node may get no block for minutes (node.md: Version). */
export const oldFullNodes =
  'give your full nodes the new version too: one of v1.0.0 does not dial a restarted sequencer again'

/** The newest flags of `start` that members need. */
export const neededFlags = ['evnode.raft.election_timeout', 'evnode.raft.snapshot_threshold'] as const

interface Release {
  readonly name: string
  /** A flag of `start` that no earlier release has. */
  readonly flag?: string
  /** The faults of earlier releases that it has fixed, and that matter to a cluster. */
  readonly fixed?: readonly string[]
}

/** The releases that can be members and that brought a flag or a fix, oldest first. */
const releases: readonly Release[] = [
  { name: oldestVersion },
  {
    name: 'v1.1.3',
    fixed: [
      'its transaction queue has no acknowledgement, so a crash can lose transactions or run them twice',
    ],
  },
  {
    name: 'v1.1.4',
    fixed: ["without a WebSocket to DA it does not follow DA, so a member's DA-included height stops"],
  },
  { name: 'v1.2.0', flag: 'evnode.node.promotable' },
  { name: 'v1.2.3', fixed: ['P2P fails for large blocks, so full nodes and late members fall behind'] },
  {
    name: 'v1.3.0',
    flag: 'evnode.da.tx_signer.enabled',
    fixed: [
      'it halts when its application fails to finalize a block',
      'its pruning falls behind on a fast chain',
    ],
  },
  { name: 'v1.4.0', fixed: ['anybody can crash its followers, with a DA blob that has no metadata'] },
  { name: 'v1.4.1', flag: 'evnode.p2p.announce_addresses' },
  {
    name: 'v1.5.0',
    fixed: [
      'a follower loses a block whose header it reads twice on DA, and its finality stalls',
      "a follower counts another chain's blobs as its own",
    ],
  },
  {
    name: 'v1.5.2',
    flag: 'evnode.db_compactors',
    fixed: ['a follower that catches up on DA keeps old blocks in memory'],
  },
  { name: 'v1.6.0', flag: 'evnode.db_value_threshold' },
]

/** The flags that evha looks for in `start --help`. */
export const askedFlags = [...neededFlags, ...releases.flatMap(({ flag }) => flag ?? [])]

/** Reads the output of `version`: `evolve version: v1.2.3`, or an error that no version is set. */
export function readVersion(said: string): BinaryVersion {
  const text = /(?:version:?|ev-node)\s+(v?\d{1,6}\.\d{1,6}\.\d{1,6}[\w.+-]{0,60})/i.exec(said)?.[1]
  return text === undefined ? { kind: 'unstamped' } : { kind: 'release', text }
}

/** A candidate comes before its release. A commit after a release counts as that release. */
function isBefore(version: string, other: string): boolean {
  const rank = (text: string) => [
    ...(text.match(/\d+/g) ?? []).slice(0, 3).map(Number),
    /-(?:alpha|beta|rc)/i.test(text) ? 0 : 1,
  ]
  const limits = rank(other)
  const differences = rank(version).map((number, k) => number - (limits[k] ?? 0))
  return (differences.find((difference) => difference !== 0) ?? 0) < 0
}

/** The releases that a build may be. */
interface Age {
  /** It is this release, or a later one. */
  readonly from: string
  /** Its flags show that it is older than this release. */
  readonly before: string | undefined
  /** Its stamp says that it is exactly `from`. */
  readonly isStamped: boolean
}

/**
 * null for a build that cannot be a member, or says nothing. The flags count first. A stamp that contradicts them is the
 * version of the application or of another module.
 */
function ageOf({ version, knownFlags }: Build): Age | null {
  if (knownFlags !== null && !neededFlags.every((flag) => knownFlags.includes(flag))) return null
  const marked = knownFlags === null ? [] : releases.filter(({ flag }) => flag !== undefined)
  const lacking = marked.findIndex(({ flag = '' }) => !knownFlags?.includes(flag))
  const from = (lacking === -1 ? marked : marked.slice(0, lacking)).at(-1)?.name ?? oldestVersion
  const before = marked[lacking]?.name
  const stamp = readVersion(version)
  const fits = (text: string) => !isBefore(text, from) && (before === undefined || isBefore(text, before))
  if (stamp.kind === 'release' && fits(stamp.text)) return { from: stamp.text, before, isStamped: true }
  return knownFlags === null ? null : { from, before, isStamped: false }
}

const isSurelyBefore = ({ from, before, isStamped }: Age, release: string): boolean =>
  isStamped ? isBefore(from, release) : before !== undefined && !isBefore(release, before)

/** Whether a build is that release or a later one. False for a build that may be older. */
export function isAtLeast(build: Build, release: string): boolean {
  const age = ageOf(build)
  return age !== null && !isBefore(age.from, release)
}

/** Whether `next` is an older release than `present`. False where their stamps and flags leave that open. */
export function isDowngrade(present: Build, next: Build): boolean {
  const [now, then] = [ageOf(present), ageOf(next)]
  return now !== null && then !== null && isSurelyBefore(then, now.from)
}

/** Such as `v1.2.3`, or `v1.3.0 or later, but before v1.4.1, by its flags`. */
export function releaseInWords(build: Build): string {
  const age = ageOf(build)
  if (age === null) return 'an unknown release'
  if (age.isStamped) return age.from
  return `${age.from} or later${age.before === undefined ? '' : `, but before ${age.before}`}, by its flags`
}

/** The faults that a later release fixed. Of some the flags cannot tell whether the build has them. */
function faultsOf(age: Age): string[] {
  return releases
    .filter(({ name }) => isBefore(age.from, name))
    .flatMap(({ name, fixed = [] }) => {
      const note = isSurelyBefore(age, name) ? `fixed in ${name}` : `unless it is ${name} or later`
      return fixed.map((fault) => `${fault} (${note})`)
    })
}

/** A sentence for a release after the tested one; else null. */
export function newerThanTested(build: Build): string | null {
  const age = ageOf(build)
  if (age === null || !isBefore(knownVersion, age.from)) return null
  return `the binary is ${age.from}, and this evha knows ev-node only up to ${knownVersion}`
}

/** The version for a line of `check`. */
export function versionInWords(build: Build): string {
  const age = ageOf(build)
  const end = `evha knows no release after ${knownVersion}`
  if (age === null) return `unknown: the binary names no release of ev-node; ${end}`
  const count = faultsOf(age).length
  if (count === 0) return `${releaseInWords(build)}; ${end}`
  return `${releaseInWords(build)}; known faults that releases up to ${knownVersion} have fixed: ${count}`
}

/** Older builds also fall back to HTTP, but then read nothing from DA (node.md: Polling DA). */
export const pollsSince = 'v1.1.4'

/** From this release on evha runs a cluster with `da.tx_signer`. Its flags show it, also without a stamp. */
export const txSignerSince = 'v1.5.2'

/** Whether a build follows DA without a WebSocket. */
export const canPoll = (build: Build): boolean => isAtLeast(build, pollsSince)

/** Whether a build may lose blocks when it subscribes to DA (known-problems.md: 10). */
export const needsPolling = (build: Build): boolean => !isAtLeast(build, 'v1.5.0')

/**
 * The problem of a binary; null when none is known. `start --help` decides, because some builds report the versions of
 * other modules, or none (node.md: Version). `known` are the flags of `askedFlags` in its output, null when it lists
 * no flag of a node; only then does the version count. A separate check compares the digests on all nodes.
 */
export function binaryProblem(said: string, known: readonly string[] | null): ConfigProblem | null {
  if (known === null) return versionProblem(said)
  const lacking = neededFlags.filter((flag) => !known.includes(flag))
  if (lacking.length === 0) return knownFaults({ version: said, knownFlags: known })
  return {
    blocks: true,
    problem: `the binary does not know --${lacking.join(' and --')}`,
    why: 'a node that can be a cluster member has them: its `start --help` lists them',
    cure: upgradeCure,
    needsUpgrade: true,
  }
}

/** By its version alone. */
export function versionProblem(said: string): ConfigProblem | null {
  const version = readVersion(said)
  if (version.kind === 'unstamped')
    return {
      blocks: false,
      problem: 'the binary reports neither its version nor its flags',
      why: `evha knows the node up to ${knownVersion}; before ${oldestVersion} it cannot be a cluster member`,
      cure: 'see which version it was built from; evha compares the binaries by their sha256',
    }
  if (isBefore(version.text, oldestVersion))
    return {
      blocks: true,
      problem: `the binary is ${version.text}`,
      why: `before ${oldestVersion} a node knows neither raft.election_timeout nor raft.snapshot_threshold, and does not hand over its leadership`,
      cure: upgradeCure,
      needsUpgrade: true,
    }
  return knownFaults({ version: said, knownFlags: null })
}

/** null when the release has none, or is unknown. */
export function knownFaults(build: Build): ConfigProblem | null {
  const age = ageOf(build)
  const faults = age === null ? [] : faultsOf(age)
  if (faults.length === 0) return null
  return {
    blocks: false,
    problem: `the binary is ${releaseInWords(build)}`,
    why: faults.join('; '),
    cure: upgradeCure,
    needsUpgrade: true,
  }
}
