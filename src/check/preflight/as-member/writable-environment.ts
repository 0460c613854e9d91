// systemd runs the fence and the guard as root, with the variables of the node's unit. LD_PRELOAD and BASH_ENV run code there.

import { resolve } from 'node:path/posix'
import { reads, script } from '../../../base/command.ts'
import { workingDirectory } from '../../../evnode/config/effective.ts'
import { daStartDir, daStartFile } from '../../../evnode/unit/da-start.ts'
import { environmentFiles } from '../../../evnode/unit/environment.ts'
import type { Unit } from '../../../evnode/unit/file.ts'
import { variable } from '../../../evnode/unit/surroundings.ts'
import { blocks, type Finding } from '../../../step-kit/finding.ts'
import { runOk } from '../../../step-kit/run-command.ts'
import type { CommonContext, Host } from '../../../step-kit/step.ts'

/** A file or a directory that decides what root runs, and the setting that names it. */
interface Trusted {
  readonly path: string
  readonly namedBy: string
}

function trustedBy(unit: Unit, { spec }: Host): Trusted[] {
  const start = workingDirectory(unit)
  const named = (namedBy: string, paths: readonly string[]) =>
    paths.map((path) => ({ path: resolve('/', start, path), namedBy }))
  const words = (name: string, separator: RegExp) =>
    variable(unit, name) === '' ? [] : variable(unit, name).split(separator)
  const files = environmentFiles(unit).map(({ path }) => path)
  return [
    ...named(
      'EnvironmentFile=',
      files.filter((path) => path !== daStartFile(daStartDir(spec))),
    ),
    ...named('BASH_ENV', words('BASH_ENV', /\n/)),
    ...['LD_LIBRARY_PATH', 'GCONV_PATH'].flatMap((name) => named(name, words(name, /[:;]/))),
    // The loader looks for a bare name in the directories of its libraries.
    ...['LD_PRELOAD', 'LD_AUDIT'].flatMap((name) =>
      named(
        name,
        words(name, /[: ]/).filter((word) => word.includes('/')),
      ),
    ),
  ]
}

/** Prints the login's ids. Then, for the path as written and without links, a line for it and for each directory above. */
const inspectOwners = (path: string) =>
  reads(
    `see who can write ${path}`,
    script(
      `echo "$(id -u):$(id -g)"
for at in "$1" "$(readlink -f "$1" || :)"; do
  while [ -n "$at" ]; do
    if [ -e "$at" ]; then echo "$(stat -L -c '%a %u:%g' "$at") $at"; else echo absent; fi
    at=\${at%/*}
  done
done`,
      path,
    ),
  )

/** The first place in that output through which another user can change the path; null when there is none. */
export function writableIn(printed: string): string | null {
  const [login = '', ...lines] = printed.split('\n')
  // Without root, as in the lab, the login has root's part.
  const [ownUser, ownGroup] = login.split(':')
  const found = lines.find((line, k) => {
    const [, octal, user, group] = /^(\d+) (\d+):(\d+) /.exec(line) ?? []
    if (octal === undefined) return false
    if (user !== '0' && user !== ownUser) return true
    const mode = Number.parseInt(octal, 8)
    // In a sticky directory nobody can replace another user's file, but anybody can make a missing one.
    const protectsEntry = (mode & 0o1000) !== 0 && lines[k - 1]?.includes(`${line.replace(/^\S+ \S+/, '')}/`)
    const isOpen = (mode & 0o002) !== 0 || ((mode & 0o020) !== 0 && group !== '0' && group !== ownGroup)
    return isOpen && !protectsEntry
  })
  return found?.replace(/^(\d+) (\S+) (.*)$/, '$3 has the mode $1, and belongs to $2') ?? null
}

/** Blocks where somebody other than root could change the variables that evha's root programs get from this unit. */
export async function writableEnvironment(
  context: CommonContext,
  host: Host,
  unit: Unit,
): Promise<Finding[]> {
  const found = trustedBy(unit, host).map(async ({ path, namedBy }) => {
    const writable = writableIn(await runOk(context, host, inspectOwners(path)))
    if (writable === null) return []
    return blocks('environment-writable', host.spec.name, {
      what: `somebody other than root can write ${path}, which ${namedBy} in ${host.spec.unit} names`,
      why: "evha's fence and guard run as root with the unit's variables, so that user could become root",
      cure: `let only root write it and the directories above it. Or copy it to such a place, as /etc/default, name the copy in ${namedBy}, and type: systemctl daemon-reload`,
      evidence: writable,
    })
  })
  return (await Promise.all(found)).flat()
}
