import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { expect } from 'vitest'
import type { Lab } from './lab.ts'

/** Adds a drop-in to the live sequencer's unit, and restarts it. */
export async function restartedWith(lab: Lab, settings: string): Promise<void> {
  const dropIns = `${lab.root}/node-1/etc/systemd/system/ev-node.service.d`
  mkdirSync(dropIns, { recursive: true })
  writeFileSync(`${dropIns}/own.conf`, `[Service]\n${settings}\n`)
  const { code, stderr } = await lab.on(
    'node-1',
    'systemctl daemon-reload && systemctl restart ev-node.service',
  )
  expect(code, stderr).toBe(0)
}

/** Restarts the sequencer so that it makes an empty block only once in this interval. */
export function restartedLazily(lab: Lab, interval: string): Promise<void> {
  const unit = readFileSync(`${lab.root}/node-1/etc/systemd/system/ev-node.service`, 'utf8')
  const [start = ''] = /^ExecStart=(?:.*\\\n)*.*$/m.exec(unit) ?? []
  return restartedWith(
    lab,
    `ExecStart=\n${start} --evnode.node.lazy_mode --evnode.node.lazy_block_interval ${interval}`,
  )
}
