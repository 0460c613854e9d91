import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { LoadedRunbook } from '../../src/runbook/load.ts'
import { proxyUnit } from '../../src/traffic/route-units.ts'
import type { Host } from '../host.ts'
import { systemctl } from '../systemd/systemctl.ts'

/** Starts the lab's proxy with the files that `evha check --fix` would install, so that users can send from the first block on. */
export async function startProxy(host: Host, runbook: LoadedRunbook): Promise<void> {
  const { route, hosts } = runbook.traffic
  const [spec] = hosts
  if (route === null || spec === undefined) throw new Error('the runbook of the lab has no proxy')
  const { unit, files } = proxyUnit({ runbook, route, loopback: null, isLazy: false }, spec, {
    path: join(host.files.bin, 'haproxy'),
    hasIpv6: false,
  })
  for (const { path, text } of files) {
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, text)
  }
  await systemctl(host, ['enable', '--now', unit])
}
