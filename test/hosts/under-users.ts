// Each procedure that stops all members, one after the other, while users send through the proxy.
import { expect } from 'vitest'
import { makesBlocks } from '../site/blocks.ts'
import type { Stage } from '../site/journey.ts'
import {
  check,
  expectExit,
  expectReport,
  goesAlone,
  killedAfter,
  migrates,
  toFinishGate,
} from '../site/operator.ts'
import { onAll, runOnHost } from '../site/site.ts'
import { withOnly } from '../some-nodes.ts'
import { addressOf, type Hosts, homeOf } from './hosts.ts'
import { unnoticed, withRoute } from './users.ts'

const first = (hosts: Hosts) => withOnly(hosts, 'node-1', 'node-2', 'node-3')
const last = (hosts: Hosts) => withOnly(hosts, 'node-1', 'node-4', 'node-5')

export function underUsers(stage: Stage<Hosts>): void {
  stage('a migration, its rollback, and another migration', async (hosts) => {
    await withRoute(hosts, first(hosts).runbook)
    const three = first(hosts)
    await unnoticed(three, () => migrates(three, 'migrate RUNBOOK', toFinishGate))
    await unnoticed(three, () => goesAlone(three, 'rollback', 'rollback'))
    await unnoticed(three, () => migrates(three))
  })

  stage('a halt, in which no member can be started', async (hosts) => {
    const three = first(hosts)
    await unnoticed(three, async () => {
      await expectExit(three, 4, 'restart RUNBOOK --halt', 'restart')
      await onAll(three, '! systemctl start ev-node')
      await expectExit(three, 0, 'resume', 'start')
    })
  })

  stage('a restart of all whose workstation is lost, and one that ends well', async (hosts) => {
    const [three, line] = [first(hosts), 'restart RUNBOOK --config node.block_time=900ms']
    await unnoticed(three, async () => {
      await killedAfter(three, 'swapAll', line, 'restart')
      await makesBlocks(three)
      await onAll(three, `! grep -q 900ms ${homeOf('node-1')}/config/evnode.yaml`)
      await expectExit(three, 5, 'resume')
    })
    await unnoticed(three, () => expectExit(three, 0, line, 'restart'))
  })

  stage('two replacements in a row', async (hosts) => {
    for (const [leaver, next] of [
      ['node-3', withOnly(hosts, 'node-1', 'node-2', 'node-4')],
      ['node-2', last(hosts)],
    ] as const) {
      await runOnHost(hosts, leaver, 'systemctl disable -q --now ev-node')
      await makesBlocks(hosts, 'node-1')
      await unnoticed(next, () => expectReport(next, 0, 'replace RUNBOOK', 'replace'))
    }
    const configs = await onAll(last(hosts), 'cat /var/lib/*/config/evnode.yaml')
    for (const leaver of ['node-2', 'node-3']) expect(configs.join()).not.toContain(addressOf(leaver))
    expect((await check(last(hosts))).blockers).toEqual([])
  })

  stage('a recovery', (hosts) =>
    unnoticed(last(hosts), () => goesAlone(last(hosts), 'recover RUNBOOK', 'recover')),
  )
}
