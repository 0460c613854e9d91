import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { runbookFromText } from '../../src/runbook/load.ts'
import { installUnit } from '../../src/traffic/inspect-route.ts'
import { proxyPlace, proxyUnit } from '../../src/traffic/route-units.ts'
import { nodeIn, scratch } from '../host/locally.ts'

const members = Array.from(
  { length: 7 },
  (_, k) =>
    `  - { name: sequencer-in-frankfurt-${k}, ssh: root@192.0.2.${k + 1}, address: 192.0.2.${k + 1} }`,
)
const runbook = runbookFromText(
  `version: 1
chain: demo
node: { binary: /bin/node, home: /home, db: evm-single }
nodes:
${members.join('\n')}
source: sequencer-in-frankfurt-0
traffic: { port: 8545, proxies: [{ name: edge, ssh: root@192.0.2.50 }] }
`,
  'test',
)

test("the wallets' program comes by stdin, so that a host takes the command; one that is cut short is not installed", () => {
  const spec = nodeIn(scratch())
  const route = runbook.traffic.route ?? expect.fail('the runbook has no route')
  const unit = proxyUnit({ runbook, route, loopback: null, isLazy: false }, spec, {
    path: 'false',
    hasIpv6: true,
  })
  const { argv, stdin } = installUnit(spec, unit, 'false')
  expect(argv.join(' ').length).toBeLessThan(20_000)
  // The check of the configuration fails here, so systemd is never asked.
  const installs = (input: string) => spawnSync(argv[0], argv.slice(1), { input, encoding: 'utf8' }).stderr
  const { lua } = proxyPlace(spec, 'demo')
  expect(installs(String(stdin).slice(0, 5_000))).toContain('has not arrived completely')
  expect(existsSync(lua)).toBe(false)
  installs(String(stdin))
  expect(readFileSync(lua, 'utf8')).toBe(unit.files.find(({ path }) => path === lua)?.text)
})
