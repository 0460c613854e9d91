import { expect, test } from 'vitest'
import {
  askedFlags,
  type Build,
  binaryProblem,
  isAtLeast,
  isDowngrade,
  knownFaults,
  neededFlags,
  newerThanTested,
  readVersion,
  releaseInWords,
  versionInWords,
  versionProblem,
} from '../../src/evnode/version.ts'

// The node's own output with blanks for newlines; the first two are from its source and its build.
const real = ' evolve version:  v1.2.3 evolve git sha:  74eccbac '
const unstamped =
  'Error: git SHA not set Usage:   testapp version [flags]  Flags:   -h, --help   help for version  '

test.each([
  [real, 'v1.2.3'],
  ['evolve version:  v1.2.3-1-g74eccbac', 'v1.2.3-1-g74eccbac'],
  ['evolve version:  1.10.0', '1.10.0'],
])('%s is a release', (said, text) => {
  expect(readVersion(said)).toMatchObject({ kind: 'release', text })
})

test.each([unstamped, '', 'exec format error', 'glibc 2.36.1 not found', 'evolve version: HEAD'])(
  '%j has no version: only a warning, because the digest is compared anyway',
  (said) => {
    expect(versionProblem(said)).toMatchObject({
      blocks: false,
      problem: expect.stringContaining('neither its version nor its flags'),
    })
  },
)

test.each([
  ['v0.9.9', true],
  ['v1.0.12', true],
  ['v1.1.0', true],
  ['v1.1.1', false],
  ['v1.2.2', false],
  ['v1.2.3', false],
  ['v1.5.0', false],
])('%s is reported, and blocks: %s', (version, blocks) => {
  expect(versionProblem(`evolve version: ${version}`)).toMatchObject({
    blocks,
    problem: `the binary is ${version}`,
  })
})

test.each(['v1.5.2', 'v1.6.0', 'v1.10.0', 'v2.0.0'])('there is no finding for %s', (version) => {
  expect(versionProblem(`evolve version: ${version}`)).toBeNull()
})

test("the node's abilities decide, whatever version it prints", () => {
  const others = ['core/v1.1.0', 'evolve version: v1.0.0', unstamped, '']
  expect(others.map((said) => binaryProblem(said, askedFlags))).toEqual([null, null, null, null])
  expect(binaryProblem(real, [neededFlags[0]])).toMatchObject({
    blocks: true,
    problem: 'the binary does not know --evnode.raft.snapshot_threshold',
  })
  expect(binaryProblem('evolve version: v1.0.0', null)).toMatchObject({ blocks: true })
})

/** The flags of `askedFlags` that each release lists, by its source. */
const flagCounts = {
  'v1.1.3': 2,
  'v1.2.3': 3,
  'v1.3.0': 4,
  'v1.4.0': 4,
  'v1.4.1': 5,
  'v1.5.0': 5,
  'v1.5.2': 6,
  'v1.6.0': 7,
}
type Name = keyof typeof flagCounts
const built = (name: Name, version = `evolve version: ${name}`): Build => ({
  version,
  knownFlags: askedFlags.slice(0, flagCounts[name]),
})
const bare = (name: Name) => built(name, unstamped)

test.each<[Build, string]>([
  [built('v1.5.0'), 'v1.5.0'],
  [bare('v1.1.3'), 'v1.1.1 or later, but before v1.2.0, by its flags'],
  [bare('v1.2.3'), 'v1.2.0 or later, but before v1.3.0, by its flags'],
  [bare('v1.5.0'), 'v1.4.1 or later, but before v1.5.2, by its flags'],
  [bare('v1.6.0'), 'v1.6.0 or later, by its flags'],
  // The number of an application.
  [built('v1.2.3', 'version: v3.0.0'), 'v1.2.0 or later, but before v1.3.0, by its flags'],
  [built('v1.6.0', 'version: v1.1.6'), 'v1.6.0 or later, by its flags'],
  [{ version: unstamped, knownFlags: null }, 'an unknown release'],
  [{ version: real, knownFlags: [] }, 'an unknown release'],
])('the age of %j is %s', (build, words) => expect(releaseInWords(build)).toBe(words))

test('a build that may be older than a release does not count as that release', () => {
  const builds = [built('v1.5.0'), bare('v1.5.2'), bare('v1.5.0'), built('v1.4.1', 'version: v1.5.0-rc.1')]
  expect(builds.map((build) => isAtLeast(build, 'v1.5.0'))).toEqual([true, true, false, false])
})

test.each<[Build, Build, boolean]>([
  [built('v1.6.0'), built('v1.2.3'), true],
  [bare('v1.6.0'), bare('v1.5.2'), true],
  [built('v1.5.0'), built('v1.4.1'), true],
  [built('v1.5.0'), bare('v1.4.1'), false],
  [built('v1.2.3'), built('v1.6.0'), false],
  [built('v1.6.0'), bare('v1.6.0'), false],
  [built('v1.2.3', 'version: v3.0.0'), built('v1.6.0'), false],
])('from %j to %j is a downgrade: %j', (present, next, is) => expect(isDowngrade(present, next)).toBe(is))

test('the faults that later releases fixed are named, and those that flags leave open are marked', () => {
  expect(versionProblem('evolve version: v1.1.3')?.why).toMatch(
    /^without a WebSocket to DA.*v1\.1\.4\); P2P fails.*v1\.2\.3\);.*\(fixed in v1\.5\.2\)$/,
  )
  expect(knownFaults(bare('v1.4.0'))?.why).toMatch(
    /^anybody can crash.* \(unless it is v1\.4\.0 or later\); a follower loses.* \(fixed in v1\.5\.0\)/,
  )
  expect(knownFaults(bare('v1.2.3'))?.cure).toBe('get ev-node v1.6.0')
  expect(knownFaults(bare('v1.5.2'))).toBeNull()
})

test("the line of check says where evha's knowledge ends", () => {
  const later = built('v1.6.0', 'evolve version: v1.7.0')
  expect(
    [built('v1.2.3'), later, { version: 'evm version: v1.0.0', knownFlags: null }].map(versionInWords),
  ).toEqual([
    'v1.2.3; known faults that releases up to v1.6.0 have fixed: 6',
    'v1.7.0; evha knows no release after v1.6.0',
    'unknown: the binary names no release of ev-node; evha knows no release after v1.6.0',
  ])
  expect(newerThanTested(later)).toBe('the binary is v1.7.0, and this evha knows ev-node only up to v1.6.0')
  expect(newerThanTested(built('v1.2.3', 'version: v3.0.0'))).toBeNull()
})
