// A chain that depends on others: a DA node for each member, which wants a token and prunes; a KMS; Prometheus.

import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished } from 'vitest'
import { labFiles } from '../../lab/layout.ts'
import { firstCheck } from '../../src/check/inspect/cluster.ts'
import { keepLastCheck } from '../../src/operate/check/last-check.ts'
import { handed } from '../../src/steps/migrate/cutover/handovers.ts'
import { recipe } from '../documented.ts'
import { slowDown } from '../embedded/chain.ts'
import { configFile, daBecomes, sequencerWith } from '../embedded/da.ts'
import { resumeWith } from '../embedded/drive-with.ts'
import { intoKms, withKeyFile } from '../embedded/kms.ts'
import { evha, type Lab, withProxy } from '../embedded/lab.ts'
import { hasPrometheus, monitoring, startPrometheus } from '../embedded/prometheus.ts'
import { types, withKeys, writes } from '../fixes.ts'
import { freePort } from '../free-ports.ts'
import { scratch } from '../journal/scratch.ts'
import { after } from '../sim/days/parts.ts'
import { followerOf, includesHead, leaderOf, makesBlocks } from '../site/blocks.ts'
import { journey } from '../site/journey.ts'
import { repairsWithQueue } from '../site/old-queue.ts'
import { check, expectExit, expectReport, killedAfter, migrates, toFinishGate } from '../site/operator.ts'
import { onLab, onlyIf } from '../site/set-ups.ts'
import { invocationOn, onAll, runOnHost } from '../site/site.ts'
import { witnessToken } from '../site/witness.ts'

const window = 30
const patient = { timeout: 150_000, interval: 500 }
const expiry = Buffer.from(JSON.stringify({ ExpiresAt: new Date(Date.now() + 30 * 86_400_000) })).toString(
  'base64url',
)
const tokenOf = (node: string) => `e30.${expiry}.secret-${node}`

const { panels } = JSON.parse(readFileSync(join(monitoring, 'evha.dashboard.json'), 'utf8')) as {
  panels: { targets: { expr: string }[] }[]
}

function daAllows(lab: Lab, permission: 'read' | 'write'): void {
  const lines = lab.names.map((node) => `${tokenOf(node)} ${permission} /${node}\n`)
  writeFileSync(labFiles(lab.stateDir).daToken, `${lines.join('')}${witnessToken} read\n`)
}

/** Starts the watcher as its printed unit would, and Prometheus with the shipped rules. Both end with the stage. */
async function monitored(lab: Lab) {
  const port = await freePort()
  const { stdout } = await expectExit(
    lab,
    0,
    recipe('evha watch RUNBOOK --metrics 9464 --print-unit', { 9464: String(port) }),
  )
  const words = /^ExecStart=\S+ \S+ (.*)/m.exec(stdout)?.[1]?.split(' ') ?? []
  let killWatcher = () => {}
  const ended = evha(
    words,
    (kill) => {
      killWatcher = () => kill('SIGKILL')
    },
    {},
    800_000,
  )
  const prometheus = await startPrometheus(scratch(), port)
  onTestFinished(async () => {
    killWatcher()
    await Promise.all([ended, prometheus.stop()])
  })
  const alerts = () =>
    expect.poll(async () => (await prometheus.firing()).map(({ labels }) => labels['alertname']), patient)
  return { ...prometheus, port, alerts, killWatcher }
}

const three = onlyIf(hasPrometheus, onLab(3, withProxy))

