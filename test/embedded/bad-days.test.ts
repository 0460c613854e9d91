// @module-tag safety
// A cluster on bad days. Each test types the cure that evha prints. test/hosts/bad-days.test.ts has what needs real hosts.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import type { CheckReport, Report } from '../../src/run/api.ts'
import { advises } from '../advice.ts'
import { killedAt } from './chain.ts'
import { confirm, does, type Lab, migrate, withLab } from './lab.ts'
import { hasReleased, releasedEvha, releases } from './released-evha.ts'

const files = 'etc/systemd/system/ev-node.service var/lib/ev-node/config/evnode.yaml'
const keepOld = `tar -cf old.tar ${files}`
const playbook = 'tar -xmf old.tar; systemctl daemon-reload'

async function checked(lab: Lab, code: number): Promise<CheckReport> {
  const ended = await lab.evha('check', lab.runbook, '--json')
  expect(ended.code, ended.stdout + ended.stderr).toBe(code)
  return JSON.parse(ended.stdout) as CheckReport
}

const blockers = ({ findings }: CheckReport) => findings.filter(({ level }) => level === 'blocks')

/** `check` ends with 0; a failure shows what blocks. */
async function allAreIn(lab: Lab): Promise<void> {
  const seen = async () => {
    const { code, stdout } = await lab.evha('check', lab.runbook, '--json')
    return { code, blockers: blockers(JSON.parse(stdout) as CheckReport) }
  }
  await expect.poll(seen).toEqual({ code: 0, blockers: [] })
}

/** Types the `evha repair` of a cure. */
async function repairedBy(lab: Lab, cure: string | undefined): Promise<Report> {
  const words = /evha (repair .*)$/.exec(cure ?? '')?.[1]?.split(' ') ?? []
  const ended = await lab.evha(...words, '--json', ...confirm(lab, 'repair'))
  expect(ended.code, `${cure}\n${ended.stderr}`).toBe(0)
  return JSON.parse(ended.stdout) as Report
}

test('the old files cannot start a second signer, at the finish gate or after it', { tags: 'shard-12' }, () =>
  withLab(3, async (lab) => {
    await does(lab, 'node-1', keepOld)
    expect((await migrate(lab, 'cutover', 'commit')).code).toBe(4)
    // The fence holds while the gate waits.
    await does(lab, 'node-1', playbook)
    expect((await lab.on('node-1', 'systemctl restart ev-node.service')).code).toBe(1)
    await repairedBy(lab, blockers(await checked(lab, 3))[0]?.cure)

    const finished = await lab.evha('resume', ...confirm(lab, 'finish'))
    expect(finished.code, finished.stderr).toBe(0)

    await does(lab, 'node-1', playbook)
    const [found] = blockers(await checked(lab, 3))
    expect(found).toMatchObject({ host: 'node-1', why: 'the fence refuses its next start' })
    expect((await lab.on('node-1', 'systemctl restart ev-node.service')).code).toBe(1)
    const { stdout } = await lab.on('node-1', 'journalctl -u ev-node.service -n 5')
    expect(stdout).toContain('it would sign blocks beside its cluster')
    advises('`evha repair RUNBOOK NODE` restores it', stdout)
    expect((await repairedBy(lab, found?.cure)).repair?.done).toBe('start')
    expect(await checked(lab, 0)).toMatchObject({ state: 'healthy', spare: 1 })
    expect(lab.signedTwice()).toEqual([])

    for (const { name } of lab.hosts) await does(lab, name, 'systemctl stop ev-node.service')
    for (const { name } of lab.hosts) await does(lab, name, 'mv var/lib/ev-node away')
    expect(await checked(lab, 6)).toMatchObject({ isCluster: true, state: 'down' })
    for (const { name } of lab.hosts) await does(lab, name, 'mv away var/lib/ev-node')
    await does(lab, 'node-1', playbook)
    const down = await checked(lab, 6)
    expect(down).toMatchObject({ isCluster: true, state: 'down' })
    expect((await lab.evha('explain')).code).toBe(6)
    const [, first, ...others] = blockers(down).filter(({ what }) => !what.includes('Raft'))
    expect(first).toMatchObject({ host: 'node-1', cure: expect.stringMatching(/^do not start it/) })
    for (const { host, cure } of others) await does(lab, host, cure.replace(`on ${host}: `, ''))
    await repairedBy(lab, first?.cure.split(';')[0])
    await allAreIn(lab)
  }),
)

