import { readFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { BaseSequencer, type TestSpecification } from 'vitest/node'

/** The seconds of each file that takes one or more, by its path in the repository. script/run-tests.mjs records them. */
export const durations: ReadonlyMap<string, number> = new Map(
  Object.entries(
    JSON.parse(readFileSync(join(import.meta.dirname, 'durations.json'), 'utf8')) as Record<string, number>,
  ),
)

/** Starts with the long files, because one that starts last delays the end. */
export class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const secondsOf = ({ moduleId }: TestSpecification) =>
      durations.get(relative(this.ctx.config.root, moduleId)) ?? 0
    return (await super.sort(files)).sort((one, other) => secondsOf(other) - secondsOf(one))
  }
}
