import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { groupFinder, launchArgv, loginText, stopGroupArgv } from '../../src/remote/process-group.ts'
import { membersOf } from '../processes.ts'

/** Login shells, POSIX or not: always dash and bash, and the others if they are installed. */
const here = (shell: string) => spawnSync(shell, ['-c', 'true']).status === 0
const shells = ['dash', 'bash', ...['zsh', 'fish', 'tcsh'].filter(here)]

describe.each(shells)('launched by %s', (shell) => {
  test('the command gets its words, its stdin and its exit code; the first line has the group', () => {
    const word = fc.oneof(fc.constantFrom("'", '\n', '$x', '', '-n', '~'), fc.string({ unit: 'grapheme' }))
    fc.assert(
      fc.property(fc.array(word, { minLength: 1, maxLength: 4 }), (raw) => {
        const words = raw.map((one) => one.replaceAll('\0', ''))
        const argv = ['sh', '-c', 'cat; printf "%s\\0" "$@"; echo err >&2; exit 7', 'x', ...words]
        const done = spawnSync(shell, ['-c', loginText(launchArgv(argv, 'n0'))], {
          input: 'in',
          encoding: 'utf8',
        })
        expect(done.status).toBe(7)
        expect(done.stdout).toBe(`in${words.map((one) => `${one}\0`).join('')}`)
        expect(done.stderr).toMatch(/^evha-group n0 \d+ \d+\nerr\n$/)
      }),
      { numRuns: 40 },
    )
  })

  test.each([true, false])('it leads its own group (shell leads one already: %s)', (detached) => {
    const argv = ['sh', '-c', 'ps -o pgid= -p $$']
    const script = `require('child_process').spawn(process.argv[1], ['-c', process.argv[2]], {detached: ${detached}, stdio: 'inherit'})`
    const done = spawnSync(process.execPath, ['-e', script, shell, loginText(launchArgv(argv, 'n0'))], {
      encoding: 'utf8',
    })
    const finder = groupFinder('n0')
    finder.feed(Buffer.from(done.stderr))
    expect(finder.group?.id).toBe(Number(done.stdout.trim()))
  })
})

test('if stderr cannot be written the command never runs', () => {
  const text = loginText(launchArgv(['echo', 'ran'], 'n0'))
  const done = spawnSync('dash', ['-c', `exec 2>/dev/full; ${text}`], { encoding: 'utf8' })
  expect(done.stdout).toBe('')
  expect(done.status).not.toBe(0)
})

test('the group is found however the stream is split, and the rest is passed on unchanged', () => {
  const stream = Buffer.from('motd: é\nevha-group ab12 4711 998877\nerror: ü\n')
  fc.assert(
    fc.property(fc.array(fc.integer({ min: 0, max: stream.length }), { maxLength: 6 }), (cuts) => {
      const finder = groupFinder('ab12')
      const at = [0, ...cuts.sort((a, b) => a - b), stream.length]
      const parts = at.slice(1).map((end, i) => finder.feed(stream.subarray(at[i], end)))
      expect(finder.group).toEqual({ id: 4711, startTicks: '998877' })
      expect(Buffer.concat([...parts, finder.rest()]).toString()).toBe('motd: é\nerror: ü\n')
    }),
  )
})

test('a line with another nonce is ignored, and endless noise is not stored', () => {
  const finder = groupFinder('mine')
  finder.feed(Buffer.from('evha-group theirs 1 1\n'))
  expect(finder.group).toBeUndefined()
  expect(finder.feed(Buffer.alloc(70_000, 'x')).length).toBeGreaterThan(70_000)
})

const grace = { termMs: 1_000, killMs: 5_000 }

function startTicks(pid: number): string {
  const stat = execFileSync('cat', [`/proc/${pid}/stat`], { encoding: 'utf8' })
  return stat.slice(stat.lastIndexOf(')') + 2).split(' ')[19] ?? ''
}

function stopGroup(id: number, ticks: string, env = process.env): number | null {
  const [program = '', ...args] = stopGroupArgv({ id, startTicks: ticks }, grace)
  return spawnSync(program, args, { env }).status
}