test.skipIf(!hasReleased(releases.second))(
  'on a cluster of the released evha the old files make a second signer: check names it, repair heals it, --fix fences the rest',
  { tags: 'shard-1' },
  () =>
    withLab(3, async (lab) => {
      await does(lab, 'node-1', keepOld)
      const released = await releasedEvha(releases.second)
      const gates = confirm(lab, 'cutover', 'commit', 'finish')
      const made = await released
        .run('migrate', lab.runbook, '--state-dir', lab.stateDir, ...gates)
        .finally(released.remove)
      expect(made.code, made.stderr).toBe(0)
      await does(lab, 'node-1', `${playbook}; systemctl restart ev-node.service`)
      await expect.poll(() => lab.signedTwice().length).toBeGreaterThan(0)

      const [emergency] = blockers(await checked(lab, 3))
      expect(emergency).toMatchObject({ host: 'node-1', what: expect.stringMatching(/^EMERGENCY/) })
      await does(lab, 'node-1', /on node-1: (.*?);/.exec(emergency?.cure ?? '')?.[1] ?? 'false')
      expect((await repairedBy(lab, emergency?.cure)).repair?.done).toBe('store')

      const unfenced = ({ findings }: CheckReport) =>
        findings.filter(({ what }) => what.includes('would also start')).map(({ host }) => host)
      // The second signer's headers stay on DA: a blocker when they are first seen, and a warning afterwards.
      expect(blockers(await checked(lab, 3))).toMatchObject([{ id: 'da-contradicts' }])
      const again = await checked(lab, 0)
      expect(again.findings).toContainEqual(expect.objectContaining({ id: 'da-contradicts', level: 'warns' }))
      expect(unfenced(again)).toEqual(['node-2', 'node-3'])
      const fixed = await lab.evha('check', lab.runbook, '--fix', '--yes', '--json')
      expect(fixed.code, fixed.stderr).toBe(0)
      expect(unfenced(JSON.parse(fixed.stdout) as CheckReport)).toEqual([])
      await does(lab, 'node-2', "sed -i 's/enable: true/enable: false/' var/lib/ev-node/config/evnode.yaml")
      expect((await lab.on('node-2', 'systemctl restart ev-node.service')).code).toBe(1)
    }),
)

test(
  'each step is judged by the hosts: a kill that exits 1, an abort beside a broken binary, a full disk',
  { tags: 'shard-5' },
  () =>
    withLab(3, async (lab) => {
      const { code, report } = await migrate(lab, 'cutover', 'commit', 'finish')
      expect(code).toBe(0)
      const program = (name: string, body: string) =>
        writeFileSync(join(lab.root, 'node-2/bin', name), `#!/bin/sh\n${body}\n`, { mode: 0o755 })

      await does(lab, 'node-2', 'cp bin/systemctl bin/real-systemctl')
      program('systemctl', 'real-systemctl "$@" || exit; [ "$1" != kill ]')
      const drilled = await lab.evha(
        'drill',
        lab.runbook,
        '--by',
        'kill',
        '--node',
        'node-2',
        ...confirm(lab, 'drill'),
      )
      expect(drilled.code, drilled.stderr).toBe(0)

      const binaries = () =>
        lab.hosts.map(({ name }) => readFileSync(join(lab.root, name, 'bin/testapp'), 'utf8'))
      const before = binaries()
      const broken = join(lab.stateDir, 'broken')
      const flags = '--evnode.raft.election_timeout duration --evnode.raft.snapshot_threshold uint'
      writeFileSync(broken, `#!/bin/sh\ncase "$*" in *--help*) echo '${flags}' ;; *) exit 1 ;; esac\n`, {
        mode: 0o755,
      })
      await killedAt(
        'step.seeBack.before',
        lab,
        'restart',
        lab.runbook,
        '--binary',
        broken,
        ...confirm(lab, 'restart'),
      )
      expect(binaries()).not.toEqual(before)
      expect((await lab.evha('abort')).code).toBe(5)
      expect(binaries()).toEqual(before)
      await allAreIn(lab)

      await does(lab, 'node-2', 'systemctl stop ev-node.service')
      program('df', 'echo header; for dir in "$@"; do echo "full 100 100 0 100% $dir"; done')
      const refused = await lab.evha('repair', lab.runbook, 'node-2', ...confirm(lab, 'repair'))
      expect(refused.code, refused.stderr).toBe(3)
      expect(refused.stderr).toContain('only 0 bytes are free')
      const explained = await lab.evha('explain', report.run, '--json')
      expect(explained.code).toBe(0)
      expect(JSON.parse(explained.stdout)).toMatchObject({
        reversible: false,
        runningNow: expect.stringContaining('out: node-2; no more may fail'),
        producing: { state: 'degraded', spare: 0 },
      })
      await does(lab, 'node-2', 'rm bin/df')
      await repairedBy(lab, blockers(await checked(lab, 3))[0]?.cure)
    }),
)

test(
  'a journal that no host takes is reported as a failure, not as a gate that waits',
  { tags: 'shard-13' },
  () =>
    withLab(3, async (lab) => {
      for (const { dir } of lab.hosts)
        writeFileSync(join(dir, 'bin/sync'), '#!/bin/sh\ncase $* in *journal*) exit 1 ;; esac\n', {
          mode: 0o755,
        })
      const { code, stdout, stderr } = await lab.evha('migrate', lab.runbook)
      expect(code, stderr).toBe(1)
      expect(stderr).toContain('hosts have the journal')
      expect(stdout).toContain('stopped: a step failed')
    }),
)
