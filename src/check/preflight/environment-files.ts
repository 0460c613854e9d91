import { reads, script } from '../../base/command.ts'
import { type EnvironmentFile, environmentFiles } from '../../evnode/unit/environment.ts'
import type { Unit } from '../../evnode/unit/unit.ts'
import { digests, readDigests } from '../../host/files/files.ts'
import { blocks, type Finding, warns } from '../../step-kit/finding.ts'
import { onEach, runOk } from '../../step-kit/run-command.ts'
import type { Host, StepContext } from '../../step-kit/step.ts'
import { writableEnvironment } from './as-member/writable-environment.ts'

/** What the live unit's environment files mean for the cluster. */
export interface EnvironmentInspection {
  /** The variable names that the source's files set. */
  readonly names: readonly string[]
  readonly findings: readonly Finding[]
}

/**
 * Members get the unit of the source with its EnvironmentFile= lines, so evha brings each file to the hosts that lack
 * it. The files may hold secrets, so only names and digests are read here.
 */
export async function inspectEnvironment(context: StepContext, unit: Unit): Promise<EnvironmentInspection> {
  const files = environmentFiles(unit)
  const { source, nodes, peers } = context
  const isUnclear = ({ path }: EnvironmentFile) => /[*?[%]/.test(path)
  const unclear = files.filter(isUnclear).map(({ path }) =>
    blocks('environment-pattern', source.spec.name, {
      what: `the unit has EnvironmentFile=${path}, a pattern`,
      why: 'evha must know which files the members need',
      cure: 'name each file on a separate line',
      evidence: `systemctl cat ${source.spec.unit}`,
    }),
  )
  const plain = files.filter((file) => !isUnclear(file))
  const writable = (await Promise.all(nodes.map((host) => writableEnvironment(context, host, unit)))).flat()
  if (plain.length === 0) return { names: [], findings: [...unclear, ...writable] }
  const paths = plain.map(({ path }) => path)
  const names = await runOk(context, source, environmentNames(paths))
  const found = await onEach(nodes, async (host) => readDigests(await runOk(context, host, digests(paths))))
  const here = found[source.spec.name] ?? new Map<string, string>()
  const gone = plain.filter(({ path, optional }) => !optional && !here.has(path))
  const findings = [
    ...gone.map(({ path }) => missing(source, path)),
    ...peers.flatMap((peer) =>
      paths.flatMap((path) =>
        different(peer, source, path, here.get(path), found[peer.spec.name]?.get(path)),
      ),
    ),
  ]
  return { names: names.split('\n').filter(Boolean), findings: [...unclear, ...findings, ...writable] }
}

const missing = ({ spec }: Host, path: string) =>
  blocks('environment-missing', spec.name, {
    what: `${path} is not there`,
    why: `the unit reads its environment from it; without it ${spec.unit} and the members cannot start`,
    cure: `restore the file, or take its line out of ${spec.unit} if the node does not need it`,
    evidence: `sha256sum ${path} finds no file`,
  })

/** A peer without the file gets it; a peer may need its own version. */
function different(
  peer: Host,
  source: Host,
  path: string,
  here: string | undefined,
  there: string | undefined,
): Finding[] {
  if (there === undefined || here === there) return []
  return [
    warns('environment-differs', peer.spec.name, {
      what: `${path} differs from the one on ${source.spec.name}`,
      why: 'the members would run with different settings',
      cure: `compare the two; if they must be the same, copy ${path} from ${source.spec.name}, with its owner and mode`,
      evidence: `sha256 ${there.slice(0, 12)}… there, ${here === undefined ? 'none' : `${here.slice(0, 12)}…`} on ${source.spec.name}`,
    }),
  ]
}

/** Prints the names that files of `KEY=value` lines set, never a value. */
const environmentNames = (paths: readonly string[]) =>
  reads(
    'read the names in the environment files',
    script(
      `for file in "$@"; do
  if [ -f "$file" ]; then sed -nE 's/^[[:space:]]*(export[[:space:]]+)?([^#;=[:space:]]+)[[:space:]]*=.*/\\2/p' "$file"; fi
done`,
      ...paths,
    ),
  )
