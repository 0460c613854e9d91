// @module-tag safety
// @module-tag shard-12
// The execution client of one member is broken, and comes back with its node. All tests share one lab, one fault after
// the other.
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import type { Failure } from '../../src/base/errors.ts'
import type { Report } from '../../src/run/api.ts'
import { goesAstray } from './astray.ts'
import { lastSigned, shownOf, slowDown } from './chain.ts'
import { clientAnswers } from './client-at-rest.ts'
import { confirm, does, evha, type Lab, labForAll, migrate, pause } from './lab.ts'
import { expectMesh } from './mesh.ts'

let lab: Lab
let down: () => Promise<void>
/** A workstation without any run: it assumes that a client is as slow as a real one. */
let elsewhere: string

const client = 'ev-reth.service'
const member = 'ev-node.service'
/** More blocks than a member may have to replay while it votes. */
const manyBlocks = 260

beforeAll(async () => {
  ;[lab, down] = await labForAll(3, '--evm')
  elsewhere = join(lab.stateDir, 'elsewhere')
  while (lastSigned(lab, 'node-1') < manyBlocks) await pause(200)
  await slowDown(lab)
  const { code, stderr } = await migrate(lab, 'cutover', 'commit', 'finish')
  expect(code, stderr).toBe(0)
}, 300_000)
afterAll(() => down())

const repair = (node: string, env: Readonly<Record<string, string>> = {}) =>
  evha(
    ['repair', lab.runbook, node, '--json', '--state-dir', elsewhere, ...confirm(lab, 'repair')],
    undefined,
    env,
  )

/**
 * The others keep running, every client has the same chain, and nothing is left of the full node that drove this one.
 */
async function repaired(node: string, type = () => repair(node)): Promise<Report> {
  const others = lab.hosts.filter(({ name }) => name !== node)
  const started = () =>
    Promise.all(
      others.flatMap(({ name }) => [member, client].map((unit) => shownOf(lab, name, 'InvocationID', unit))),
    )
  const before = await started()
  const ended = await type()
  expect(ended.code, ended.stdout + ended.stderr).toBe(0)
  const report = JSON.parse(ended.stdout) as Report
  expect(report).toMatchObject({ outcome: 'repaired', ok: true, forks: [], nodesVoting: 3 })
  expect(await started()).toEqual(before)
  expect(lab.signedTwice()).toEqual([])
  for (const path of [`etc/systemd/system/evha-warm-up-${member}`, 'var/lib/ev-node/warm-up'])
    expect(existsSync(join(lab.root, node, path)), path).toBe(false)
  const checked = await lab.evha('check', lab.runbook, '--json')
  expect(checked.code, checked.stdout).toBe(0)
  expectMesh(checked.stdout)
  return report
}

const dataOf = (node: string) => lab.hosts.find(({ name }) => name === node)?.execution?.dataDir ?? ''

test('a full node brings a client without data to the head, and only then its node votes', async () => {
  const data = dataOf('node-3')
  await does(lab, 'node-3', `systemctl stop ${member} ${client}; rm -rf ${data}/*; systemctl start ${client}`)
  await clientAnswers(lab, 'node-3')
  const { repair: done } = await repaired('node-3')
  expect(done?.found).toMatch(/its execution client has lost its data/)
  expect(done?.done).toBe('client')
})

/** The settings with which evha can stop a client and replace its data. */
function nameClients(more = ''): void {
  let text = readFileSync(lab.runbook, 'utf8')
  for (const { execution } of lab.hosts) {
    const line = `jwtSecretFile: ${JSON.stringify(execution?.jwtSecretFile)}\n`
    text = text.replace(line, `${line}      dataDir: ${execution?.dataDir}\n      unit: ${client}\n`)
  }
  writeFileSync(lab.runbook, `${text}${more}`)
}

