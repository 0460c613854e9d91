import { expect } from 'vitest'
import { stopAtBlock } from '../hosts/cut-off-at-block.ts'
import { addressOf, type Hosts } from '../hosts/hosts.ts'
import { leaderOf, makesBlocks } from '../site/blocks.ts'
import { expectExit, expectReport, goesAlone, killedAfter, migrates, toFinishGate } from '../site/operator.ts'
import { onAll, runOnHost, until } from '../site/site.ts'

// `script/bench wallets back`: edits at a gate, and each way back with an uncommitted block in the client of node-1.

const [config, unit] = ['/var/lib/ev-node/config/evnode.yaml', '/etc/systemd/system/ev-node.service']
const peers = ['node-2', 'node-3']

async function letsSourceLead(hosts: Hosts): Promise<void> {
  await makesBlocks(hosts)
  await until('the lead of node-1', async () => {
    const leader = await leaderOf(hosts)
    if (leader === 'node-1') return true
    await runOnHost(hosts, leader, `echo ${addressOf('node-1')}/5001 > /run/evha/guard/successor; sleep 8`)
    return makesBlocks(hosts).then(() => undefined)
  })
}

const strikes = (hosts: Hosts) => letsSourceLead(hosts).then(() => stopAtBlock(hosts, 'node-1'))

let rewinds = 0

/** The runs' notes on node-1 show that the client really was ahead. */
async function wentAlone(hosts: Hosts, { run }: { readonly run: string }): Promise<string> {
  await makesBlocks(hosts, 'node-1')
  const { stdout } = await runOnHost(hosts, 'node-1', 'find /var/lib/evha -name rewound | wc -l')
  expect(Number(stdout)).toBeGreaterThan(rewinds)
  rewinds = Number(stdout)
  return downtimesOf(hosts, run)
}

async function downtimesOf(hosts: Hosts, run: string): Promise<string> {
  const { standstills } = await expectReport(hosts, 0, `report ${run}`)
  return standstills.map(({ endedBy, durationMs }) => `${endedBy} ${durationMs} ms`).join(', ')
}

async function rollsBack(hosts: Hosts): Promise<string> {
  await strikes(hosts)
  await makesBlocks(hosts, ...peers)
  return wentAlone(hosts, await goesAlone(hosts, 'rollback', 'rollback'))
}

const recovers = (meanwhile: (hosts: Hosts) => Promise<unknown>) => async (hosts: Hosts) => {
  await migrates(hosts)
  await strikes(hosts)
  await makesBlocks(hosts, ...peers)
  await meanwhile(hosts)
  return wentAlone(hosts, await goesAlone(hosts, 'recover RUNBOOK', 'recover'))
}

export const waysBack: Readonly<Record<string, (hosts: Hosts) => Promise<string>>> = {
  'migration with an edit at its gate': async (hosts) => {
    await expectExit(hosts, 4, 'migrate RUNBOOK')
    await runOnHost(
      hosts,
      'node-1',
      `echo '# managed' >> ${unit}; sed -i 's/max_submit_attempts:.*/max_submit_attempts: 55/' ${config}`,
    )
    expect((await expectExit(hosts, 4, 'resume', ...toFinishGate)).said).toContain(
      'da.max_submit_attempts 30 -> 55',
    )
    const { gapMs } = await migrates(hosts, 'resume', toFinishGate)
    await onAll(hosts, `grep -q 'max_submit_attempts: 55' ${config}`)
    return `gap ${gapMs} ms`
  },
  rollback: rollsBack,
  'cutover, killed after an edit and resumed': async (hosts) => {
    await killedAfter(hosts, 'warmPeers', 'migrate RUNBOOK', ...toFinishGate)
    await runOnHost(hosts, 'node-1', `echo '{ broken' >> ${config}`)
    await makesBlocks(hosts, 'node-1')
    const { gapMs, said } = await migrates(hosts, 'resume', toFinishGate)
    expect(said).toContain(`${config}.evha-edited`)
    return `gap ${gapMs} ms`
  },
  'rollback that the hosts finish alone': async (hosts) => {
    await strikes(hosts)
    await makesBlocks(hosts, ...peers)
    await killedAfter(hosts, 'moveRaftDirs', 'rollback', 'rollback', 'unseen')
    await makesBlocks(hosts, 'node-1')
    return wentAlone(hosts, await expectReport(hosts, 5, 'resume'))
  },
  'third rollback': (hosts) => migrates(hosts, 'migrate RUNBOOK', toFinishGate).then(() => rollsBack(hosts)),
  'rollback of a healthy cluster': async (hosts) => {
    await migrates(hosts, 'migrate RUNBOOK', toFinishGate)
    return downtimesOf(hosts, (await goesAlone(hosts, 'rollback', 'rollback')).run)
  },
  'recovery beside a quorum': recovers(() => Promise.resolve()),
  'recovery without a quorum': recovers((hosts) => runOnHost(hosts, 'node-3', 'systemctl stop ev-node')),
  'recovery of node-1 alone': async (hosts) => {
    await migrates(hosts)
    await letsSourceLead(hosts)
    // The others lose their link too, so that no block exists only on the lost hosts.
    await runOnHost(hosts, 'node-2', `iptables -I INPUT -s ${addressOf('node-3')} -j DROP`)
    await stopAtBlock(hosts, 'node-1')
    await hosts.fault('kill', ...peers)
    const said = await wentAlone(hosts, await goesAlone(hosts, `recover RUNBOOK --lost ${peers}`, 'recover'))
    for (const peer of peers) {
      await hosts.fault('boot', peer)
      await expectExit(hosts, 0, `recover RUNBOOK${peer === 'node-2' ? ' --lost node-3' : ''}`, 'recover')
    }
    return said
  },
}
