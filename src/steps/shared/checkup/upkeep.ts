import { reads, script } from '../../../base/command.ts'
import { homeFiles } from '../../../evnode/home.ts'
import type { NodeSpec } from '../../../runbook/node-spec.ts'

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
}

export const inspectUpkeep = (spec: NodeSpec) =>
  reads(
    `look at restarts, disk and clock of ${spec.unit}`,
    script(
      `. now.sh
echo "clock=$(now_ms)"
systemctl show "$1" --property=Restart,UnitFileState,NRestarts,StartLimitIntervalUSec,StartLimitBurst
echo "data=$(du -s -L --block-size=1 "$2" | cut -f 1)"
echo "free=$(df -P -B 1 "$2" | tail -n 1 | awk '{print $4}')"`,
      spec.unit,
      homeFiles(spec.home).data,
    ),
    // A store of hundreds of GB has thousands of files.
    { timeoutMs: 60_000 },
  )

export function readUpkeep(text: string): Upkeep {
  const values = new Map(text.split('\n').map((line) => [line.split('=', 1)[0], line.replace(/^[^=]*=/, '')]))
  const value = (key: string) => values.get(key) ?? ''
  return {
    restart: value('Restart'),
    unitFileState: value('UnitFileState'),
    restarts: Number(value('NRestarts')) || 0,
    limitInterval: value('StartLimitIntervalUSec'),
    limitBurst: value('StartLimitBurst'),
    dataBytes: Number(value('data')) || 0,
    freeBytes: Number(value('free')) || 0,
    clockMs: Number(value('clock')) || 0,
  }
}
