// @module-tag safety
// @module-tag shard-12
// A cluster gets other members: it grows, evha is killed during the switch, and it shrinks again.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { Failure } from '../../src/base/errors.ts'
import type { Report } from '../../src/run/api.ts'
import { withSomeNodes } from '../some-nodes.ts'
import { nextBlock } from './chain.ts'
import { daBecomes, includes } from './da.ts'
import { confirm, does, evha, type Lab, labForAll } from './lab.ts'

let lab: Lab
let down: () => Promise<void>

const runbookOf = (...names: string[]) => withSomeNodes(lab.runbook, ...names)

beforeAll(async () => {
  ;[lab, down] = await labForAll(7)
  const three = runbookOf('node-1', 'node-2', 'node-3')
  const ended = await lab.evha('migrate', three, '--json', ...confirm(lab, 'cutover', 'commit', 'finish'))
  expect(ended.code, ended.stderr).toBe(0)
}, 300_000)
afterAll(() => down())

async function replaced(runbook: string, voting: number): Promise<Report> {
  const ended = await lab.evha('replace', runbook, '--json', ...confirm(lab, 'replace'))
  expect(ended.code, ended.stdout + ended.stderr).toBe(0)
  const report = JSON.parse(ended.stdout) as Report
  expect(report).toMatchObject({ procedure: 'replace', outcome: 'replaced', ok: true, forks: [] })
  expect(report).toMatchObject({ chain: lab.chain, nodesVoting: voting, nodesTotal: voting })
  expect(lab.signedTwice()).toEqual([])
  return report
}

async function refused(runbook: string, words: RegExp, cure: RegExp): Promise<void> {
  const ended = await lab.evha('replace', runbook, '--json', ...confirm(lab, 'replace'))
  expect(ended.code, ended.stderr).toBe(3)
  const { message = '', hint = '' } = (JSON.parse(ended.stdout) as { failure?: Failure }).failure ?? {}
  expect(message).toMatch(words)
  expect(hint).toMatch(cure)
}

/**
 * Kills evha after a step of the switch. The hosts continue to a chain that produces, and a resume brings the run to
 * its end. DA is fast from the kill on. Returns what the resume has printed.
 */
async function killedAfter(step: string, runbook: string, voting: number): Promise<string> {
  const args = ['--json', '--state-dir', lab.stateDir, ...confirm(lab, 'replace')]
  const killed = await evha(['replace', runbook, ...args], () => undefined, {
    EVHA_CRASH_AT: `step.${step}.after`,
  })
  expect(killed.code, killed.stderr).toBeNull()
  expect(await nextBlock(lab, 60_000), 'the hosts do not come to a block by themselves').not.toBeNull()
  await daBecomes(lab, { delayMs: 0 })
  const ended = await evha(['resume', ...args])
  expect(ended.code, ended.stderr).toBe(0)
  expect(JSON.parse(ended.stdout) as Report).toMatchObject({ outcome: 'replaced', nodesVoting: voting })
  expect(lab.signedTwice()).toEqual([])
  return ended.stderr
}

test('three become five: evha waits at the gate, an abort leaves the new hosts bare; evha is killed while some members wait, and then all five vote', async () => {
  const all = runbookOf('node-1', 'node-2', 'node-3', 'node-4', 'node-5')
  const waiting = await lab.evha('replace', all, '--json')
  expect(waiting.code, waiting.stderr).toBe(4)
  const aborted = await lab.evha('abort', '--json')
  expect(aborted.code, aborted.stderr).toBe(5)
  expect(existsSync(join(lab.root, 'node-4', 'var/lib/ev-node/config/signer.json'))).toBe(false)

  await killedAfter('startWaiting', all, 5)
  await includes(lab, ['node-1', 'node-2', 'node-3', 'node-4', 'node-5'])
})

test('five become three: the leaving members must be down; evha is killed right after the decision; the first leader has not read DA, and is restarted', async () => {
  const fewer = runbookOf('node-1', 'node-2', 'node-4')
  await refused(fewer, /^node-3 and node-5 leave and still run/, /systemctl disable --now ev-node.service/)
  // From here on node-1 follows, and reads DA more slowly than DA makes blocks.
  await daBecomes(lab, { delayMs: 1_200 })
  await does(lab, 'node-1', 'systemctl stop ev-node.service')
  expect(await nextBlock(lab, 60_000)).not.toBeNull()
  await does(lab, 'node-1', 'systemctl start ev-node.service')
  for (const node of ['node-3', 'node-5'])
    expect((await lab.on(node, 'systemctl disable --now ev-node.service')).code).toBe(0)
  expect(await killedAfter('goOver', fewer, 3)).toContain('node-1 was elected before it had read DA')
  await includes(lab, ['node-1', 'node-2', 'node-4'])
})

test('a member that is lost for good gets a successor; a Raft directory from before is named, and its cure works', async () => {
  const withRaftDir = async (command: string) => {
    const { code, stderr } = await lab.on(
      'node-2',
      `systemctl stop ev-node.service; ${command}; systemctl start ev-node.service`,
    )
    expect(code, stderr).toBe(0)
  }
  const raft = 'var/lib/ev-node/raft'
  await withRaftDir(`cp -a ${raft} snapshot`)
  await expect
    .poll(async () => {
      const { code, stdout, stderr } = await lab.evha('check', runbookOf('node-1', 'node-2', 'node-4'))
      return code === 0 ? 'healthy' : stdout + stderr
    })
    .toBe('healthy')
  expect((await lab.on('node-4', 'systemctl disable --now ev-node.service')).code).toBe(0)
  const runbook = runbookOf('node-1', 'node-2', 'node-6')
  await replaced(runbook, 3)

  await withRaftDir(`rm -rf ${raft}; mv snapshot ${raft}`)
  await expect
    .poll(async () => (await lab.evha('check', runbook, '--json')).stdout)
    .toContain('its Raft directory names other members')
  const repaired = await lab.evha('repair', runbook, 'node-2', ...confirm(lab, 'repair'))
  expect(repaired.code, repaired.stderr).toBe(0)
  expect((await lab.evha('check', runbook)).code).toBe(0)
})
