// A lab whose DA has Celestia's manners.

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { labControl } from '../../lab/control.ts'
import type { DaManner } from '../../lab/da/methods.ts'
import { type ConfigChanges, mergeConfig } from '../../src/evnode/config/config.ts'
import { includesHead } from '../site/blocks.ts'
import { runOnHost } from '../site/site.ts'
import type { Lab } from './lab.ts'

export const configFile = (lab: Lab, node: string) =>
  join(lab.root, node, 'var/lib/ev-node/config/evnode.yaml')

/** Changes DA's manner, and returns its head. */
export const daBecomes = async (lab: Lab, manner: Partial<DaManner> = {}) =>
  Number(await labControl(lab.stateDir, 'da', '', [JSON.stringify(manner)]))

/** Restarts the sequencer with other settings, and with the lab's DA blocks of one second. */
export async function sequencerWith(lab: Lab, settings: ConfigChanges = {}): Promise<void> {
  const file = configFile(lab, 'node-1')
  writeFileSync(
    file,
    mergeConfig(readFileSync(file, 'utf8'), {
      'da.block_time': '1s',
      'da.batch_max_delay': '3s',
      ...settings,
    }).text,
  )
  await runOnHost(lab, 'node-1', 'systemctl restart ev-node.service')
  await includesHead(lab, ['node-1'])
}
