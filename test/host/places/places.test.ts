// The trial write on real file systems, and what check concludes from it.
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdirSync, readdirSync, statSync, writeFileSync } from 'node:fs'
import { describe, expect, test } from 'vitest'
import { placesOf, readPlaces, tryPlaces } from '../../../src/host/places/places.ts'
import { foundWith, is, judged, on, snapshotWith } from '../../check/snapshot.ts'
import { aMomentLater, locally, nodeIn, scratch } from '../locally.ts'

/** A member's directories. `unit` is what systemd shows of its unit. */
function member(unit = '') {
  const dir = scratch()
  const places = placesOf(nodeIn(dir), `${dir}/client`)
  for (const one of [`${dir}/bin`, ...places.map((place) => place.dir)]) mkdirSync(one, { recursive: true })
  const program = (name: string, text: string) =>
    writeFileSync(`${dir}/bin/${name}`, `#!/bin/sh\n${text}\n`, { mode: 0o755 })
  program('systemctl', `printf '${unit}'`)
  /** `mounts` runs first, in a mount namespace that ends with the trial. */
  const tried = (mounts = '') => {
    const command = tryPlaces('ev-node.service', places)
    const inside =
      mounts === '' ? [] : ['unshare', '-m', 'sh', '-ec', `cd ${dir}; ${mounts}; exec "$@"`, 'sh']
    const path = `PATH=${dir}/bin:${process.env['PATH']}`
    const { code, stdout, stderr } = locally({ ...command, argv: ['env', path, ...inside, ...command.argv] })
    expect([code, stderr]).toEqual([0, ''])
    return on(2, { places: { value: readPlaces(places, stdout) } })
  }
  return { dir, places, program, tried }
}

test('a healthy member gets no finding, and its directories stay as they were', () => {
  const { places, tried } = member()
  const state = () =>
    places.map(({ dir }) => [readdirSync(dir), statSync(dir).mtimeMs, statSync(dir).ctimeMs])
  const before = state()
  aMomentLater()
  const changes = tried()
  expect(snapshotWith(changes).nodes[1]?.places).toMatchObject({ value: { length: places.length } })
  expect(foundWith(changes)).toEqual([])
  expect(state()).toEqual(before)
})

test('neither does one without perl, or with a stat that fails', () => {
  const { program, tried } = member()
  program('perl', 'exit 127')
  expect(foundWith(tried())).toEqual([])
  program('stat', 'exit 1')
  expect(foundWith(tried())).toEqual([])
})

const canMount = spawnSync('unshare', ['-m', 'mount', '-t', 'tmpfs', 'none', '/mnt']).status === 0
const mounted = (dir: string, options: string) => `mount -t tmpfs -o ${options} none ${dir}`
const withoutInodes = (dir: string) =>
  `${mounted(dir, 'size=100m,nr_inodes=40')}; for k in $(seq 50); do touch ${dir}/$k 2>/dev/null || :; done`

describe.runIf(canMount)('on a file system of its own', () => {
  test.each([
    ['home/data', withoutInodes('home/data'), 'disk-full', /^no inode is free/, /No space left/],
    ['client', withoutInodes('client'), 'disk-full', /^no inode is free/, /No space left/],
    ['client', mounted('client', 'size=1m'), 'disk-full', /^only 1.* are free/, /df -P/],
    ['client', mounted('client', 'ro'), 'read-only', /is read-only/, /Read-only file system/],
    [
      'run/guard',
      `${mounted('run/guard', 'size=4k')}; echo x > run/guard/x`,
      'disk-full',
      /^no space is left/,
      /No space left/,
    ],
  ])('%s after %s', (place, mounts, id, what, evidence) => {
    const { dir, tried } = member()
    const changes = tried(mounts)
    expect(foundWith(changes)).toEqual([`blocks ${id} node-2`])
    const { cause } = judged(snapshotWith(changes))
    expect(cause?.what).toMatch(what)
    expect(cause?.what).toContain(`${dir}/${place}`)
    expect(cause?.evidence).toMatch(evidence)
    // No repair helps a member that is out for this reason.
    expect(foundWith(changes, is(2, 'crashing'))).toEqual([`blocks ${id} node-2`])
  })

  test('the count of inodes stands in for a trial that the host cannot make', () => {
    const { program, tried } = member()
    program('perl', 'exit 127')
    expect(foundWith(tried(withoutInodes('client')))).toEqual(['blocks disk-full node-2'])
  })

  test("a small tmpfs is enough for the guard's notes", () => {
    expect(foundWith(member().tried(mounted('run/guard', 'size=1m')))).toEqual([])
  })

  test("the node's places are tried with the user and the groups of its unit", () => {
    const uid = Number(execFileSync('id', ['-u', 'nobody'], { encoding: 'utf8' }))
    const found = (unit: string) => {
      const { dir, tried } = member(unit)
      const { raftDir } = nodeIn(dir)
      const store = 'home/data/testapp'
      const ownRaft = mounted(raftDir, 'size=100m,gid=1,mode=775')
      return foundWith(tried(`${mounted(store, `size=100m,uid=${uid},mode=700`)}; ${ownRaft}`))
    }
    expect(found('User=nobody\\n')).toEqual(['blocks start-files-lost node-2'])
    expect(found('User=nobody\\nSupplementaryGroups=1\\n')).toEqual([])
  })
})
