// Stages in which a guarded cluster gets another build of the node.

import { readFileSync, writeFileSync } from 'node:fs'
import { loadavg } from 'node:os'
import { join } from 'node:path'
import { expect } from 'vitest'
import { longestGapMs, timeMsOf } from '../../src/chain/blocks.ts'
import { type Build, buildText } from '../builds.ts'
import { recipe, wordsOf } from '../documented.ts'
import { headOf, includesHead } from '../site/blocks.ts'
import type { Stage } from '../site/journey.ts'
import { check, expectExit, expectReport } from '../site/operator.ts'
import { onAll, realNode } from '../site/site.ts'
import { binary } from './fixes/acts.ts'
import type { Hosts } from './hosts.ts'
import { unlisted } from './left-running.ts'
import { unnoticed } from './users.ts'

const usual = '/usr/local/bin/usual'
const invocations = (hosts: Hosts) => onAll(hosts, 'systemctl show ev-node --property=InvocationID')
const startsOn = async (hosts: Hosts) =>
  (await onAll(hosts, "journalctl -b -u ev-node -o cat | grep -c '^Started '")).map(Number)

function fileWith(hosts: Hosts, name: string, content: string | Buffer): string {
  writeFileSync(join(hosts.stateDir, name), content)
  return join(hosts.stateDir, name)
}

const inFrontOf = (hosts: Hosts, build: Build, program: string) =>
  fileWith(hosts, build, buildText(build, program))

/** The real node gets another name for a field of Raft's requests, by which the filter knows them. */
function buildThatPassesFilter(hosts: Hosts): string {
  if (!realNode) return inFrontOf(hosts, 'renamesSender', binary)
  const bytes = readFileSync(process.env['EVHA_NODE_BIN'] ?? '')
  bytes.write('\x07Entriez', bytes.indexOf('\x07Entries'))
  return fileWith(hosts, 'renamesField', bytes)
}

async function isRefused(hosts: Hosts, file: string, says: RegExp): Promise<void> {
  const before = await invocations(hosts)
  const { failure } = await expectReport(hosts, 3, `restart RUNBOOK --binary ${file}`, 'restart')
  expect(failure?.message).toMatch(says)
  await expectExit(unlisted(hosts), 5, 'abort')
  expect(await invocations(hosts), 'a node has stopped').toEqual(before)
  await onAll(
    hosts,
    `test ! -e ${binary}.evha-new && test ! -e /run/evha-guard-trial && ! pgrep -f 'raft.node_id=[t]rial'`,
  )
}

export const refusesBuildThatPassesFilter = (hosts: Hosts) =>
  isRefused(
    hosts,
    buildThatPassesFilter(hosts),
    /the guard cannot stop the new build from signing.*Its last lines: \S/,
  )

/** Types a rolling restart under users, and returns its gate. Each member starts once, so the chain had one hand-over. */
async function changesBuild(hosts: Hosts, line: readonly string[]): Promise<string> {
  const [from, starts] = [await headOf(hosts), await startsOn(hosts)]
  let gate = ''
  await unnoticed(hosts, async () => {
    gate = (await expectExit(hosts, 4, line)).said
    await expectExit(unlisted(hosts), 0, 'resume', 'restart')
  })
  const load = loadavg()[0]?.toFixed(1)
  expect(await startsOn(hosts)).toEqual(starts.map((count) => count + 1))
  const heights = Array.from({ length: (await headOf(hosts, ['node-1'])) - from + 1 }, (_, k) => from + k)
  const blocks = (await hosts.rpcOf('node-1').blocks(heights)).map((answer) =>
    answer.kind === 'ok'
      ? { ...answer.value, timeMs: timeMsOf(answer.value) }
      : expect.fail('node-1 lacks a block'),
  )
  process.stdout.write(
    `longest time between two of ${blocks.length} blocks: ${longestGapMs(blocks)} ms, at a load of ${load}\n`,
  )
  await includesHead(hosts)
  return gate
}

/** With the real node, EVHA_NODE_BIN is an older release and EVHA_NEXT_NODE_BIN a later one. */
export function upgradeStages(stage: Stage<Hosts>): void {
  stage('the printed commands upgrade the cluster, with one hand-over', async (hosts) => {
    // The real node is mounted at its place.
    await onAll(hosts, `cp ${binary} ${usual}; ! umount -l ${binary} || cp ${usual} ${binary}`)
    await expectExit(hosts, 0, recipe('evha check RUNBOOK --fix --yes'))
    const old = (await check(hosts)).findings.find(({ id }) => id === 'binary-old')
    const printed = /`(evha restart .*?)`/.exec(old?.cure ?? '')?.[1]
    const file = process.env['EVHA_NEXT_NODE_BIN'] || inFrontOf(hosts, 'newest', usual)
    const gate = await changesBuild(
      hosts,
      wordsOf(printed?.replace('FILE', file) ?? expect.fail('check prints no upgrade')),
    )
    expect(gate).toContain('it stopped the new build from signing, on a throwaway cluster')
    expect(gate).not.toContain('DOWNGRADE')
    await onAll(hosts, `! cmp -s ${binary} ${usual}`)
    const left = (await check(hosts)).findings.map(({ id }) => id)
    expect(left).not.toContain('build-unproved')
    expect(left).not.toContain('binary-old')
  })

  stage('a build that passes the filter, and one that crashes, stop no member', async (hosts) => {
    await refusesBuildThatPassesFilter(hosts)
    await isRefused(
      hosts,
      inFrontOf(hosts, 'crashes', usual),
      /the present build runs: .*Its last lines: Error: this build does not start/,
    )
  })

  stage('a build that rewords a sentence of the guard stops no member', (hosts) =>
    isRefused(hosts, inFrontOf(hosts, 'rewords', usual), /does not say "current height N is already"/),
  )

  stage("the manual's way back leads to the old build", async (hosts) => {
    const file = process.env['EVHA_NODE_BIN'] || fileWith(hosts, 'old', hosts.file('node-1', usual) ?? '')
    const gate = await changesBuild(
      hosts,
      recipe('evha restart runbook.yaml --binary ./old-build', { './old-build': file }),
    )
    expect(gate).toContain('DOWNGRADE')
    await onAll(hosts, `cmp ${binary} ${usual}`)
  })
}
