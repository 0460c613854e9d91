// How long the operator waits for each command: `script/bench waits`. Each cluster has hosts of its own.

import { parseArgs } from 'node:util'
import type { Report } from '../../src/run/api.ts'
import { type Hosts, withHosts } from '../hosts/hosts.ts'
import { followerOf, makesBlocks } from '../site/blocks.ts'
import { expectExit, expectReport, goesAlone, migrates, toFinishGate } from '../site/operator.ts'
import { realNode, runOnHost } from '../site/site.ts'
import { machine } from './figures.ts'
import { keepReport } from './kept-reports.ts'
import { type SizeName, sizeNames, sizes } from './store-sizes.ts'

const { values } = parseArgs({
  options: {
    members: { type: 'string', default: '3,5' },
    sizes: { type: 'string', default: '4M,1G' },
    steps: { type: 'boolean', default: false },
  },
})

function oneOf<T extends string | number>(wish: string, possible: readonly T[]): T {
  const found = possible.find((one) => String(one) === wish)
  if (found === undefined) throw new Error(`${wish} is not possible; choose from ${possible.join(', ')}`)
  return found
}

const say = (text: string) => process.stdout.write(`${text}\n`)
const seconds = (ms: number) => (ms / 1_000).toFixed(1)

/** The seconds of a command. With `--steps` it also prints those of its steps. */
async function timed(hosts: Hosts, command: () => Promise<Report | null>): Promise<string> {
  const beganMs = Date.now()
  const report = await command()
  const whole = seconds(Date.now() - beganMs)
  if (report === null) return whole
  keepReport(hosts, report)
  const steps = report.steps.filter(({ startedAt }) => Date.parse(startedAt) >= beganMs)
  if (values.steps)
    process.stderr.write(
      `${whole} s: ${steps.map(({ state, durationMs }) => `${state} ${seconds(durationMs ?? 0)}`).join(', ')}\n`,
    )
  return whole
}

async function life(hosts: Hosts, size: SizeName): Promise<string[]> {
  await sizes[size].grow(hosts)
  await runOnHost(hosts, 'node-1', 'sync')
  await makesBlocks(hosts, 'node-1')
  const check = () => expectExit(hosts, 0, 'check RUNBOOK').then(() => null)
  const checkBefore = await timed(hosts, check)
  const migration = await timed(hosts, () => migrates(hosts, 'migrate RUNBOOK', toFinishGate))
  const rollback = await timed(hosts, () => goesAlone(hosts, 'rollback', 'rollback'))
  await migrates(hosts)
  const checkAfter = await timed(hosts, check)
  const restart = await timed(hosts, () => expectReport(hosts, 0, 'restart RUNBOOK', 'restart'))
  const follower = await followerOf(hosts)
  await runOnHost(hosts, follower, 'systemctl stop ev-node.service; rm -rf /var/lib/ev-node/data')
  const repair = await timed(hosts, () => expectReport(hosts, 0, `repair RUNBOOK ${follower}`, 'repair'))
  return [checkBefore, migration, rollback, checkAfter, restart, repair]
}

process.env['EVHA_HOSTS_ON_DISK'] = 'yes'
say(`${realNode ? 'The real node' : 'Stand-in nodes'}, blocks of 1 s, on ${machine()}. Seconds:\n`)
say('| members | store | check before | migrate | rollback | check of the cluster | restart | repair |')
say('|---|---|---|---|---|---|---|---|')
for (const size of values.sizes.split(',').map((wish) => oneOf(wish, sizeNames)))
  for (const members of values.members.split(',').map((wish) => oneOf(wish, [3, 5] as const)))
    await withHosts(
      members,
      async (hosts) => {
        say(`| ${[members, sizes[size].says, ...(await life(hosts, size))].join(' | ')} |`)
      },
      { onMs: 900_000, evhaMs: 1_800_000 },
    )
