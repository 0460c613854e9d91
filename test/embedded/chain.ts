// Settings of a lab's chain.

import { readFileSync, writeFileSync } from 'node:fs'
import { makesBlocks } from '../site/blocks.ts'
import { runOnHost } from '../site/site.ts'
import type { Lab } from './lab.ts'

/** Changes the runbook's window settings, so that a test need not wait for the defaults. */
export function setWindow(lab: Lab, window: Readonly<Record<string, number>>): void {
  const text = readFileSync(lab.runbook, 'utf8')
  const lines = Object.entries(window).map(([key, value]) => `  ${key}: ${value}\n`)
  const without = Object.keys(window).reduce(
    (rest, key) => rest.replace(new RegExp(`^  ${key}: .*\\n`, 'm'), ''),
    text,
  )
  writeFileSync(
    lab.runbook,
    without.replace(/^window:\n/m, (line) => `${line}${lines.join('')}`),
  )
}

/** Two blocks a second, for tests in which a busy machine would not keep up with ten. */
export async function slowDown(lab: Lab): Promise<void> {
  await runOnHost(
    lab,
    'node-1',
    `sed -i 's/block_time 100ms/block_time 500ms/' etc/systemd/system/ev-node.service
systemctl daemon-reload; systemctl restart ev-node.service`,
  )
  await makesBlocks(lab, 'node-1')
}
