import type { ConfigProblem } from './config/problems.ts'

/** The version of a binary by its `version` command. */
export type BinaryVersion =
  | { readonly kind: 'release'; readonly text: string; readonly atLeast: (wanted: string) => boolean }
  /** Built without version stamps, so the node itself does not know (node.md: Version). */
  | { readonly kind: 'unstamped' }

/** The first version with the Raft flags that evha writes (node.md: Version). */
const oldestVersion = 'v1.1.1'
/** The version on which all facts here were seen or read (node.md: Version). */
export const knownVersion = 'v1.2.3'

export const upgradeCure = `get ev-node ${knownVersion}`

/** After the restart of its sequencer such a node may get no block for minutes (node.md: Version). */
export const oldFullNodes =
  'give your full nodes the new version too: one of v1.0.0 does not dial a restarted sequencer again'

/** Reads the output of `version`: `evolve version: v1.2.3`, or an error that no version is set. */
export function readVersion(said: string): BinaryVersion {
  const [, text, ...numbers] =
    /(?:version:?|ev-node)\s+(v?(\d{1,6})\.(\d{1,6})\.(\d{1,6})[\w.+-]{0,60})/i.exec(said) ?? []
  if (text === undefined) return { kind: 'unstamped' }
  return { kind: 'release', text, atLeast: (wanted) => notBefore(numbers.map(Number), wanted) }
}

function notBefore(numbers: readonly number[], wanted: string): boolean {
  const limits = wanted.slice(1).split('.').map(Number)
  const at = limits.findIndex((limit, k) => limit !== numbers[k])
  return at === -1 || (numbers[at] ?? 0) > (limits[at] ?? 0)
}

/** Faults that matter to a cluster, each with the release that fixed it (node.md: Version). */
const faults = [
  [
    'v1.1.3',
    'its transaction queue has no acknowledgement, so a crash can lose transactions or run them twice',
  ],
  ['v1.1.4', "without a WebSocket to DA it does not follow DA, so a member's DA-included height stops"],
  ['v1.2.3', 'P2P fails for large blocks, so full nodes and late members fall behind'],
] as const

/** The release of a node that can be a member; null when it is unknown. An older number belongs to another module. */
export function releaseOf(
  said: string,
): { readonly text: string; readonly faults: readonly string[] } | null {
  const version = readVersion(said)
  if (version.kind === 'unstamped' || !version.atLeast(oldestVersion)) return null
  const open = faults.filter(([fixed]) => !version.atLeast(fixed))
  return { text: version.text, faults: open.map(([fixed, says]) => `${says} (fixed in ${fixed})`) }
}

/** A sentence for a release after the tested one; else null. */
export function newerThanTested(said: string): string | null {
  const version = readVersion(said)
  const next = knownVersion.replace(/\d+$/, (patch) => String(Number(patch) + 1))
  if (version.kind === 'unstamped' || !version.atLeast(next)) return null
  return `the binary is ${version.text}, and this evha was tested with ev-node ${knownVersion}`
}

/** The version for a line of `check`. */
export function versionInWords(said: string): string {
  const release = releaseOf(said)
  if (release === null)
    return `unknown: the binary names no release of ev-node; releases before ${knownVersion} have known faults`
  return `${release.text}, known faults that a later release fixed: ${release.faults.length || 'none'}`
}

/** The newest flags of `start` that members need (node.md: Version). */
export const neededFlags = ['evnode.raft.election_timeout', 'evnode.raft.snapshot_threshold'] as const

/** Older builds also fall back to HTTP, but then read nothing from DA (node.md: Polling DA). */
export const pollsSince = 'v1.1.4'
/** That release brought no new flag. This one came with the next. */
const flagAfterPolling = 'evnode.node.promotable'

/** The flags that evha looks for in `start --help`. */
export const askedFlags = [...neededFlags, flagAfterPolling] as const

/** What a binary says about itself. `knownFlags` is null when it lists no flag of a node. */
export interface Build {
  readonly version: string
  readonly knownFlags: readonly string[] | null
}

/** Whether a build follows DA without a WebSocket. Its flags count first, because its version may be its application's. */
export function canPoll({ version, knownFlags }: Build): boolean {
  if (knownFlags?.includes(flagAfterPolling) === true) return true
  const said = readVersion(version)
  return (
    said.kind === 'release' && said.atLeast(pollsSince) && (knownFlags === null || !said.atLeast('v1.2.0'))
  )
}

/**
 * The problem of a binary; null when none is known. `start --help` decides, because some builds report the versions of
 * other modules, or none (node.md: Version). `known` are the flags of `askedFlags` in its output, null when it lists
 * no flag of a node; only then does the version count. A separate check compares the digests on all nodes.
 */
export function binaryProblem(said: string, known: readonly string[] | null): ConfigProblem | null {
  if (known === null) return versionProblem(said)
  const lacking = neededFlags.filter((flag) => !known.includes(flag))
  if (lacking.length === 0) return knownFaults(said)
  return {
    blocks: true,
    problem: `the binary does not know --${lacking.join(' and --')}`,
    why: 'a node that can be a cluster member has them: its `start --help` lists them',
    cure: upgradeCure,
  }
}

/** By its version alone. */
export function versionProblem(said: string): ConfigProblem | null {
  const version = readVersion(said)
  if (version.kind === 'unstamped')
    return {
      blocks: false,
      problem: 'the binary reports neither its version nor its flags',
      why: `evha knows the node as of ${knownVersion}; before ${oldestVersion} it cannot be a cluster member`,
      cure: 'see which version it was built from; evha compares the binaries by their sha256',
    }
  if (!version.atLeast(oldestVersion))
    return {
      blocks: true,
      problem: `the binary is ${version.text}`,
      why: `before ${oldestVersion} a node knows neither raft.election_timeout nor raft.snapshot_threshold, and does not hand over its leadership`,
      cure: upgradeCure,
    }
  return knownFaults(said)
}

/** null when the release has none, or is unknown. */
export function knownFaults(said: string): ConfigProblem | null {
  const release = releaseOf(said)
  if (release === null || release.faults.length === 0) return null
  return {
    blocks: false,
    problem: `the binary is ${release.text}`,
    why: release.faults.join('; '),
    cure: upgradeCure,
  }
}
