import { readConfig } from '../../src/evnode/config/config.ts'
import { refusedBy } from '../../src/evnode/on-host/namespace-record.ts'
import { recordPath } from '../../src/host/fence/member-fence.ts'
import { configPath } from '../../src/host/systemd/unit-files.ts'
import type { SimHost } from './host.ts'

/** Whether the member's fence refuses a start for the namespaces in evnode.yaml. member-fence.test.ts tries the real one. */
export function isFencedOut({ name, files, spec }: SimHost): boolean {
  const [recorded, configText] = [files.read(recordPath(spec)) ?? '', files.read(configPath(spec)) ?? '']
  try {
    return refusedBy({ name, recorded, agreed: readConfig(configText).agreed }).length > 0
  } catch {
    // The node itself ends at a file that cannot be read.
    return false
  }
}