/** Gives `work` a directory that is first in the PATH of `env`. */
async function withPrograms(work: (dir: string, env: NodeJS.ProcessEnv) => Promise<void>): Promise<void> {
  const dir = mkdtempSync(join(tmpdir(), 'evha-programs-'))
  await work(dir, { PATH: `${dir}:${process.env['PATH']}` }).finally(() => rmSync(dir, { recursive: true }))
}

async function startGroup(text: string): Promise<{ pid: number; ended: Promise<unknown> }> {
  const child = spawn('sh', ['-c', `${text}; sleep 300`], {
    detached: true,
    stdio: ['ignore', 'pipe', 'ignore'],
  })
  const ended = new Promise((resolve) => child.once('exit', resolve))
  await new Promise((resolve) => child.stdout.once('data', resolve))
  if (child.pid === undefined) throw new Error('not started')
  return { pid: child.pid, ended }
}

test('a group that ignores TERM is killed too, with its children', async () => {
  const { pid, ended } = await startGroup(`trap '' TERM; sleep 300 & sleep 300 & echo up`)
  expect(stopGroup(pid, startTicks(pid))).toBe(0)
  await ended
  expect(membersOf(pid)).toEqual([])
})

test('on a host where each look at the processes is slow, KILL still follows when the time for TERM is over', () =>
  withPrograms(async (dir, env) => {
    const slow = `#!/bin/sh\necho >>"$0.looks"; sleep 1.1; PATH=\${PATH#*:} exec grep "$@"\n`
    writeFileSync(join(dir, 'grep'), slow, { mode: 0o755 })
    const { pid, ended } = await startGroup(`trap '' TERM; echo up`)
    expect(stopGroup(pid, startTicks(pid), env)).toBe(0)
    await ended
    // Two looks for each signal. Counted in tenths of a second, TERM alone would take eleven.
    expect(readFileSync(join(dir, 'grep.looks'), 'utf8')).toHaveLength(4)
  }))

test('a look at the processes that is killed does not prove that the group is gone', () =>
  withPrograms(async (dir, env) => {
    writeFileSync(join(dir, 'grep'), '#!/bin/sh\nkill -KILL $$\n', { mode: 0o755 })
    const { pid, ended } = await startGroup('echo up')
    expect(stopGroup(pid, startTicks(pid), env)).toBe(1)
    await ended
  }))

test('a process whose name looks like the state of a dead one is killed', () =>
  withPrograms(async (dir) => {
    const name = 'a) Z 1 1 (b'
    symlinkSync('/bin/sleep', join(dir, name))
    const { pid, ended } = await startGroup(`echo up; exec '${join(dir, name)}' 300`)
    await expect.poll(() => readFileSync(`/proc/${pid}/comm`, 'utf8')).toBe(`${name}\n`)
    expect(stopGroup(pid, startTicks(pid))).toBe(0)
    expect(membersOf(pid)).toEqual([])
    await ended
  }))

test('a process that got our number later is left alone', async () => {
  const { pid, ended } = await startGroup('echo up')
  expect(stopGroup(pid, '1')).toBe(0)
  expect(() => process.kill(pid, 0)).not.toThrow()
  process.kill(-pid, 'SIGKILL')
  await ended
})

test('a group without its leader is still killed', async () => {
  const { pid, ended } = await startGroup('sleep 301 & echo up')
  const ticks = startTicks(pid)
  process.kill(pid, 'SIGKILL')
  await ended
  expect(membersOf(pid)).not.toEqual([])
  expect(stopGroup(pid, ticks)).toBe(0)
  expect(membersOf(pid)).toEqual([])
})

test("a command finds the programs in /usr/local/bin, also where sudo's PATH lacks that", () => {
  const { stdout } = spawnSync('sh', ['-c', loginText(['printenv', 'PATH'])], {
    env: { PATH: '/usr/bin:/bin' },
  })
  expect(String(stdout).trim().split(':')).toContain('/usr/local/bin')
})
