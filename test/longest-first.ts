import { BaseSequencer, type TestSpecification } from 'vitest/node'

/**
 * The files with long tests, longest first. A new machine has no other record, and a long test that starts last delays
 * the end.
 */
const long = [
  'test/crash/',
  'test/embedded/cut-off',
  'test/embedded/adopt',
  'test/embedded/half-done',
  'test/embedded/kms',
  'test/embedded/repair',
  'test/embedded/rehearse',
  'test/conformance/',
  'test/embedded/',
  'test/sim/sim.test',
  'test/openssh/',
  'test/journal/lease',
  'test/hosts/fixes/cluster',
  'test/hosts/lost',
  'test/hosts/compose',
  'test/hosts/replace',
  'test/hosts/rehearse',
  'test/hosts/cluster',
  'test/lab/standin/',
  'test/remote/ssh',
  'test/machine/proof/',
]

/** Starts with the long files, so that the short ones fill the remaining time. */
export class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const sorted = await super.sort(files)
    const rank = ({ moduleId }: TestSpecification) => {
      const at = long.findIndex((place) => moduleId.includes(place))
      return at === -1 ? long.length : at
    }
    return sorted
      .map((file, k) => ({ file, k }))
      .sort((a, b) => rank(a.file) - rank(b.file) || a.k - b.k)
      .map(({ file }) => file)
  }
}
