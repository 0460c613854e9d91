// @module-tag safety
// @module-tag shard-11
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import type { RehearsalRecord } from '../../src/run/rehearse/rehearsal-record.ts'
import { recipe } from '../documented.ts'
import type { Ended } from '../output-of.ts'
import { evha, type Lab, withLab, worldOf } from './lab.ts'

/** node-2 plays all three staging hosts, with different addresses, homes and units; node-1 is production. */
function runbooks(lab: Lab): { production: string; staging: string } {
  const production = join(lab.stateDir, 'production.yaml')
  writeFileSync(production, readFileSync(lab.runbook, 'utf8').replace('staging: true', 'staging: false'))
  const host = lab.hosts[1]
  if (host === undefined) throw new Error('the lab has a second host')
  const { dir, ssh, rpc, raftPort, p2pPort } = host
  const node = (k: number) => `  - name: stage-${k}
    ssh: ${JSON.stringify(ssh)}
    address: 127.0.0.${40 + k}
    home: ${dir}/stage/${k}/home
    unit: stage-${k}.service
    passphraseFile: ${dir}/stage/${k}/passphrase
    rpc: 127.0.0.${40 + k}:${rpc.split(':')[1]}
    paths: { evha: ${dir}/stage/${k}/evha, run: ${dir}/run/evha-${k} }
`
  const staging = join(lab.stateDir, 'staging.yaml')
  writeFileSync(
    staging,
    `version: 1
chain: rehearsal-chain
node:
  binary: ${dir}/bin/testapp
  db: testapp
  paths: { units: ${dir}/etc/systemd/system }
nodes:
${[1, 2, 3].map(node).join('')}source: stage-1
raft: { port: ${raftPort} }
p2p: { port: ${p2pPort} }
window: { budgetSeconds: 15, soakSeconds: 2 }
staging: true
`,
  )
  return { production, staging }
}

test("evha refuses production's own values, and changes nothing", () =>
  withLab(3, async (lab) => {
    const { production, staging } = runbooks(lab)
    const before = worldOf(lab)
    const refused = async (says: RegExp, edit: (text: string) => string) => {
      const path = join(lab.stateDir, 'edited.yaml')
      writeFileSync(path, edit(readFileSync(staging, 'utf8')))
      const ended = await lab.evha('rehearse', path, '--production', production, '--json')
      expect(ended.code, ended.stderr).toBe(1)
      expect((JSON.parse(ended.stdout) as RehearsalRecord).failure).toMatch(says)
      expect(worldOf(lab)).toEqual(before)
    }
    await refused(/its chain id is the production one/, (text) => text.replace('rehearsal-chain', lab.chain))
    await refused(
      /its DA namespace is the production namespace/,
      (text) => `${text}da: { namespace: ${lab.da.namespace} }\n`,
    )
    const home = join(lab.root, 'node-1/var/lib/ev-node')
    await refused(/exists already; a rehearsal overwrites nothing/, (text) =>
      text.replace(/home: \S+\/stage\/1\/home/, `home: ${home}`),
    )
    const clean = await lab.evha(...recipe('evha rehearse STAGING --clean', { STAGING: staging }))
    expect(clean.code).toBe(3)
    expect(clean.stderr).toMatch(/was not made by a rehearsal/)
    expect(worldOf(lab)).toEqual(before)
  }))

/** Two cutovers and two returns need more time than other commands. */
const patience = [() => undefined, {}, 500_000] as const
const rehearsalMs = 1_200_000

test(
  'on the lab no hosts are needed: overrun, return, migration, failover and rollback pass, and no lab is left',
  () =>
    rehearsedOnLab((stateDir) =>
      evha([...recipe('evha rehearse --on lab'), '--state-dir', stateDir, '--json']),
    ),
  rehearsalMs,
)

