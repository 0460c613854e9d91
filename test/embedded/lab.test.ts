// @module-tag safety
import { existsSync, readdirSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { labControl } from '../../lab/control.ts'
import { labFiles } from '../../lab/layout.ts'
import { processesMarked } from '../../lab/marked-processes.ts'
import { signedHeaders } from '../lab/witness.ts'
import { nextBlockOf } from './chain.ts'
import { allFilesOf, type Lab, labForAll, withLab } from './lab.ts'

describe('a lab that runs', () => {
  let lab: Lab
  let down: () => Promise<void>

  beforeAll(async () => {
    ;[lab, down] = await labForAll(3)
  })
  afterAll(() => down())

  test('only hosts are below root, and while the chain runs only data, Raft files and logs change', async () => {
    expect(readdirSync(lab.root).sort()).toEqual(['node-1', 'node-2', 'node-3'])
    const before = allFilesOf(lab)
    const heights = signedHeaders(lab.root).length
    await expect.poll(() => signedHeaders(lab.root).length, { timeout: 30_000 }).toBeGreaterThan(heights)
    const after = allFilesOf(lab)
    const changed = [...after].filter(([path, text]) => before.get(path) !== text).map(([path]) => path)
    expect(changed.length).toBeGreaterThan(0)
    expect(changed.filter((path) => !/\/(data|raft)\//.test(path) && !path.endsWith('.log'))).toEqual([])
  })

  test('a second lab runs beside it, and goes down alone', async () => {
    await withLab(3, async (other) => {
      expect(other.root).not.toBe(lab.root)
      expect(other.hosts[0]?.ssh.port).not.toBe(lab.hosts[0]?.ssh.port)
      expect((await other.evha('check', other.runbook)).code).toBe(0)
    })
    const checked = await lab.evha('check', lab.runbook)
    expect(checked.code, checked.stdout + checked.stderr).toBe(0)
  })

  test('a reboot starts the enabled units, and empties what does not survive one', async () => {
    await lab.on('node-1', 'mkdir -p run/evha && : > run/evha/volatile')
    const id = (await lab.on('node-1', 'systemd-id128 boot-id')).stdout
    await labControl(lab.stateDir, 'reboot', 'node-1')
    expect((await lab.on('node-1', 'systemctl is-active ev-node.service')).stdout).toBe('active\n')
    expect((await lab.on('node-1', 'systemd-id128 boot-id')).stdout).not.toBe(id)
    expect((await lab.on('node-1', 'ls run')).stdout).toBe('')
    expect(lab.signedTwice()).toEqual([])
  })
})

test('a second up describes the same lab; down leaves no process and no directory', async () => {
  let stateDir = ''
  await withLab(3, async (lab) => {
    ;({ stateDir } = lab)
    const again = await lab.evha('lab', 'up', '--fast', '--nodes', '3', '--json')
    expect(JSON.parse(again.stdout)).toMatchObject({ pid: lab.pid, root: lab.root })
    expect(processesMarked(labFiles(stateDir).socket).length).toBeGreaterThan(1)
    expect((await lab.evha('lab', 'down')).code).toBe(0)
    expect(processesMarked(labFiles(stateDir).socket)).toEqual([])
    expect(existsSync(labFiles(stateDir).dir)).toBe(false)
  })
})

test('down cleans up a lab whose process was killed, with its nodes', async () => {
  await withLab(3, async (lab) => {
    process.kill(lab.pid, 'SIGKILL')
    expect((await lab.evha('lab', 'down')).code).toBe(0)
    expect(processesMarked(labFiles(lab.stateDir).socket)).toEqual([])
  })
})

test('a lab whose nodes drive execution clients makes blocks', { tags: 'shard-3' }, () =>
  withLab(
    3,
    async (lab) => {
      expect(await nextBlockOf(lab, 'node-1', 30_000)).not.toBeNull()
      expect(lab.signedTwice()).toEqual([])
    },
    '--evm',
  ),
)