journey('da and kms', { setUps: { kms: three, 'key-file': three } }, (stage, setUp) => {
  stage('check tries the token of each member at its own DA node', async (lab) => {
    await slowDown(lab)
    await sequencerWith(lab, {
      'da.address': `${lab.da.address}/node-1`,
      'da.auth_token': tokenOf('node-1'),
      'da.request_timeout': '5s',
    })
    daAllows(lab, 'write')
    for (const [k, { name, dir }] of lab.hosts.entries()) {
      await writes({
        [`nodes.${k}.da`]: { address: `${lab.da.address}/${name}`, tokenFile: `${dir}/etc/da-token` },
      })(lab, '')
      await runOnHost(lab, name, 'cat > etc/da-token', tokenOf(name === 'node-3' ? 'node-2' : name))
    }
    expect((await check(lab)).blockers).toMatchObject([
      { host: 'node-3', what: expect.stringContaining('refuses its token') },
    ])
    await runOnHost(lab, 'node-3', 'cat > etc/da-token', tokenOf('node-3'))
  })

  stage('forced inclusion blocks a migration until the runbook waives it', async (lab) => {
    const [file, runbook] = [configFile(lab, 'node-1'), readFileSync(lab.runbook, 'utf8')]
    const before = readFileSync(file, 'utf8')
    writeFileSync(file, withKeys(before, { 'da.forced_inclusion_namespace': 'forced' }))
    expect((await check(lab)).blockers).toMatchObject([
      { why: expect.stringContaining('makes no ordinary block') },
    ])
    await writes({ 'da.waiveForcedInclusion': 'the operator' })(lab, '')
    expect((await check(lab)).blockers).toEqual([])
    writeFileSync(file, before)
    writeFileSync(lab.runbook, runbook)
  })

  if (setUp === 'kms')
    stage('each host proves that the KMS signs for it, with the right key', async (lab) => {
      const kms = await intoKms(lab)
      kms.becomes('refusing')
      expect((await expectReport(lab, 1, 'migrate RUNBOOK')).failure?.message).toMatch(
        /cannot sign with the KMS: .*AccessDeniedException/,
      )
      kms.becomes('another key')
      expect((await expectReport(lab, 1, 'resume')).failure?.message).toMatch(
        /its KMS key has the address \S+, but the chain's proposer is/,
      )
      kms.becomes('right')
    })

  stage('a queue that the seal has left sends the first attempt back', async (lab) => {
    if (setUp === 'key-file') await expectExit(lab, 4, 'migrate RUNBOOK')
    const end = await resumeWith(lab, {
      stopSource: after((context) => {
        handed.queued.give(context, Promise.resolve(7))
      }),
    })
    expect([end.outcome, end.failure?.message]).toEqual([
      'returned',
      expect.stringContaining('7 transactions were still in its queue'),
    ])
  })

  stage('evha is killed behind the fence: the host puts back what it had set aside', async (lab) => {
    await killedAfter(lab, 'fence', 'resume', ...toFinishGate)
    const file = join(
      lab.root,
      'node-1/var/lib/ev-node/config',
      setUp === 'kms' ? 'genesis.json' : 'signer.json',
    )
    expect(existsSync(file)).toBe(false)
    await expect.poll(() => existsSync(file)).toBe(true)
    // The run learns of the return.
    await lab.evha('resume')
  })

  stage('the gate tries the tokens again, and then the chain migrates', async (lab) => {
    const sequencer = await invocationOn(lab, 'node-1')
    daAllows(lab, 'read')
    expect((await expectExit(lab, 3, 'resume', ...toFinishGate)).said).toContain('its token may not write')
    expect(await invocationOn(lab, 'node-1')).toBe(sequencer)
    daAllows(lab, 'write')
    const { said } = await migrates(lab, 'resume')
    expect(said + (await expectExit(lab, 0, 'report --commands')).said).not.toContain('secret-node')
    expect(withKeyFile(lab)).toEqual(setUp === 'kms' ? [] : lab.names)
    await includesHead(lab)
  })

  stage("a repair sends on what only the queue of a member's old store has", (lab) =>
    repairsWithQueue(lab, 'var/lib/ev-node', lab.txUrl ?? ''),
  )

  stage('DA prunes: a member follows it after a restart without evha', async (lab) => {
    expect(await daBecomes(lab, { window })).toBeGreaterThan(window)
    await runOnHost(lab, await followerOf(lab), 'systemctl restart ev-node.service')
    await makesBlocks(lab)
    await includesHead(lab)
  })

  if (setUp === 'key-file')
    stage(
      'a member was away for longer than DA keeps its blocks: the printed cure brings it back',
      async (lab) => {
        const away = await followerOf(lab)
        await runOnHost(lab, away, 'systemctl stop ev-node.service')
        await includesHead(
          lab,
          lab.names.filter((name) => name !== away),
        )
        const then = await daBecomes(lab)
        await expect.poll(() => daBecomes(lab), patient).toBeGreaterThan(then + window)
        await runOnHost(lab, away, 'systemctl start ev-node.service')
        // A follower's height holds up nothing of the chain, so the finding only warns.
        const stuck = async () =>
          (await check(lab)).findings.find(({ what }) => what.includes('DA has pruned the next blocks'))
        await expect.poll(stuck, patient).toMatchObject({ id: 'da-inclusion-stuck', level: 'warns' })
        await types(lab, (await stuck())?.cure ?? expect.fail('the finding is gone'))
        await includesHead(lab)
      },
    )

  stage(
    'alerts fire and end for a member, DA and the chain, fire for a dead watcher, and the hooks page',
    async (lab) => {
      await daBecomes(lab, { window: 100_000 })
      const pages = join(scratch(), 'pages')
      const page = () => [
        '/bin/sh',
        '-c',
        'echo $EVHA_HOOK $EVHA_FINDING $EVHA_OLD_LEADER $EVHA_NODE >> "$0"',
        pages,
      ]
      await writes({ hooks: { leaderChanged: page(), blockerFound: page(), blockerGone: page() } })(lab, '')
      // The funds' panel needs ten minutes of measured spending, so an earlier watcher has left an hour of it.
      const spending = { atMs: Date.now(), balances: {}, spent: 1_000, overMs: 3_600_000 }
      keepLastCheck(join(lab.stateDir, 'watch'), lab.chain, { ...firstCheck, spending })
      const { port, values, alerts, killWatcher } = await monitored(lab)
      await expect
        .poll(() => values('evha_members_spare and evha_last_complete_inspection_timestamp_seconds'), patient)
        .toEqual([1])
      const input = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text()
      execFileSync('promtool', ['check', 'metrics'], { input })
      expect(input).not.toContain('secret-node')
      for (const { expr } of panels.flatMap(({ targets }) => targets))
        await expect
          .poll(() => values(expr.replaceAll('$chain', lab.chain)), { message: expr })
          .not.toEqual([])

      const [leader, other] = [await leaderOf(lab), await followerOf(lab)]
      await runOnHost(lab, leader, 'systemctl stop ev-node.service')
      await expect.poll(() => values('evha_leader_changes_total'), patient).toEqual([1])
      await daBecomes(lab, { silent: true })
      await alerts().toEqual(expect.arrayContaining(['EvhaMemberOut', 'EvhaDaStalled']))
      // A hook pages only when a later inspection agrees, so DA stays silent until then.
      await expect.poll(() => readFileSync(pages, 'utf8'), patient).toContain('blockerFound da-not-submitted')
      await daBecomes(lab, { silent: false })
      await alerts().toEqual(['EvhaMemberOut'])
      await runOnHost(lab, other, 'systemctl stop ev-node.service')
      await alerts().toContain('EvhaChainDown')
      await onAll(lab, 'systemctl start ev-node.service')
      await alerts().toEqual([])
      for (const id of [`member-\\S+ ${leader}`, 'da-not-submitted', 'chain-down'])
        await expect
          .poll(() => readFileSync(pages, 'utf8'), patient)
          .toMatch(new RegExp(`blockerFound ${id}.*blockerGone ${id}`, 's'))
      expect(readFileSync(pages, 'utf8')).toContain(`leaderChanged ${leader} node-`)
      killWatcher()
      await alerts().toEqual(['EvhaWatcherDead'])
    },
  )
})
