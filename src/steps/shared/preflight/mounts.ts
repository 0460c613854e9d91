import { reads, sh } from '../../../base/command.ts'
import { homeFiles } from '../../../evnode/home.ts'
import { blocks, type Finding } from '../finding.ts'
import { runOk } from '../run-command.ts'
import type { CommonContext, Host } from '../step.ts'

/** Volumes that should hold the node's files and are not mounted. Whatever is written there lands on the disk below. */
export async function mountFindings(context: CommonContext, host: Host): Promise<Finding[]> {
  const { name, home, raftDir } = host.spec
  const find = reads(
    'look for volumes that are not mounted',
    sh(
      'find-missing-mounts.sh',
      { table: '/etc/fstab', mounted: '/proc/self/mounts' },
      homeFiles(home).data,
      raftDir,
    ),
  )
  const missing = (await runOk(context, host, find)).split('\n').filter(Boolean)
  return missing.map((at) =>
    blocks(
      name,
      `the volume at ${at} is not mounted`,
      "the node's files belong on it, and new ones would land on the disk below",
      `attach the volume, then on ${name}: mount ${at}`,
      `/etc/fstab names ${at}, and /proc/self/mounts does not`,
    ),
  )
}