test('a client with other blocks: evha says what to type if it cannot stop the client; else it sets the data aside, and the client starts empty', async () => {
  await goesAstray(lab, 'node-3')
  const refused = await repair('node-3')
  expect(refused.code, refused.stderr).toBe(3)
  const said = JSON.parse(refused.stdout) as { error?: Failure; failure?: Failure }
  const { message = '', hint = '' } = said.error ?? said.failure ?? {}
  expect(message, refused.stderr).toMatch(
    /block \d+ of its execution client is another one.*does not say how to stop it/,
  )
  expect(hint).toMatch(/systemctl stop ev-node.service .*execution.unit and execution.dataDir/)
  nameClients()
  const { repair: done, leftBehind } = await repaired('node-3')
  expect(done?.found).toMatch(/block \d+ of its execution client is another one/)
  expect(done?.done).toBe('client')
  const [, kept = ''] =
    /the data that its execution client had, in ([^;]+);/.exec(leftBehind.join('\n')) ?? []
  expect(readdirSync(kept).length).toBeGreaterThan(0)
})

test('a client that is down is started before its node', async () => {
  await does(lab, 'node-2', `systemctl stop ${member} ${client}`)
  const { repair: done } = await repaired('node-2')
  expect(done).toMatchObject({
    found: expect.stringMatching(/its execution client does not answer/),
    done: 'start',
  })
})

test('an abort while the data of a client is moved: the client cannot start on half of it, and the next repair continues from there', async () => {
  await goesAstray(lab, 'node-3')
  const shim = join(lab.root, 'node-3', 'bin', 'mv')
  const text =
    '#!/bin/sh\ncase "$*" in */evha-old/*) echo broken off >&2; exit 9 ;; esac\nexec /bin/mv "$@"\n'
  writeFileSync(shim, text, { mode: 0o755 })
  onTestFinished(() => rmSync(shim, { force: true }))
  const broken = await repair('node-3')
  expect(broken.code, broken.stdout).toBe(1)
  expect(broken.stderr).toContain('broken off')
  expect((await lab.on('node-3', `systemctl start ${client}`)).code).not.toBe(0)
  expect((await lab.on('node-3', `systemctl start ${member}`)).code).not.toBe(0)
  const gone = await evha(['abort', '--json', '--state-dir', elsewhere, ...confirm(lab)])
  expect(gone.code, gone.stderr).toBe(5)
  const { leftBehind } = JSON.parse(gone.stdout) as Report
  expect(leftBehind.join('\n')).toMatch(/ev-reth.service cannot be started until `evha repair/)
  rmSync(shim)
  const { repair: done } = await repaired('node-3')
  expect(done?.done).toBe('client')
})

test('client data at rest beside a good node is copied, and the client continues from there', async () => {
  const data = dataOf('node-2')
  const at = join(lab.root, 'node-2', 'srv', 'at-rest')
  await does(
    lab,
    'node-2',
    `systemctl stop ${member} ${client}; mkdir -p srv; cp -a ${data} ${at}; systemctl start ${client} ${member}`,
  )
  // With another node down too, the leader would lose its quorum and exit.
  await expect.poll(async () => (await lab.evha('check', lab.runbook)).code, { interval: 500 }).toBe(0)
  writeFileSync(
    lab.runbook,
    `${readFileSync(lab.runbook, 'utf8')}execution:\n  warmUp: copy\n  copyFrom: ${at}\n`,
  )
  await does(
    lab,
    'node-3',
    `systemctl stop ${member} ${client}; rm -rf ${dataOf('node-3')}/*; systemctl start ${client}`,
  )
  await clientAnswers(lab, 'node-3')
  // The intent is on the disk and nothing is done. A resume must not take that for done.
  const killed = await repair('node-3', { EVHA_CRASH_AT: 'step.healClient.before' })
  expect(killed.code, killed.stderr).toBeNull()
  const resume = ['resume', '--json', '--state-dir', elsewhere, ...confirm(lab, 'repair')]
  const { repair: done, leftBehind } = await repaired('node-3', () => evha(resume))
  expect(done?.done).toBe('client')
  // Data is set aside only when the client gets other data.
  expect(leftBehind.join()).toContain('the data that its execution client had')
})
