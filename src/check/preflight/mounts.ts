import { reads, script } from '../../base/command.ts'
import { homeFiles } from '../../evnode/home.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { blocks, type Finding } from '../../step-kit/finding.ts'
import { runOk } from '../../step-kit/run-command.ts'
import type { CommonContext, Host } from '../../step-kit/step.ts'

/** A volume that should hold files of the node and is not mounted. Whatever is written there lands on the disk below. */
export interface Unmounted {
  readonly at: string
  /** The table or the mount unit that names it. */
  readonly file: string
}

export function findUnmounted({ home, raftDir, paths }: NodeSpec) {
  const { configDir, data } = homeFiles(home)
  return reads(
    'look for volumes that are not mounted',
    script(
      '. find-missing-mounts.sh\nmissing_mounts /etc/fstab /proc/self/mounts "$@"',
      paths.units,
      configDir,
      data,
      raftDir,
    ),
  )
}

export const readUnmounted = (text: string): Unmounted[] =>
  [...text.matchAll(/^unmounted (.*)\t(.*)$/gm)].map(([, at = '', file = '']) => ({ at, file }))

/** `hasStore`: the host has a store, and a mount might hide it from a node that runs. */
export const unmountedFindings = (
  name: string,
  all: readonly Unmounted[] = [],
  hasStore = false,
): Finding[] =>
  all.map(({ at, file }) =>
    blocks('volume-unmounted', name, {
      what: `the volume at ${at} is not mounted`,
      why: "the node's files belong on it, and new ones would be written to the disk under the mount point",
      cure: `${hasStore ? `a mount hides what lies at ${at} now: if the node needs that, take the volume out of ${file}; otherwise ` : ''}attach the volume, then on ${name}: ${file.endsWith('mount') ? 'systemctl start' : 'mount'} ${at}`,
      evidence: `${file} names ${at}, and /proc/self/mounts does not`,
    }),
  )

export async function mountFindings(context: CommonContext, host: Host): Promise<Finding[]> {
  const printed = await runOk(context, host, findUnmounted(host.spec))
  return unmountedFindings(host.spec.name, readUnmounted(printed))
}