test(
  'an EVM chain is rehearsed on the lab in the same way, and each node has its own client',
  () =>
    rehearsedOnLab((stateDir) =>
      evha(
        ['rehearse', ofThree(stateDir), '--on', 'lab', '--evm', '--fast', '--state-dir', stateDir, '--json'],
        ...patience,
      ),
    ),
  rehearsalMs,
)

/** A runbook for three nodes with a budget for a busy machine; its hosts are not used. */
function ofThree(stateDir: string): string {
  const path = join(stateDir, 'three.yaml')
  const node = (k: number) => `  - { name: n${k}, ssh: root@192.0.2.${k}, address: 192.0.2.${k} }\n`
  writeFileSync(
    path,
    `version: 1
chain: three
node: { binary: /bin/evm, home: /h, unit: u.service, db: evm-single, passphraseFile: /p, rpc: 127.0.0.1:7331 }
nodes:
${[1, 2, 3].map(node).join('')}source: n1
raft: { port: 5001 }
window: { budgetSeconds: 45 }
`,
  )
  return path
}

async function rehearsedOnLab(rehearse: (stateDir: string) => Promise<Ended>): Promise<void> {
  const stateDir = mkdtempSync(join(tmpdir(), 'evha-rehearse-'))
  try {
    expect(passed(await rehearse(stateDir))).toMatchObject({ on: 'lab', standIn: true })
    expect(existsSync(join(stateDir, 'rehearsal', 'lab'))).toBe(false)
  } finally {
    rmSync(stateDir, { recursive: true, force: true })
  }
}

function passed(ended: Ended): RehearsalRecord {
  expect(ended.code, ended.stderr).toBe(0)
  const record = JSON.parse(ended.stdout) as RehearsalRecord
  expect(record).toMatchObject({ ok: true, signedTwice: [], failure: null })
  for (const part of [record.gap, record.overrun, record.failover, record.allVoting, record.rollback])
    expect(part?.p50Ms).toBeGreaterThan(0)
  return record
}

/** The hosts of node-2 to node-4 as a stage beside production on node-1; their clients are still at block 0. */
function stageOfClients(lab: Lab): { production: string; staging: string } {
  const text = readFileSync(lab.runbook, 'utf8')
  const production = join(lab.stateDir, 'production.yaml')
  writeFileSync(production, text.replace('staging: true', 'staging: false'))
  const [head = '', ...nodes] = text.split(/^ {2}- name: /m)
  const [last = '', tail = ''] = (nodes.pop() ?? '').split(/^source: .*$/m)
  const staged = [...nodes, last].slice(1, 4).map((node) => `  - name: ${node}`)
  const staging = join(lab.stateDir, 'staging.yaml')
  writeFileSync(
    staging,
    `${head.replace(`chain: ${lab.chain}`, 'chain: rehearsal-chain')}${staged.join('')}source: node-2${tail.replace(/budgetSeconds: \d+/, 'budgetSeconds: 45')}`,
  )
  return { production, staging }
}

test(
  'an EVM chain is rehearsed on staging hosts with new clients; a second rehearsal finds them on another chain',
  () =>
    withLab(
      5,
      async (lab) => {
        const { production, staging } = stageOfClients(lab)
        const rehearse = () =>
          evha(
            ['rehearse', staging, '--production', production, '--state-dir', lab.stateDir, '--json'],
            ...patience,
          )
        const record = passed(await rehearse())
        expect(record).toMatchObject({ on: 'staging', chain: 'rehearsal-chain' })
        for (const { name } of lab.hosts.slice(1)) {
          const left = await lab.on(name, 'ls etc/systemd/system var/lib')
          expect(left.stdout, name).not.toMatch(/evha|ev-node/)
        }
        const again = await rehearse()
        expect(again.code).toBe(1)
        expect((JSON.parse(again.stdout) as RehearsalRecord).failure).toMatch(
          /node-[234]: its execution client at \S+ is at block \d+, so it belongs to another chain/,
        )
      },
      '--evm',
    ),
  rehearsalMs,
)
