import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { script } from '../../src/base/command.ts'
import { parts, readUnitInspection, showUnitAndLog } from '../../src/host/inspect.ts'
import { listenerText } from '../../src/host/sockets.ts'
import { locally, scratch } from './locally.ts'

const begun = 'the part has started'

/** No process has this number. */
const goneMeanwhile = 2 ** 30

/** A look at a unit whose log gets the awaited line at the third look; `active` is its state in systemd. */
function lookedAt(
  active: string,
  pollsMax: number,
  { pid = process.pid, later = 'abc', listener = '', says = begun } = {},
) {
  const dir = scratch()
  const shim = (name: string, text: string) =>
    writeFileSync(`${dir}/${name}`, `#!/bin/sh\n${text}\n`, { mode: 0o755 })
  shim(
    'systemctl',
    `id=abc\n[ ! -e ${dir}/shown ] || id=${later}\n: > ${dir}/shown\nprintf 'ActiveState=${active}\\nMainPID=${pid}\\nInvocationID=%s\\nUser=ev-node\\n' "$id"`,
  )
  shim(
    'journalctl',
    `echo "$*" >> ${dir}/looks\necho first line\n[ "$(wc -l < ${dir}/looks)" -lt 3 ] || echo '${says}'`,
  )
  const command = showUnitAndLog('a.service', { text: begun, listener, pollsMax })
  const ended = locally({ ...command, argv: ['env', `PATH=${dir}:${process.env['PATH']}`, ...command.argv] })
  expect(ended.code, ended.stderr).toBe(0)
  const { unit, listens } = readUnitInspection(ended.stdout)
  const log = parts(ended.stdout)[2]
  const looks = readFileSync(`${dir}/looks`, 'utf8').trim().split('\n')
  return { unit, listens, log, looks }
}

test('the host answers as soon as the log has the awaited line', () => {
  const { unit, log, looks } = lookedAt('active', 9)
  expect(unit).toMatchObject({ active: 'active', invocation: 'abc', user: 'ev-node' })
  expect(log).toBe(`first line\n${begun}\n`)
  expect(looks).toHaveLength(3)
  expect(looks[0]).toMatch(/ _SYSTEMD_INVOCATION_ID=abc$/)
})

test('it also answers after its last look, and at once when the unit is not up', () => {
  expect(lookedAt('active', 2)).toMatchObject({ log: 'first line\n', looks: { length: 2 } })
  for (const active of ['failed', 'activating']) expect(lookedAt(active, 9).looks).toHaveLength(1)
})

test('it answers at once when the process is gone, and never mixes the logs of two invocations', () => {
  expect(lookedAt('active', 9, { pid: 0 }).looks).toHaveLength(1)
  const other = lookedAt('active', 9, { pid: goneMeanwhile, later: 'def' })
  expect(other).toMatchObject({ log: '\n', unit: { invocation: 'def' }, looks: { length: 1 } })
})

test('without that line, a listening socket is enough after a few looks', async () => {
  const server = createServer().listen(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const listener = listenerText('127.0.0.1', port)
  expect(lookedAt('active', 9, { listener, says: 'nothing of it' })).toMatchObject({
    listens: true,
    looks: { length: 3 },
  })
  // The log is preferred, because it says more.
  expect(lookedAt('active', 9, { listener })).toMatchObject({ listens: false, looks: { length: 3 } })
  const another = listenerText('127.0.0.2', port)
  expect(lookedAt('active', 4, { listener: another, says: '' })).toMatchObject({
    listens: false,
    looks: { length: 4 },
  })
})

test('an empty last part counts, with and without a newline at the end', () => {
  expect(parts('a\n--\nb\n--\n--\n', 4)).toEqual(['a\n', 'b\n', '', ''])
  expect(parts('a\n--\nb\n--\n--', 4)).toEqual(['a\n', 'b\n', '', ''])
  expect(parts('a\n--\nb\n--\nc -- d\n--\n', 3)).toEqual(['a\n', 'b\n', 'c -- d\n--\n'])
  expect(parts('a\n--force\n', 2)).toEqual(['a\n--force\n', ''])
})

test.skipIf(!process.env['EVHA_HOSTS'])(
  'an ext4 that has given up after an error is read-only',
  { timeout: 60_000 },
  () => {
    const program = script(
      `. room.sh
cd "$1"
truncate -s 20M image && mkfs.ext4 -q image && mkdir disk && mount -o loop image disk
room "$1/disk"
mount -o remount,abort disk || :
room "$1/disk" "$1"`,
      scratch(),
    )
    const printed = execFileSync('unshare', ['--mount', ...program], { encoding: 'utf8' })
    expect(printed.match(/^readonly .*/gm)).toEqual([expect.stringMatching(/\/disk$/)])
  },
)
