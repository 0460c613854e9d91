import { reads, script } from '../../base/command.ts'
import { homeFiles } from '../../evnode/home.ts'
import { measurements } from '../../host/measured.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import type { Upkeep } from '../snapshot.ts'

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
