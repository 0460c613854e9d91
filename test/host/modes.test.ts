import { execFileSync } from 'node:child_process'
import { chmodSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { describe, expect, test } from 'vitest'
import type { Command } from '../../src/base/command.ts'
import { claim } from '../../src/host/fence/claim.ts'
import { changeDecision, readyDecision } from '../../src/host/fence/decision.ts'
import { givePermit } from '../../src/host/fence/permits.ts'
import { makeDirs } from '../../src/host/files/files.ts'
import { writeStamp } from '../../src/host/files/stamp.ts'
import { copyOver } from '../../src/host/files/swap.ts'
import { installCopy } from '../../src/journal/copies/commands.ts'
import { leaseDir, takeLease } from '../../src/journal/lease/commands.ts'
import type { NodeSpec } from '../../src/runbook/node-spec.ts'
import { host } from '../remote/ssh-host.ts'
import { nodeIn, scratch } from './locally.ts'

const run = 'lab-chain-20260131T120000-a1b2'
const holder = { epoch: 1, holder: 'h', run, by: 'ann@laptop', since: '2026-01-31T12:00:00Z' }
const key = { run, attempt: 1, epoch: 1 }

/** evha's writes on a host, in the order of a run: one for each way to create a file or directory. */
function layAll(spec: NodeSpec, dir: string): Command[] {
  return [
    takeLease(leaseDir(spec.paths), holder, null, 15),
    installCopy(`${spec.paths.evha}/runs/${run}`, ['{}'], 'version: 1\n'),
    claim(spec, run, 'ann@laptop'),
    makeDirs('0750', '', [`${dir}/srv/chain/home`]),
    givePermit(spec, 'raft', 'durable'),
    givePermit(spec, 'raft', 'volatile'),
    writeStamp(spec, 'stamp'),
    changeDecision(spec, ['absent'], 'open', key),
    readyDecision(spec, 'committed', key),
    copyOver(`${dir}/staged`, `${dir}/units/new/ev-node.service`, null),
  ]
}

async function modesUnder(umask: string, shellsMax: number): Promise<string[]> {
  const dir = scratch()
  const login = `${dir}/login`
  writeFileSync(login, `#!/bin/sh\numask ${umask}\nexec sh "$@"\n`)
  chmodSync(login, 0o755)
  writeFileSync(`${dir}/staged`, '[Unit]\n')
  const { remote } = await host({ shell: login }, { sudo: false }, { shellsMax })
  for (const command of layAll(nodeIn(dir), dir))
    expect(await remote.run(command), command.says).toMatchObject({ exitCode: 0 })
  const sent = await remote.send({ content: '[Unit]\n', mode: 0o644 }, `${dir}/units/ev-node.service`)
  expect(sent).toMatchObject({ exitCode: 0 })
  rmSync(login)
  const found = execFileSync('find', [dir, '-mindepth', '1', '-printf', '%m %P\n'], { encoding: 'utf8' })
  return found.trim().split('\n').sort()
}

describe.each([
  ['each command in a session of its own', 0],
  ['in a shell that waits', 1],
])('%s', (_, shellsMax) => {
  test.each(['022', '027', '077'])(
    "evha's files on a host have their own modes under a login's umask of %s",
    async (umask) => {
      const modes = await modesUnder(umask, shellsMax)
      expect(modes).toEqual(
        expect.arrayContaining([
          '755 evha',
          '755 evha/permits',
          '644 evha/permits/raft',
          '755 run/permits',
          '755 srv',
          '755 srv/chain',
          '750 srv/chain/home',
          '644 units/ev-node.service',
          '644 units/new/ev-node.service',
          `600 evha/runs/${run}/journal.jsonl`,
          '600 evha/lease/holder',
        ]),
      )
      expect(modes).toEqual(await modesUnder('022', shellsMax))
    },
  )
})

test('a resumed run opens a directory that was made under such a umask', async () => {
  const dir = scratch()
  const spec = nodeIn(dir)
  mkdirSync(leaseDir(spec.paths), { recursive: true, mode: 0o750 })
  const { remote } = await host({}, { sudo: false })
  expect(await remote.run(takeLease(leaseDir(spec.paths), holder, null, 15))).toMatchObject({ exitCode: 0 })
  expect(execFileSync('stat', ['-c', '%a', spec.paths.evha], { encoding: 'utf8' })).toBe('755\n')
})
