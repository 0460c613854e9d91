// @module-tag safety
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import type { MigrationContext } from '../../src/steps/migrate/facts.ts'
import { steps } from '../../src/steps/migrate/steps.ts'
import { type TrafficOptions, whileFlowing } from '../go-ethereum/traffic.ts'
import { confirm, driveWith, evha, type Lab, migrate, withLab } from './lab.ts'

const unit = 'evha-warm-up-ev-node.service'
const isUp = async (lab: Lab, name: string) => (await lab.on(name, `systemctl is-active ${unit}`)).code === 0
const peersOf = (lab: Lab) => lab.hosts.slice(1).map(({ name }) => name)

/** Sends transactions to every client, because go-ethereum's do not become peers. */
const trafficOn = (lab: Lab): TrafficOptions => ({
  urls: lab.hosts.flatMap(({ execution }) => execution?.ethUrl ?? []),
  chainId: lab.evm?.chainId ?? 0,
  everyMs: 700,
})

async function nothingIsLeft(lab: Lab): Promise<void> {
  for (const name of peersOf(lab)) {
    expect(await isUp(lab, name), name).toBe(false)
    for (const path of [`etc/systemd/system/${unit}`, 'var/lib/ev-node/warm-up', 'var/lib/evha/warm-up'])
      expect(existsSync(`${lab.root}/${name}/${path}`), `${name}: ${path}`).toBe(false)
  }
}

test(
  'a chain with execution clients migrates to three nodes, with every client warm before the window and transfers flowing all the time',
  { tags: 'shard-1' },
  () =>
    withLab(
      3,
      async (lab) => {
        const { did, transfers } = await whileFlowing(trafficOn(lab), () =>
          migrate(lab, 'cutover', 'commit', 'finish'),
        )
        const { code, report, stderr } = did
        expect(code, stderr).toBe(0)
        expect(await transfers).toMatchObject({ missing: [], twice: [] })
        expect(report).toMatchObject({ outcome: 'migrated', nodesVoting: 3, hashContinuity: true, forks: [] })
        expect(report.firstClusterHeight).toBe((report.lastOldHeight ?? 0) + 1)
        const { clients = [], firstClusterHeight: first } = report
        expect(clients.map(({ node, why }) => [node, why]).sort()).toEqual(
          lab.hosts.map(({ name }) => [name, null]),
        )
        expect(new Set(clients.map(({ hash }) => hash)).size).toBe(1)
        for (const { height } of clients) expect(height).toBeGreaterThan(first ?? Number.NaN)
        expect(lab.signedTwice()).toEqual([])
        await nothingIsLeft(lab)
        const checked = await lab.evha('check', lab.runbook, '--json')
        expect(checked.code, checked.stdout).toBe(0)
      },
      '--evm',
    ),
)

test("a lab whose execution client refuses its flags ends at once, with the client's message", async () => {
  const dir = mkdtempSync(join(tmpdir(), 'evha-refused-'))
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }))
  const client = join(dir, 'client')
  writeFileSync(client, '#!/bin/sh\necho "error: unexpected argument \'$1\' found" >&2\nexit 2\n', {
    mode: 0o755,
  })
  const up = ['lab', 'up', '--fast', '--nodes', '3', '--evm', '--json', '--state-dir', join(dir, 'state')]
  const { code, stderr } = await evha(up, undefined, { EVHA_EL_BIN: client })
  expect(code).toBe(1)
  expect(stderr).toMatch(/execution client of node-\d ends at each start: .*unexpected argument 'node' found/)
})

/** The window's step, made to believe that the chain has no clients: it ends no full node. */
const endsNoFullNode = ({ facts, ...others }: MigrationContext): MigrationContext => {
  const { execution: _, ...check } = facts.check ?? {}
  return { ...others, facts: { ...facts, check } } as MigrationContext
}

test(
  'a member is not started while a full node drives its client: the run returns, and abort removes the full nodes',
  { tags: 'shard-1' },
  () =>
    withLab(
      3,
      async (lab) => {
        const told: string[] = []
        const apply = (context: MigrationContext) => steps.finalSync.apply(endsNoFullNode(context))
        const end = await driveWith(lab, { finalSync: { apply } }, (text) => told.push(text))
        expect(end.exitCode, told.join('; ')).toBe(5)
        expect(told.join('\n')).toMatch(
          /node-[23]: evha-warm-up-ev-node\.service still drives its execution client/,
        )
        expect(await isUp(lab, 'node-2')).toBe(true)
        const gone = await lab.evha('abort', ...confirm(lab))
        expect(gone.code, gone.stderr).toBe(5)
        expect(lab.signedTwice()).toEqual([])
        await nothingIsLeft(lab)
      },
      '--evm',
    ),
)
