import { guardFiles } from '../../../src/host/guard/member-guard.ts'
import { parentOf } from '../files.ts'
import type { SimHost } from '../host.ts'

/** The guard's files (src/evnode/guard/guard-start.sh). `filter` stands for its iptables rule, which a reboot takes too. */
const dirs = {
  checkpoint: 'kept',
  led: 'kept',
  booted: 'volatile',
  'catch-up': 'volatile',
  failures: 'volatile',
  filter: 'volatile',
} as const

type Name = keyof typeof dirs

const pathOf = ({ spec }: SimHost, name: Name): string => `${guardFiles(spec)[dirs[name]]}/${name}`

export const isNoted = (host: SimHost, name: Name): boolean => host.files.exists(pathOf(host, name))

export function note(host: SimHost, name: Name, value = 0): void {
  const path = pathOf(host, name)
  host.files.makeDirs(parentOf(path))
  host.files.write(path, String(value))
}

export const forget = (host: SimHost, name: Name): void => host.files.remove(pathOf(host, name))

/** The height that both databases have on the disk; 0 without a guard. */
export const checkpointOn = (host: SimHost): number =>
  Number(host.files.read(pathOf(host, 'checkpoint')) ?? 0)

/** The guard does nothing while the single sequencer may start. */
export const isSingle = ({ files, spec }: SimHost): boolean =>
  files.exists(`${spec.paths.evha}/permits/single`)
