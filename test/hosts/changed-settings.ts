// A playbook writes a setting that the node refuses, beside running members.
import { appendFileSync } from 'node:fs'
import { expect } from 'vitest'
import { quoteAll } from '../../src/base/quote.ts'
import { inspectDefaults } from '../../src/host/binary.ts'
import { types } from '../fixes.ts'
import { followerOf } from '../site/blocks.ts'
import type { Stage } from '../site/journey.ts'
import { check, expectExit, migrates } from '../site/operator.ts'
import { invocationOn, runOnHost, until } from '../site/site.ts'
import type { Hosts } from './hosts.ts'

const config = '/var/lib/ev-node/config/evnode.yaml'

const aboutFiles = async (hosts: Hosts) =>
  (await check(hosts)).findings.filter(({ id }) => id.startsWith('start-files'))

export function withChangedSettings(stage: Stage<Hosts>): void {
  stage(
    'an unknown setting migrates after the printed line, and the new cluster has no untried file',
    async (hosts) => {
      await runOnHost(hosts, 'node-1', `echo 'invented.token: of-an-indexer' >> ${config}`)
      const { blockers } = await check(hosts)
      expect(blockers).toMatchObject([
        { id: 'setting-unknown', what: 'evha does not know what invented.token is' },
      ])
      appendFileSync(hosts.runbook, `${/settings: .*/.exec(blockers[0]?.cure ?? '')?.[0]}\n`)
      const defaults = await runOnHost(
        hosts,
        'node-1',
        quoteAll(inspectDefaults('/usr/local/bin/testapp').argv),
      )
      expect(defaults.stdout, 'a default that no flag has').toMatch(/^--$.*namespace: evnode/ms)
      expect((await migrates(hosts)).said).not.toContain('of-an-indexer')
      expect(await aboutFiles(hosts)).toEqual([])
    },
  )

  stage(
    'an edit is untried until `check --fix` tries it, and a drill does not stop that member',
    async (hosts) => {
      const member = await followerOf(hosts)
      const hasCopy = async () =>
        (await hosts.on(member, `find /run/evha -path '*/good${config}'`)).stdout || undefined
      await until("the guard's copy", hasCopy)
      const [invocation, sets] = [
        await invocationOn(hosts, member),
        (value: string) =>
          runOnHost(hosts, member, `sed -i 's/pruning_mode:.*/pruning_mode: ${value}/' ${config}`),
      ]
      await runOnHost(hosts, member, `echo 'pruning.pruning_mode: enabled' >> ${config}`)
      expect(await aboutFiles(hosts)).toMatchObject([{ id: 'start-files-untried', host: member }])
      const fixed = await hosts.evha('check', hosts.runbook, '--fix', '--yes')
      expect(fixed.stdout + fixed.stderr).toContain('invalid pruning mode')
      expect(await aboutFiles(hosts)).toMatchObject([
        { level: 'blocks', host: member, evidence: expect.stringContaining('invalid pruning mode') },
      ])
      const good = await runOnHost(hosts, member, `cat ${await hasCopy()}`)
      expect(good.stdout, "the guard's copy").not.toContain('pruning_mode: enabled')
      const { said } = await expectExit(hosts, 3, `drill RUNBOOK --node ${member}`, 'drill')
      expect(said).toContain('invalid pruning mode')
      await hosts.evha('abort')

      await sets('disabled')
      const [untried] = await aboutFiles(hosts)
      await types(hosts, untried?.cure ?? expect.fail('the second edit counts as tried'))
      expect(await aboutFiles(hosts)).toEqual([])
      expect(await invocationOn(hosts, member)).toBe(invocation)
    },
  )
}
