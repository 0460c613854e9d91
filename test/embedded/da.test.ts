// @module-tag safety
// @module-tag shard-10
// Blocks reach DA whoever leads: behind tokens, a window, a DA that hangs or is slow, and with forced inclusion.
import { appendFileSync, copyFileSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { labFiles } from '../../lab/layout.ts'
import { withoutDaStart } from '../../src/evnode/unit/da-start.ts'
import type { Report } from '../../src/run/api.ts'
import { types } from '../fixes.ts'
import { goesOnAlone, lastSigned } from './chain.ts'
import {
  blocker,
  check,
  configFile,
  daBecomes,
  includedOn,
  includes,
  sequencerWith,
  setIncluded,
} from './da.ts'
import { confirm, does, evhaTimeoutMs, type Lab, migrate, withLab } from './lab.ts'

const nodes = ['node-1', 'node-2', 'node-3']
const tokenFileOf = (lab: Lab, node: string) => join(lab.root, node, 'etc/da-token')

async function migrated(lab: Lab): Promise<void> {
  const { code, stderr } = await migrate(lab, 'cutover', 'commit', 'finish')
  expect(code, stderr).toBe(0)
}

async function follower(lab: Lab): Promise<string> {
  return (await check(lab)).nodes?.find(({ leads }) => !leads)?.node ?? ''
}

test('each member submits with the token of its own DA node; check names a wrong one, and its cure changes it', () =>
  withLab(3, async (lab) => {
    const tokens = (extra = '') =>
      writeFileSync(
        labFiles(lab.stateDir).daToken,
        `${nodes.map((node) => `secret-${node}${extra} write /${node}\n`).join('')}secret-reads read /node-3\n`,
      )
    await sequencerWith(lab, { 'da.address': `${lab.da.address}/node-1`, 'da.auth_token': 'secret-node-1' })
    tokens()
    const whats = async () =>
      (await check(lab)).blockers.map(({ host, what }) => `${host}: ${what.replace(/127\S+\d/, 'ADDRESS')}`)
    const runbook = readFileSync(lab.runbook, 'utf8')
    const own = (keys: (node: string) => string) =>
      writeFileSync(
        lab.runbook,
        runbook.replace(
          /- name: (node-[23])\n/g,
          (line, node: string) => `${line}    da: { address: "${lab.da.address}/${node}"${keys(node)} }\n`,
        ),
      )

    own(() => '')
    expect(await whats()).toEqual([
      'node-2: DA on ADDRESS refuses its token',
      'node-3: DA on ADDRESS refuses its token',
    ])
    own((node) => `, tokenFile: ${tokenFileOf(lab, node)}, signingAddresses: [celestia1${node.at(-1)}]`)
    writeFileSync(tokenFileOf(lab, 'node-3'), 'secret-reads\n')
    expect(await whats()).toEqual([
      `node-2: ${tokenFileOf(lab, 'node-2')} cannot be read`,
      'node-3: its token may not write to DA on ADDRESS',
    ])
    for (const node of nodes) writeFileSync(tokenFileOf(lab, node), `secret-${node}\n`)
    // So far behind that DA's next blocks do not close the gap between two answers.
    await daBecomes(lab, { behind: 1_000 })
    expect(await whats()).toEqual(nodes.map((node) => `${node}: DA on ADDRESS still syncs`))
    await daBecomes(lab, { behind: 0, balance: 0 })
    expect((await check(lab)).findings.map(({ what }) => what)).toContainEqual(
      expect.stringMatching(/^celestia12 of DA .* has no funds for a submission$/),
    )
    await daBecomes(lab, { balance: 1e12 })

    // The gate asks again, with the files that the members start with.
    expect((await migrate(lab)).report.state).toBe('gate.cutover')
    tokens('-expired')
    const refused = await lab.evha('resume', ...confirm(lab, 'cutover'))
    expect(refused.stderr).toMatch(/node-1: DA on \S+ refuses its token/)
    expect(refused.stderr).not.toContain('stopping node-1')
    tokens()
    const done = await lab.evha('resume', ...confirm(lab, 'cutover', 'commit', 'finish'))
    expect(done.code, done.stderr).toBe(0)
    expect(readFileSync(configFile(lab, 'node-3'), 'utf8')).toMatch(
      /auth_token: "?secret-node-3\b.*celestia13/s,
    )
    const drilled = await lab.evha('drill', lab.runbook, '--rounds', '1', ...confirm(lab, 'drill'))
    expect(drilled.code, drilled.stderr).toBe(0)
    await includes(lab)

    appendFileSync(labFiles(lab.stateDir).daToken, 'secret-new write /node-2\n')
    writeFileSync(tokenFileOf(lab, 'node-2'), 'secret-new\n')
    const file = labFiles(lab.stateDir).daToken
    writeFileSync(file, readFileSync(file, 'utf8').replace(/^secret-node-2.*\n/m, ''))
    await types(lab, (await blocker(lab, /refuses its token/)).cure)
    await includes(lab)
    expect((await check(lab)).blockers).toEqual([])
    const report = await lab.evha('report', '--commands')
    expect(report.stdout + done.stderr + refused.stderr).not.toContain('secret-')
  }))

test('behind a DA that prunes, the included height follows after restarts without evha; the cures of check bring back a member that lost it', () =>
  withLab(3, async (lab) => {
    const window = 20
    await sequencerWith(lab)
    await daBecomes(lab, { window })
    await migrated(lab)
    const windowMovesOn = async () => {
      const then = await daBecomes(lab)
      await expect.poll(() => daBecomes(lab)).toBeGreaterThan(then + window)
    }
    await windowMovesOn()
    const node = await follower(lab)
    await does(lab, node, 'systemctl restart ev-node.service')
    await includes(lab)

    // The unit as the released evha left it: the node reads DA from the chain's first height.
    const unit = join(lab.root, node, 'etc/systemd/system/ev-node.service')
    writeFileSync(unit, withoutDaStart(readFileSync(unit, 'utf8')))
    rmSync(join(lab.root, node, 'var/lib/evha/da'), { recursive: true })
    await daBecomes(lab, { window: 100_000, tail: 12 })
    await does(lab, node, 'systemctl daemon-reload; systemctl restart ev-node.service')
    const stuck = await blocker(lab, /DA-included height stays at \d+$/)
    expect(stuck.host).toBe(node)
    await types(lab, stuck.cure)
    await includes(lab)

    await daBecomes(lab, { window })
    const away = await follower(lab)
    await does(lab, away, 'systemctl stop ev-node.service')
    await windowMovesOn()
    await does(lab, away, 'systemctl start ev-node.service')
    await types(lab, (await blocker(lab, /DA has pruned what follows/)).cure)
    await includes(lab)
    expect((await check(lab)).findings.filter(({ what }) => what.includes('DA'))).toEqual([])
  }))

test('without a block of the cluster on DA there is no finish; check blocks while DA hangs, and a drill calls no round good', () =>
  withLab(3, async (lab) => {
    await sequencerWith(lab, { 'da.request_timeout': '2s', 'da.auth_token': 'mine' })
    const tokens = labFiles(lab.stateDir).daToken
    // The token loses its permission after the gate has tried it.
    appendFileSync(lab.runbook, `\nhooks: { windowOpened: [/bin/sh, -c, "echo mine read > ${tokens}"] }\n`)
    const waits = await migrate(lab, 'cutover', 'commit', 'finish')
    expect(waits.code, waits.stderr).toBe(4)
    expect(waits.stderr.replace(/\s+/g, ' ')).toMatch(
      /block \d+ is not on DA after .* its token may not write/,
    )
    rmSync(tokens)
    const finished = await lab.evha('resume', ...confirm(lab, 'finish'))
    expect(finished.code, finished.stderr).toBe(0)
    const healthy = await check(lab)
    expect(healthy.code).toBe(0)
    for (const { submitted, included } of healthy.nodes ?? [])
      expect(Math.min(submitted ?? 0, included ?? 0)).toBeGreaterThan(0)

    await daBecomes(lab, { silent: true })
    await blocker(lab, /it leads, and no block after \d+ reaches DA/)
    const drilled = await lab.evha('drill', lab.runbook, '--json', '--rounds', '1', ...confirm(lab, 'drill'))
    expect((JSON.parse(drilled.stdout) as Report).rounds, drilled.stderr).toMatchObject([{ ok: false }])
    expect(drilled.stderr).toMatch(/node-\d waits for DA at its start/)
    expect(drilled.stderr).toMatch(/the cluster makes blocks, but block \d+ is not on DA/)

    await daBecomes(lab, { silent: false })
    await includes(lab)
    expect((await check(lab)).blockers).toEqual([])
  }))

test('a DA that answers after 4 s is called slow, is in the prediction, and does not keep a rollback from its end', () =>
  withLab(3, async (lab) => {
    await sequencerWith(lab)
    await daBecomes(lab, { delayMs: 4_000 })
    const slow = await check(lab)
    expect(slow.blockers).toEqual([])
    expect(slow.findings.map(({ what }) => what)).toContainEqual(
      expect.stringMatching(/^DA is slow: it answers after/),
    )
    const { report } = await migrate(lab)
    // Nine answers in a row; a busy machine's own round is taken off each.
    expect(report.predictedGapMs).toBeGreaterThan(18_000)
    await daBecomes(lab, { delayMs: 0 })
    expect((await lab.evha('resume', ...confirm(lab, 'cutover', 'commit'))).code).toBe(4)
    await includes(lab)
    await daBecomes(lab, { delayMs: 4_000, window: 100_000, tail: await daBecomes(lab) })
    await goesOnAlone(lab, await lab.evha('rollback', '--json', ...confirm(lab, 'rollback')))
  }))

test('forced inclusion blocks the migration with its figure until it is waived; check and the gates then say the downtime', () =>
  withLab(3, async (lab) => {
    const genesis = join(lab.root, 'node-1/var/lib/ev-node/config/genesis.json')
    writeFileSync(
      genesis,
      readFileSync(genesis, 'utf8').replace(/(da_epoch_forced_inclusion": )50/, (_, key) => `${key}2`),
    )
    await sequencerWith(lab, { 'da.forced_inclusion_namespace': 'forced' })
    const [forced] = (await check(lab)).blockers
    // 86,400 DA heights of 100 ms each, while DA goes on at a tenth of that pace.
    expect(forced?.why).toContain('makes no ordinary block for 2 h 40 min')
    expect((await migrate(lab, 'cutover')).code).toBe(3)
    appendFileSync(lab.runbook, '\nda: { waiveForcedInclusion: the operator }\n')
    await migrated(lab)
    const downtime = /makes no ordinary block.* for [\d.]+ m?s on node-\d/
    await expect
      .poll(async () => (await check(lab)).findings.map(({ why }) => why).join('\n'))
      .toMatch(downtime)
    for (const verb of ['restart', 'drill']) {
      expect((await lab.evha(verb, lab.runbook)).stderr.replace(/\s+/g, ' ')).toMatch(downtime)
      await lab.evha('abort', '--yes')
    }
  }))

test("check names the known faults of a member's version, an unknown version, and a key that is not the proposer's", () =>
  withLab(3, async (lab) => {
    await migrated(lab)
    for (const [node, version] of [
      ['node-2', 'ev-node v1.1.3'],
      ['node-3', 'a build'],
    ] as const) {
      const binary = join(lab.root, node, 'bin/testapp')
      writeFileSync(binary, readFileSync(binary, 'utf8').replace(/ev-node v[\d.]+/, version))
    }
    const { stdout } = await lab.evha('check', lab.runbook)
    expect(stdout.replace(/\s+/g, ' ')).toMatch(/the binary is v1\.1\.3 .*\(fixed in v1\.1\.4\)/)
    expect(stdout.replace(/\s+/g, ' ')).toContain('unknown: the binary names no release')

    const node = await follower(lab)
    const home = join(lab.root, node, 'var/lib/ev-node')
    await does(
      lab,
      node,
      `testapp init --home ${home}/other --evnode.node.aggregator=true --evnode.signer.passphrase_file ${lab.root}/${node}/etc/ev-node/passphrase`,
    )
    copyFileSync(`${home}/other/config/signer.json`, `${home}/config/signer.json`)
    rmSync(`${home}/other`, { recursive: true })
    expect((await check(lab)).blockers).toMatchObject([
      { host: node, what: 'its key is not the one that signs the chain now' },
    ])
  }))

test('a sequencer whose included height has stopped becomes a cluster in which every member includes blocks', () =>
  withLab(3, async (lab) => {
    await sequencerWith(lab)
    const stopsAt = 2
    await expect.poll(() => includedOn(lab, 'node-1')).toBeGreaterThan(stopsAt)
    // As after a crash: blocks are submitted, and their places on DA are lost.
    await does(lab, 'node-1', 'systemctl stop ev-node.service')
    setIncluded(lab, 'node-1', stopsAt)
    await does(lab, 'node-1', 'systemctl start ev-node.service')
    const daHead = await daBecomes(lab)
    await expect.poll(() => daBecomes(lab)).toBeGreaterThan(daHead + 25)
    expect(await includedOn(lab, 'node-1')).toBe(stopsAt)

    // No member reads that far before the election.
    await daBecomes(lab, { delayMs: 500 })
    const migrating = migrate(lab, 'cutover', 'commit', 'finish')
    const signs = () => Math.max(lastSigned(lab, 'node-2'), lastSigned(lab, 'node-3'))
    await expect.poll(signs, { timeout: evhaTimeoutMs }).toBeGreaterThan(0)
    await daBecomes(lab, { delayMs: 0 })
    const { code, stderr } = await migrating
    expect(code, stderr).toBe(0)
    await includes(lab)
    expect(stderr).toContain('was elected before it had read DA')
    expect(lab.signedTwice()).toEqual([])
  }))

test('a recovery from stores that have not read DA ends with a sequencer that includes blocks', () =>
  withLab(3, async (lab) => {
    await migrated(lab)
    const stopsAt = 2
    await Promise.all(nodes.map((node) => does(lab, node, 'systemctl stop ev-node.service')))
    for (const node of nodes) {
      setIncluded(lab, node, stopsAt)
      rmSync(join(lab.root, node, 'var/lib/evha/da/start-height'))
    }
    const { code, stderr } = await lab.evha('recover', lab.runbook, ...confirm(lab, 'recover', 'unseen'))
    expect(code, stderr).toBe(0)
    await includes(lab, ['node-1'])
  }))

test('a rollback stops the cluster only when the source has read the last submission, so the sequencer includes blocks', () =>
  withLab(3, async (lab) => {
    await sequencerWith(lab, { 'da.batch_max_delay': '1s' })
    expect((await migrate(lab, 'cutover', 'commit')).code).toBe(4)
    if ((await check(lab)).nodes?.[0]?.leads === true)
      expect((await lab.evha('restart', lab.runbook, ...confirm(lab, 'restart'))).code).toBe(0)
    await includes(lab)
    await daBecomes(lab, { behind: 3 })
    const rollingBack = lab.evha('rollback', '--json', ...confirm(lab, 'rollback'))
    const isArmed = () => existsSync(join(lab.root, 'node-1/var/lib/evha/dead-man/armed'))
    await expect.poll(isArmed, { timeout: evhaTimeoutMs, interval: 50 }).toBe(true)
    await sleep(1_000)
    await daBecomes(lab, { behind: 0 })
    await goesOnAlone(lab, await rollingBack)
    await includes(lab, ['node-1'])
  }))
