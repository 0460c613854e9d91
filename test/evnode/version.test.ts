import { expect, test } from 'vitest'
import { binaryProblem, neededFlags, readVersion, versionProblem } from '../../src/evnode/version.ts'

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
])('%s is reported, and blocks: %s', (version, blocks) => {
  expect(versionProblem(`evolve version: ${version}`)).toMatchObject({
    blocks,
    problem: `the binary is ${version}`,
  })
})

test.each(['v1.2.3', 'v1.2.10', 'v1.10.0', 'v2.0.0'])('there is no finding for %s', (version) => {
  expect(versionProblem(`evolve version: ${version}`)).toBeNull()
})

test("the node's abilities decide, whatever version it prints", () => {
  const others = ['core/v1.1.0', 'evolve version: v1.0.0', unstamped, '']
  expect(others.map((said) => binaryProblem(said, neededFlags))).toEqual([null, null, null, null])
  expect(binaryProblem(real, [neededFlags[0]])).toMatchObject({
    blocks: true,
    problem: 'the binary does not know --evnode.raft.snapshot_threshold',
  })
  expect(binaryProblem('evolve version: v1.0.0', null)).toMatchObject({ blocks: true })
})
