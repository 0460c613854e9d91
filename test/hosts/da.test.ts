// @module-tag safety
// Three machines behind a DA like Celestia's: a token for each host, a window, and slow answers. With EVHA_NODE_BIN it
// has Celestia's pace, and its output has the figures of docs/dev/measurements.md.
import { readFileSync, writeFileSync } from 'node:fs'
import { expect } from 'vitest'
import { mergeConfig } from '../../src/evnode/config/config.ts'
import type { CheckReport, Report } from '../../src/run/api.ts'
import { heightOf, includesHead } from './blocks.ts'
import { addressOf, confirm, did, type Hosts, realNode, signedTwice, until, withHosts } from './hosts.ts'
import { hostsTest } from './hosts-test.ts'

const { blockMs, delayMs, window } = realNode
  ? { blockMs: 6_000, delayMs: 4_000, window: 30 }
  : { blockMs: 1_500, delayMs: 700, window: 30 }
const minuteMs = 60_000
const config = '/var/lib/ev-node/config/evnode.yaml'
const tokenOf = (host: string) => `token-of-${host}`
const daOf = (host: string) => `http://${addressOf('da')}:7980/${host}`
const say = (text: string) => process.stdout.write(`${text}\n`)

/** DA begins anew with this manner, and the sequencer with an empty store, because the old DA's heights are gone. */
async function behindCelestia(hosts: Hosts): Promise<void> {
  const program = `import { startDa } from '/opt/evha/dist/lab/da/da.js'
const da = await startDa({ host: '0.0.0.0', port: 7980, blockTimeMs: ${blockMs}, logFile: '/var/log/da.log', tokenFile: '/opt/evha/da.token' })
Object.assign(da, { delayMs: ${delayMs}, window: ${window} })
`
  await did(hosts, 'node-1', `systemctl stop ev-node; rm -rf /var/lib/ev-node/data/* ${hosts.signedLog}`)
  await did(
    hosts,
    'da',
    'cat > /opt/evha/da.token',
    hosts.names.map((host) => `${tokenOf(host)} write /${host}\n`).join(''),
  )
  await did(
    hosts,
    'da',
    `cat > /opt/evha/da.mjs; sed -i 's|^ExecStart=.*|ExecStart=/opt/evha/node /opt/evha/da.mjs|' /etc/systemd/system/da.service
     systemctl daemon-reload; systemctl restart da`,
    program,
  )
  const own = { 'da.auth_token': tokenOf('node-1'), 'da.block_time': `${blockMs}ms` }
  await did(hosts, 'node-1', `cat > ${config}`, mergeConfig(hosts.file('node-1', config) ?? '', own).text)
  await did(
    hosts,
    'node-1',
    `sed -i 's|:7980"|:7980/node-1"|' /etc/systemd/system/ev-node.service; systemctl daemon-reload; systemctl start ev-node`,
  )
  let runbook = readFileSync(hosts.runbook, 'utf8').replace(
    'soakSeconds: 3',
    'soakSeconds: 3\n  budgetSeconds: 120',
  )
  for (const host of hosts.names.slice(1)) {
    await did(hosts, host, 'umask 077; cat > /etc/ev-node/da-token', `${tokenOf(host)}\n`)
    runbook = runbook.replace(
      `- name: ${host}\n`,
      `$&    da: { address: "${daOf(host)}", tokenFile: /etc/ev-node/da-token }\n`,
    )
  }
  writeFileSync(hosts.runbook, runbook)
  await until('blocks on DA', async () =>
    hosts.file('da', '/var/log/da.log')?.includes('blob.Submit') ? true : undefined,
  )
}

const daHead = (hosts: Hosts) => Number(/(\d+)\n$/.exec(hosts.file('da', '/var/log/da.log') ?? '')?.[1] ?? 0)

async function run(hosts: Hosts, code: number, ...args: string[]): Promise<Report> {
  const ended = await hosts.evha(...args, '--json')
  expect(ended.code, ended.stderr).toBe(code)
  return JSON.parse(ended.stdout) as Report
}

/** Every member includes the block that is the newest now, and `check` agrees. */
async function follows(hosts: Hosts, after: string): Promise<void> {
  const head = (await heightOf(hosts, 'node-1')) ?? Number.NaN
  const beganMs = Date.now()
  const report = await until(
    `block ${head} included on every member after ${after}`,
    async () => {
      const seen = JSON.parse((await hosts.evha('check', hosts.runbook, '--json')).stdout) as CheckReport
      return seen.nodes?.every(({ included }) => (included ?? 0) >= head) === true ? seen : undefined
    },
    60 * blockMs,
  )
  expect(report.findings.filter(({ level }) => level === 'blocks')).toEqual([])
  const members = report.nodes?.map(({ height, included }) => `${included} of ${height}`).join(', ')
  say(
    `after ${after}: included ${members}, ${Math.round((Date.now() - beganMs) / 1_000)} s later; DA's head ${daHead(hosts)}`,
  )
}

hostsTest(
  'behind a DA that demands tokens, prunes and is slow, the included height follows through a migration, failovers, a restart and a rollback',
  { tags: 'shard-6', timeout: (realNode ? 40 : 12) * minuteMs },
  () =>
    withHosts(
      3,
      async (hosts) => {
        await behindCelestia(hosts)
        const migrated = await run(hosts, 4, 'migrate', hosts.runbook, ...confirm(hosts, 'cutover', 'commit'))
        const [gapMs, predictedMs] = [migrated.gapMs ?? Number.NaN, migrated.predictedGapMs ?? Number.NaN]
        say(`gap ${gapMs} ms, predicted ${predictedMs} ms`)
        expect(predictedMs).toBeGreaterThan(9 * delayMs * 0.5)
        if (realNode) expect(Math.abs(gapMs - predictedMs)).toBeLessThan(predictedMs / 3)
        await follows(hosts, 'the migration')

        const cutoverAt = daHead(hosts)
        await run(
          hosts,
          0,
          'drill',
          hosts.runbook,
          '--rounds',
          '2',
          '--every',
          '1s',
          '--by',
          'kill',
          ...confirm(hosts, 'drill'),
        )
        await follows(hosts, 'two failovers')

        await until(
          'the window to move on',
          async () => (daHead(hosts) > cutoverAt + window ? true : undefined),
          2 * window * blockMs,
        )
        await run(hosts, 0, 'restart', hosts.runbook, ...confirm(hosts, 'restart'))
        await follows(hosts, 'a restart')

        expect(await run(hosts, 5, 'rollback', migrated.run, ...confirm(hosts, 'rollback'))).toMatchObject({
          outcome: 'rolledBack',
        })
        const included = await includesHead(hosts, 'node-1', 20 * blockMs)
        say(`after the rollback: included ${included}`)
        expect(signedTwice(hosts)).toEqual([])
      },
      { evhaMs: (realNode ? 15 : 4) * minuteMs },
    ),
)
