import { type Command, changes, reads, script, sh } from '../../base/command.ts'
import { dataDirName } from '../../evnode/home.ts'
import { lastFatalError, readLog } from '../../evnode/log/logs.ts'
import { databaseMark } from '../../evnode/store/store.ts'
import { containerDir } from '../../host/container/compose-file.ts'
import { memberContainer } from '../../host/container/launcher.ts'
import { lockDir } from '../../host/files/tree.ts'
import { parts } from '../../host/inspect.ts'
import { stateOption } from '../../host/systemd/systemd.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { warmUpHome, warmUpPermit, warmUpUnit } from './place.ts'

/**
 * Gives the permit and starts the full node, unless this host's member runs, because only one node may drive a client.
 */
export const startFullNode = (spec: NodeSpec): Command =>
  changes(
    `give the permit and start ${warmUpUnit(spec)}`,
    script(
      `. refuse-beside.sh
. unit-control.sh
beside "$1"
mkdir -p "\${3%/*}"
: > "$3"
start_unit "$2"`,
      spec.unit,
      warmUpUnit(spec),
      warmUpPermit(spec),
    ),
  )

/**
 * Removes the permit and ends the full node; prints the state of its unit. `kill` is for the window: a clean stop takes
 * seconds, and the store is thrown away anyway.
 */
export const endFullNode = (spec: NodeSpec, how: 'kill' | 'stop'): Command =>
  changes(
    `${how} ${warmUpUnit(spec)}`,
    sh('end-full-node.sh', {
      unit: warmUpUnit(spec),
      permit: warmUpPermit(spec),
      how,
      binary: spec.binary,
      member: memberContainer(containerDir(spec)),
      home: warmUpHome(spec.home),
      state: stateOption,
    }),
    { timeoutMs: 60_000 },
  )

/** Exists while the full node's store is an incomplete copy. */
const halfMark = (spec: NodeSpec) => `${warmUpHome(spec.home)}/half-copied`

/** Prints `there`, `half` or `none` for the full node's store. */
export const inspectStore = (spec: NodeSpec): Command =>
  reads(
    'see whether the full node has a store',
    script(
      'if [ -e "$1" ]; then echo half; elif [ -e "$2" ]; then echo there; else echo none; fi',
      halfMark(spec),
      `${lockDir({ ...spec, home: warmUpHome(spec.home) })}/${databaseMark}`,
    ),
  )

/**
 * Replaces the full node's store by a copy of the seed, with shared disk blocks where possible. An interrupted copy is
 * continued by the next pass.
 */
export const installFromSeed = (spec: NodeSpec, user: string): Command =>
  changes(
    'install a copy of the seed as the store of the full node',
    sh('install-from-seed.sh', {
      home: warmUpHome(spec.home),
      seed: spec.home,
      dir: dataDirName,
      half: halfMark(spec),
      user,
    }),
    { timeoutMs: 6 * 3_600_000 },
  )

export const markStoreComplete = (spec: NodeSpec): Command =>
  changes('note that the store of the full node is whole', script('rm -f -- "$1"', halfMark(spec)))

/** Enough lines for the end of a node and Go's output after it. */
const linesMax = 300

/**
 * Shows the full node's state, how often it has ended, and its last log lines over all starts; read by
 * `readFullNodeInspection`.
 */
export const inspectFullNode = (spec: NodeSpec): Command =>
  reads(
    `read the progress of ${warmUpUnit(spec)}`,
    script(
      `systemctl show "$1" --property=ActiveState,NRestarts
echo --
. journal.sh
journal --no-pager --quiet -o short-unix -n ${linesMax} -u "$1"`,
      warmUpUnit(spec),
    ),
  )

export interface FullNodeInspection {
  readonly isUp: boolean
  /** How often systemd has restarted it. */
  readonly ends: number
  /** Its last error; '' when the journal has none. */
  readonly lastFatalError: string
}

export function readFullNodeInspection(text: string): FullNodeInspection {
  const [shown = '', log = ''] = parts(text, 2)
  return {
    isUp: !/^ActiveState=(inactive|failed)$/m.test(shown),
    ends: Number(/^NRestarts=(\d+)$/m.exec(shown)?.[1] ?? 0),
    lastFatalError: lastFatalError(readLog(log)),
  }
}
