// What users of the sequencer notice: where its members listen, and whether their transactions still arrive.
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { mergeConfig, readConfig } from '../../src/evnode/config/config.ts'
import type { CheckReport } from '../../src/run/api.ts'
import { confirm, migrate, pause, withLab } from './lab.ts'

async function freePorts(count: number): Promise<number[]> {
  const servers = Array.from({ length: count }, () => createServer().listen(0, '127.0.0.1'))
  await Promise.all(servers.map((server) => once(server, 'listening')))
  const ports = servers.map((server) => (server.address() as AddressInfo).port)
  await Promise.all(servers.map((server) => once(server.close(), 'close')))
  return ports
}

test(
  'a wildcard survives migrate and repair; check names the address of the application, and finish the empty blocks',
  { tags: 'shard-5' },
  () =>
    withLab(3, async (lab) => {
      const [first, second, third] = lab.hosts
      const [one, two, kv] = await freePorts(3)
      const configOf = (node: string) => join(lab.root, node, 'var/lib/ev-node/config/evnode.yaml')
      const unitOf = (node: string) => join(lab.root, node, 'etc/systemd/system/ev-node.service')
      const edit = (path: string, how: (text: string) => string) =>
        writeFileSync(path, how(readFileSync(path, 'utf8')))
      const endpoint = `${first?.address}:${kv}`
      edit(configOf('node-1'), (text) => mergeConfig(text, { 'rpc.address': `0.0.0.0:${one}` }).text)
      edit(unitOf('node-1'), (text) => text.replace('\nRestart=', ` --kv-endpoint ${endpoint}\nRestart=`))
      // The hosts share one network, so each wildcard needs its own port. node-3 keeps an address of its own.
      edit(lab.runbook, (text) =>
        text
          .replace(`rpc: ${first?.rpc}`, `rpc: 127.0.0.1:${one}`)
          .replace(`rpc: ${second?.rpc}`, `rpc: 127.0.0.1:${two}`),
      )
      await lab.on('node-1', 'systemctl daemon-reload && systemctl restart ev-node.service')
      const send = () =>
        fetch(`http://${endpoint}/tx`, {
          method: 'POST',
          body: `k=${Date.now()}`,
          signal: AbortSignal.timeout(10_000),
        }).then(
          (answer) => answer.text().then(() => answer.ok),
          () => false,
        )
      await expect.poll(send, { timeout: 30_000 }).toBe(true)
      // The users give up at the cutover, so the blocks are empty whichever member leads.
      const sending = (async () => {
        while (await send()) await pause(50)
      })()

      const { findings } = JSON.parse((await lab.evha('check', lab.runbook, '--json')).stdout) as CheckReport
      expect(findings).toContainEqual(
        expect.objectContaining({
          level: 'warns',
          what: `transactions sent to ${endpoint} are included only while node-1 leads`,
          evidence: expect.stringContaining(`application port ${kv}: 127.0.0.1`),
        }),
      )

      edit(lab.runbook, (text) => text.replace(/soakSeconds: \d+/, 'soakSeconds: 8'))
      const { code, stderr } = await migrate(lab, 'cutover', 'commit', 'finish')
      expect(code, stderr).toBe(0)
      await sending
      expect(stderr).toMatch(/blocks before the cutover had transactions, but the last \d+ blocks were empty/)
      const listens = () =>
        lab.hosts.map(({ name }) => readConfig(readFileSync(configOf(name), 'utf8')).rpcListen)
      const wanted = [`0.0.0.0:${one}`, `0.0.0.0:${two}`, third?.rpc]
      expect(listens()).toEqual(wanted)
      expect(readFileSync(unitOf('node-2'), 'utf8')).toContain(`--kv-endpoint ${second?.address}:${kv}`)

      await lab.on('node-2', `systemctl stop ev-node.service; rm ${configOf('node-2')}`)
      const repaired = await lab.evha('repair', lab.runbook, 'node-2', ...confirm(lab, 'repair'))
      expect(repaired.code, repaired.stderr).toBe(0)
      expect(listens()).toEqual(wanted)
    }),
)
