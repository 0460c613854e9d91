// @module-tag safety
// @module-tag shard-7
// An EVM chain gets other members, and each new one needs its own execution client.
import { readFileSync, writeFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import type { Failure } from '../../src/base/errors.ts'
import type { Report } from '../../src/run/api.ts'
import { withSomeNodes } from '../some-nodes.ts'
import { slowDown } from './chain.ts'
import { clientAnswers, copyAtRest, wantCopy } from './client-at-rest.ts'
import { confirm, type Lab, withLab } from './lab.ts'
import { expectMesh } from './mesh.ts'

function onlyFollows(lab: Lab, name: string): void {
  const { dataDir = '' } = lab.hosts.find((host) => host.name === name)?.execution ?? {}
  const line = `dataDir: ${dataDir}\n`
  const text = readFileSync(lab.runbook, 'utf8')
  expect(text).toContain(line)
  writeFileSync(lab.runbook, text.replace(line, `${line}      warmUp: follow\n`))
}

test('three become five on an EVM chain: without its client a new member is refused; one client gets a copy, the other follows, and all five vote', () =>
  withLab(
    5,
    async (lab) => {
      await slowDown(lab)
      const copy = await copyAtRest(lab)
      const three = withSomeNodes(lab.runbook, 'node-1', 'node-2', 'node-3')
      const made = await lab.evha('migrate', three, '--json', ...confirm(lab, 'cutover', 'commit', 'finish'))
      expect(made.code, made.stderr).toBe(0)

      await lab.on('node-5', 'systemctl stop ev-reth.service')
      const refused = await lab.evha('replace', lab.runbook, '--json', ...confirm(lab, 'replace'))
      expect(refused.code, refused.stderr).toBe(3)
      const { message, hint } = (JSON.parse(refused.stdout) as { failure: Failure }).failure
      expect(message).toMatch(/^node-5: its execution client at http\S+ .*does not start/)
      expect(hint).toMatch(/^start it, and check that it listens/)

      await lab.on('node-5', 'systemctl start ev-reth.service')
      await clientAnswers(lab, 'node-5')
      wantCopy(lab, copy)
      onlyFollows(lab, 'node-5')
      const ended = await lab.evha('replace', lab.runbook, '--json', ...confirm(lab, 'replace'))
      expect(ended.code, ended.stderr).toBe(0)
      const copied = [...ended.stderr.matchAll(/(\S+): its execution client stands on the copied data/g)]
      expect(copied.map(([, name]) => name)).toEqual(['node-4'])
      expect(JSON.parse(ended.stdout) as Report).toMatchObject({ outcome: 'replaced', nodesVoting: 5 })
      expect(lab.signedTwice()).toEqual([])
      const checked = await lab.evha('check', lab.runbook, '--json')
      expect(checked.code, checked.stdout).toBe(0)
      expectMesh(checked.stdout)
    },
    '--evm',
  ))
