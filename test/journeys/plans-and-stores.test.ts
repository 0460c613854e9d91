// A chain of ten blocks a second. Each dry run names what its run changes, and stores are broken, large or changing.

import { existsSync, mkdirSync, readFileSync, renameSync, utimesSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect } from 'vitest'
import { manyTables } from '../../src/evnode/store/store.ts'
import type { Plan } from '../../src/operate/plan/plan.ts'
import { planFileText } from '../../src/operate/plan/plan-file.ts'
import { recipe } from '../documented.ts'
import { asPlanned, purposes, purposesOfRun } from '../embedded/as-planned.ts'
import { resumeWith } from '../embedded/drive-with.ts'
import { filesOf, type Lab } from '../embedded/lab.ts'
import { types, writes } from '../fixes.ts'
import { atStart } from '../sim/days/parts.ts'
import { makesBlocks, submitsHead } from '../site/blocks.ts'
import { journey } from '../site/journey.ts'
import { blocker, check, expectExit, goesAlone, migrates } from '../site/operator.ts'
import { onLab } from '../site/set-ups.ts'
import { confirm, onAll, runOnHost, until } from '../site/site.ts'

const losesState = 'systemctl stop ev-node.service; rm -r var/lib/ev-node/data/executor'
const hooks = [
  'started',
  'prepared',
  'beforeCutover',
  'windowOpened',
  'chainStopped',
  'producing',
  'migrated',
  'finished',
  'ended',
]

/** The state root of the test application is its whole state. */
const stateOn = (lab: Lab, node: string) =>
  until(`the state of ${node}`, async () => {
    const newest = await lab.rpcOf(node).block(0)
    return newest.kind === 'ok' ? newest.value.header.appHash : undefined
  })

const inStore = (lab: Lab, node: string, path: string) => join(lab.root, node, 'var/lib/ev-node/data', path)

function writeOld(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, text)
  utimesSync(path, 1e9, 1e9)
}

