import { guardFiles } from '../../../src/host/guard/member-guard.ts'
import type { Sim } from '../sim.ts'

export function takeGuardsOut({ hosts }: Sim): void {
  for (const { files, spec, systemd } of hosts) {
    const { dropIn, spare, guard, kept, volatile } = guardFiles(spec)
    const watch = systemd.service(guard)
    if (watch !== null) systemd.stop(watch)
    for (const path of [dropIn, spare, kept, volatile]) files.remove(path)
    systemd.reload()
  }
}
