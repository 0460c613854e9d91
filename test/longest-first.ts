import { readFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { BaseSequencer, type TestSpecification } from 'vitest/node'

const recorded = JSON.parse(readFileSync(join(import.meta.dirname, 'durations.json'), 'utf8')) as Record<
  string,
  Record<string, number>
>

/** The seconds of each file that takes one or more, by its path in the repository. script/durations.mjs records them. */
export const durations: ReadonlyMap<string, number> = new Map(
  Object.entries(recorded).map(([file, tests]) => [
    file,
    Object.values(tests).reduce((sum, one) => sum + one, 0),
  ]),
)

/** A file with processes of its own that has no record yet takes about this long. */
const usualSeconds: Readonly<Record<string, number>> = { lab: 120, hosts: 300, conformance: 120 }

/** Starts with the long files, because one that starts last delays the end. */
export class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const secondsOf = ({ moduleId, project }: TestSpecification) =>
      durations.get(relative(this.ctx.config.root, moduleId)) ?? usualSeconds[project.name] ?? 0
    return (await super.sort(files)).sort((one, other) => secondsOf(other) - secondsOf(one))
  }
}