journey('plans and stores', { setUps: { three: onLab(3), seven: onLab(7) } }, (stage) => {
  let state = ''
  let source = ''

  stage('a stale plan is refused; a good one names exactly what the migration then does', async (lab) => {
    const empty = await stateOn(lab, 'node-1')
    await fetch(lab.txUrl ?? '', { method: 'POST', body: 'kept=yes' })
    await expect.poll(() => stateOn(lab, 'node-1')).not.toBe(empty)
    state = await stateOn(lab, 'node-1')
    const [file, calls] = [join(lab.stateDir, 'plan.json'), join(lab.stateDir, 'calls')]
    const called = hooks.map((hook) => [hook, ['/bin/sh', '-c', `echo $EVHA_HOOK >> ${calls}`]])
    await writes({ staging: false, hooks: Object.fromEntries(called) })(lab, '')
    const before = filesOf(lab)
    const planned = await expectExit(lab, 0, [
      ...recipe('evha plan RUNBOOK --out plan.json', { 'plan.json': file }),
      '--json',
    ])
    const { plan } = JSON.parse(planned.stdout) as { plan: Plan }
    const stale = join(lab.stateDir, 'stale.json')
    const head = { ...plan.world.head, hash: 'of another chain' }
    writeFileSync(stale, planFileText({ ...plan, world: { ...plan.world, head, binarySha256: '00' } }))
    const { said } = await expectExit(lab, 2, `migrate ${stale} --waive-rehearsal NAME`)
    for (const difference of ['of the chain is not the block', 'the binary of the node has changed'])
      expect(said).toContain(difference)
    writeFileSync(stale, planFileText(plan).replace('"node-2"', '"node-3"'))
    expect((await expectExit(lab, 2, `migrate ${stale}`)).said).toContain('its digest does not match')
    expect(filesOf(lab)).toEqual(before)

    const { run } = await migrates(
      lab,
      recipe('evha migrate plan.json --waive-rehearsal NAME', { 'plan.json': file }),
    )
    const named = purposes(
      `${lab.chain}-RUN`,
      plan.states.flatMap(({ commands }) => commands),
    )
    expect(named.length).toBeGreaterThan(50)
    expect(named).toEqual(purposesOfRun(lab, run))
    expect(readFileSync(calls, 'utf8').trim().split('\n')).toEqual(hooks)
    await makesBlocks(lab)
  })

  // `script/test` has time for one migration.
  if (process.env['EVHA_TEST_TIER'] === 'default') return

  stage('init writes the runbook of that cluster for another operator', async (lab) => {
    const out = join(lab.stateDir, 'cluster.yaml')
    const logins = lab.hosts.map(({ ssh }) => `${ssh.user}@${ssh.host}:${ssh.port}`)
    const words = recipe(
      'evha init --source root@192.0.2.11 --peer root@192.0.2.12 --peer root@192.0.2.13 --out my-chain.yaml',
      {
        ...Object.fromEntries(logins.map((login, k) => [`root@192.0.2.1${k + 1}`, login])),
        'my-chain.yaml': out,
      },
    )
    const { identityFile, knownHostsFile } = lab.hosts[0]?.ssh ?? expect.fail()
    const more = logins.slice(3).flatMap((login) => ['--peer', login])
    await expectExit(lab, 0, [...words, ...more, '--identity', identityFile, '--known-hosts', knownHostsFile])
    expect(await check({ ...lab, runbook: out })).toMatchObject({ isCluster: true, blockers: [] })
  })

  stage('a member has lost its disk: repair does what its dry run names', async (lab) => {
    await runOnHost(lab, 'node-2', 'systemctl stop ev-node.service; rm -rf var/lib/ev-node/*')
    await makesBlocks(lab, 'node-3')
    await asPlanned(lab, 'repair', lab.runbook, 'node-2', ...confirm(lab, 'repair'))
    expect(await stateOn(lab, 'node-2')).toBe(state)
  })

  stage("a member's state does not fit its store: check names that, and its cure works", async (lab) => {
    await runOnHost(lab, 'node-3', `${losesState}; systemctl start ev-node.service`)
    await types(lab, (await blocker(lab, /does not match its application's state/)).cure)
    await makesBlocks(lab)
    const log = join(lab.stateDir, 'node.log')
    await runOnHost(lab, 'node-3', `journalctl -u ev-node.service > ${log}`)
    expect(
      (await expectExit(lab, 0, recipe('evha explain-log node.log', { 'node.log': log }))).said,
    ).toContain('it works')
  })

  stage('no member has a good state: recover computes it again', async (lab) => {
    await onAll(lab, losesState)
    source = (await goesAlone(lab, recipe('evha recover runbook.yaml'), 'recover')).producing?.node ?? ''
    await makesBlocks(lab, source)
    expect(await stateOn(lab, source)).toBe(state)
  })

  stage(
    'a store of thousands of files migrates, although a table is merged and a copy changes in the window',
    async (lab) => {
      const peer = source === 'node-2' ? 'node-3' : 'node-2'
      for (let k = 0; k < manyTables; k++) writeOld(inStore(lab, source, `old/${k}.sst`), `${k}`)
      for (let k = 0; k < 2_100; k++) writeOld(inStore(lab, source, `app/${k}.ldb`), 'right')
      expect((await expectExit(lab, 4, recipe('evha migrate RUNBOOK --waive-rehearsal NAME'))).said).toMatch(
        /opening the \d+ tables of each copy/,
      )
      const end = await resumeWith(lab, {
        stopSource: (real) => ({
          apply: (context) => {
            // The stop runs detached, after the last listing of the running store.
            const startDetached: typeof context.ops.startDetached = (...words) => {
              renameSync(inStore(lab, source, 'old/7.sst'), inStore(lab, source, 'old/9000.sst'))
              return context.ops.startDetached(...words)
            }
            return real.apply({ ...context, ops: { ...context.ops, startDetached } })
          },
        }),
        finalSync: atStart(() => writeOld(inStore(lab, peer, 'app/7.ldb'), 'wrong')),
      })
      expect(end).toMatchObject({ outcome: 'migrated', failure: null })
      expect(['old/7.sst', 'old/9000.sst'].map((path) => existsSync(inStore(lab, peer, path)))).toEqual([
        false,
        true,
      ])
      expect(readFileSync(inStore(lab, peer, 'app/7.ldb'), 'utf8')).toBe('right')
    },
  )

  stage('a rollback does what its dry run names', async (lab) => {
    // At this pace the stop may hit a block in flight, as `goesAlone` explains.
    await asPlanned(lab, 'rollback', ...confirm(lab, 'rollback', 'unseen', 'finality'))
    await submitsHead(lab, source)
    // node-1 has the operator's own key.
    const keys = [...filesOf(lab).keys()].filter((path) => path.includes('/config/signer.json'))
    expect(new Set(keys.map((path) => /node-\d/.exec(path)?.[0]))).toEqual(new Set(['node-1', source]))
  })
})
