import { reads, script } from '../../../base/command.ts'
import { homeFiles } from '../../../evnode/home.ts'
import type { NodeSpec } from '../../../runbook/node-spec.ts'
import { measurements, type Unmeasured } from '../host/measured.ts'

/** What a member needs to keep running for months: its unit's restarts, its disk, its clock. */
export interface Upkeep {
  /** `Restart=` of the unit. */
  readonly restart: string
  /** `enabled` when a reboot starts it. */
  readonly unitFileState: string
  /** How often systemd has restarted it. */
  readonly restarts: number
  /**
   * More starts than `limitBurst` within this time leave it down; '0' when there is no limit, '' when the host does not
   * report it.
   */
  readonly limitInterval: string
  readonly limitBurst: string
  /** Bytes of the node's data on the disk, without holes. */
  readonly dataBytes: number
  readonly freeBytes: number
  /** Epoch ms by the host's clock. */
  readonly clockMs: number
  /** Why a number above is NaN. */
  readonly unmeasured?: readonly Unmeasured[]
}

export const inspectUpkeep = (spec: NodeSpec) =>
  reads(
    `look at restarts, disk and clock of ${spec.unit}`,
    script(
      `. measure.sh
. now.sh
echo "clock=$(now_ms 2>&1 | head -n 1)"
systemctl show "$1" --property=Restart,UnitFileState,NRestarts,StartLimitIntervalUSec,StartLimitBurst
echo "data=$(used --block-size=1 "$2")"
echo "free=$(free_bytes "$2")"`,
      spec.unit,
      homeFiles(spec.home).data,
    ),
    // A store of hundreds of GB has thousands of files.
    { timeoutMs: 60_000 },
  )

export function readUpkeep(text: string): Upkeep {
  const values = new Map(text.split('\n').map((line) => [line.split('=', 1)[0], line.replace(/^[^=]*=/, '')]))
  const value = (key: string) => values.get(key) ?? ''
  const { number, unmeasured } = measurements()
  return {
    restart: value('Restart'),
    unitFileState: value('UnitFileState'),
    restarts: Number(value('NRestarts')) || 0,
    limitInterval: value('StartLimitIntervalUSec'),
    limitBurst: value('StartLimitBurst'),
    dataBytes: number('the size of its data', value('data')),
    freeBytes: number('the free space for its data', value('free')),
    clockMs: number('its clock', value('clock')),
    unmeasured,
  }
}
