// The warning of a block that fits no blob comes before a chain has members. The simulation has no execution clients,
// so each day gives one part of evha the facts of an EVM chain.
import { expect } from 'vitest'
import { textOf } from '../../../src/base/advice.ts'
import { liveFindings } from '../../../src/check/preflight/live-findings.ts'
import { readConfig } from '../../../src/evnode/config/config.ts'
import { effectiveConfig } from '../../../src/evnode/config/effective.ts'
import { usualClient } from '../../../src/evnode/execution.ts'
import { parseUnit } from '../../../src/evnode/unit/unit.ts'
import { readSourceFiles } from '../../../src/host/source-files.ts'
import type { StepContext } from '../../../src/step-kit/step.ts'
import type { MigrationContext } from '../../../src/steps/migrate/facts.ts'
import { cutoverRows } from '../../../src/steps/migrate/gates/cutover-rows.ts'
import { forecastDowntime } from '../../../src/steps/migrate/gates/forecast.ts'
import type { Day } from './day.ts'
import { day } from './days.ts'
import { atStart, type Context, fail, type Part } from './parts.ts'

const config = '/var/lib/ev-node/config/evnode.yaml'
const textOn = (today: Day, host: string) => today.host(host).files.read(config) ?? ''
const scrapesEvery = (today: Day, interval: string) =>
  today
    .host('node-1')
    .files.write(
      config,
      `${textOn(today, 'node-1').replace(/^node.scrape.*\n/m, '')}node.scrape_interval: ${interval}\n`,
    )

const withClient = <C extends Context>(context: C): C => ({
  ...context,
  facts: {
    ...context.facts,
    check: { ...(context as MigrationContext).facts.check, execution: usualClient },
  },
})

day('check warns the single sequencer of an EVM chain, with a cure that needs no cluster', async (today) => {
  const cures: string[][] = []
  const look = atStart(async (given) => {
    // Without its RPC the inspection ends before the clients.
    const context = { ...given, rpc: fail } as StepContext
    const plain = await readSourceFiles(context, context.source)
    const unit = parseUnit(plain.unitText.replace(' start ', ' start --evm.jwt-secret-file=/jwt '))
    const cured = plain.configText.replace('interval: 500ms', 'interval: 1s')
    for (const files of [{ ...plain, unit }, { ...plain, unit, configText: cured }, plain]) {
      const { findings } = await liveFindings(context, files, effectiveConfig(files), null)
      cures.push(findings.filter(({ id }) => id === 'block-too-large').map(({ cure }) => textOf(cure)))
    }
    fail()
  })
  scrapesEvery(today, '500ms')
  await today.type('migrate RUNBOOK', { check: look })
  const cure = /^on node-1 set node.scrape_interval to 1s, in evnode.yaml .* evha restart RUNBOOK\./
  expect(cures).toEqual([[expect.stringMatching(cure)], [], []])
})

day('the cutover gate warns too, and the members get an edit that is made there', async (today) => {
  let shown = ''
  const look: Part = (real) => ({
    verify: async (given, measured) => {
      const verdict = await real.verify(given, measured)
      if (!verdict.done) return verdict
      const { renews } = measured as NonNullable<MigrationContext['facts']['weighCutover']>
      const context = { ...given, facts: { ...given.facts, ...renews } } as MigrationContext
      const forecast = await forecastDowntime(context, measured as Parameters<typeof forecastDowntime>[1])
      const head = { height: 1, hash: '' } as Parameters<typeof cutoverRows>[1]
      shown = (await cutoverRows(withClient(context), head, forecast, { notes: [], mesh: undefined })).join(
        '\n',
      )
      return verdict
    },
  })
  scrapesEvery(today, '250ms')
  expect((await today.expectExit(4, 'migrate RUNBOOK', { weighCutover: look })).said).not.toContain('blob')
  expect(shown).toMatch(/fits no blob.* over 500ms\n.*on node-1 set node.scrape_interval to 1s/)
  scrapesEvery(today, '1s')
  await today.expectExit(4, 'resume', { weighCutover: look })
  expect(shown).toMatch(/fits no blob.* over 2s/)
  expect(shown).not.toContain('set node.scrape_interval')
  expect(readConfig(textOn(today, 'node-2')).scrapeIntervalMs).toBe(1_000)
})

day(
  'a new EVM chain scrapes once a block, and its gate names the risk that stays',
  { isBare: true },
  async (today) => {
    today.set('newChain.blockTimeMs', 2_000)
    const ofEvm: Part = (real) => ({
      apply: (context) => real.apply(withClient(context)),
      verify: (context, measured) => real.verify(withClient(context), measured),
    })
    const { said } = await today.expectExit(4, 'bootstrap RUNBOOK', {
      layMembers: ofEvm,
      weighBootstrap: ofEvm,
    })
    for (const { name } of today.sim.hosts)
      expect(readConfig(textOn(today, name)).scrapeIntervalMs).toBe(2_000)
    expect(said).toMatch(/fits no blob.* over 4s/)
  },
)
