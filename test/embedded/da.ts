// A lab whose DA has Celestia's manners, and what its members know of DA, asked past evha.
import { readFileSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { expect } from 'vitest'
import { labControl } from '../../lab/control.ts'
import type { DaManner } from '../../lab/da/methods.ts'
import { ChainStore } from '../../lab/standin/chain/chain-store.ts'
import { type ConfigChanges, mergeConfig } from '../../src/evnode/config/config.ts'
import { counterKeys, nodeRpc } from '../../src/evnode/rpc/rpc.ts'
import type { CheckReport, Finding } from '../../src/run/api.ts'
import { does, type Lab } from './lab.ts'

export const configFile = (lab: Lab, node: string) =>
  join(lab.root, node, 'var/lib/ev-node/config/evnode.yaml')

/** Changes DA's manner, and returns its head. */
export const daBecomes = async (lab: Lab, manner: Partial<DaManner> = {}) =>
  Number(await labControl(lab.stateDir, 'da', '', [JSON.stringify(manner)]))

function rpcOf(lab: Lab, node: string) {
  const [host = '', port = ''] = lab.hosts.find(({ name }) => name === node)?.rpc.split(':') ?? []
  return nodeRpc(async () => connect(Number(port), host), { timeoutMs: 5_000 })
}

export async function includedOn(lab: Lab, node: string): Promise<number> {
  const answer = await rpcOf(lab, node).counter('d')
  return answer.kind === 'ok' ? answer.value : 0
}

export async function headOn(lab: Lab, node: string): Promise<number> {
  const answer = await rpcOf(lab, node).state()
  return answer.kind === 'ok' ? answer.value.lastBlockHeight : 0
}

/** Waits until these nodes have included the block that is the newest now. */
export async function includes(lab: Lab, nodes = lab.hosts.map(({ name }) => name)): Promise<void> {
  const headNow = async () => Math.max(...(await Promise.all(nodes.map((node) => headOn(lab, node)))))
  await expect.poll(headNow).toBeGreaterThan(0)
  const head = await headNow()
  for (const node of nodes)
    await expect.poll(() => includedOn(lab, node), { message: node }).toBeGreaterThanOrEqual(head)
}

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
  await does(lab, 'node-1', 'systemctl restart ev-node.service')
  await includes(lab, ['node-1'])
}

export async function check(lab: Lab): Promise<CheckReport & { code: number | null; blockers: Finding[] }> {
  const { code, stdout } = await lab.evha('check', lab.runbook, '--json')
  const report = JSON.parse(stdout) as CheckReport
  return { ...report, code, blockers: report.findings.filter(({ level }) => level === 'blocks') }
}

/** Checks until it has a blocker like this one. */
export async function blocker(lab: Lab, what: RegExp): Promise<Finding> {
  let found: Finding | undefined
  await expect
    .poll(async () => {
      found = (await check(lab)).blockers.find((one) => what.test(one.what))
      return found
    })
    .toBeDefined()
  return found as Finding
}

/** In a stopped store. */
export function setIncluded(lab: Lab, node: string, height: number): void {
  const store = new ChainStore(join(lab.root, node, 'var/lib/ev-node/data/testapp'))
  store.setCounters([[counterKeys.included, height]])
  store.close()
}
