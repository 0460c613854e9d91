// A client that a shell has started without `exec`, as real processes. The journey `installed-clients` has it in Docker.

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { expect, onTestFinished, test } from 'vitest'
import { changes, script } from '../../src/base/command.ts'
import { restartClient } from '../../src/evm/upgrade/restart-client.ts'
import { usualClient } from '../../src/evnode/execution.ts'
import type { CommonContext } from '../../src/step-kit/step.ts'
import { shimmedHost } from './shimmed-host.ts'

const context = { run: 'r', dryRun: false, signal: new AbortController().signal } as CommonContext

/** It needs a moment to write its data after the signal. */
const client = `process.on('SIGTERM', () => setTimeout(() => {
  fs.appendFileSync('calls', 'the client has ended\\n')
  process.exit()
}, 200))
console.log(process.pid)
setInterval(() => {}, 1000)`

/** `entrypoint` is the script of the container's first process, and "$@" is the client in it. */
async function container(dir: string, entrypoint: string, flag = '--authrpc.port=1') {
  const words = [process.execPath, '-e', client, '--', flag]
  const first = spawn('sh', ['-c', entrypoint, 'sh', ...words], { cwd: dir, detached: true })
  onTestFinished(() => {
    if (first.exitCode === null && first.pid !== undefined) process.kill(-first.pid, 'SIGKILL')
  })
  const [pid] = await once(first.stdout, 'data')
  return { first: first.pid, pid: String(pid).replace(/\D/g, '') }
}

async function callsOfRestart(entrypoint: string) {
  const { dir, host, put, read } = shimmedHost()
  await container(dir, '"$@"; exit')
  const { first } = await container(dir, entrypoint)
  put({
    'bin/curl': '#!/bin/sh',
    'bin/docker': `#!/bin/sh
case $* in *.Pid*) echo ${first} ;; inspect*) echo on-failure:3 ;; *) echo "$*" >> ${dir}/calls ;; esac`,
  })
  const own = { unit: '', container: 'reth-1', restart: ['docker', 'compose', 'up'], files: [] }
  await restartClient(context, host, { own, client: usualClient, node: '', afterwards: 'stay' })
  return read('calls')?.split('\n')
}

test.each(['"$@"; exit', '"$@" | cat', `sh -c '"$@"; exit' sh "$@"; exit`])(
  "the client of `%s` ends before Docker stops its container, and another container's client stays",
  async (entrypoint) => {
    expect(await callsOfRestart(entrypoint)).toEqual([
      'update --restart=no reth-1',
      'the client has ended',
      'stop -t 1 reth-1',
      'update --restart=on-failure:3 reth-1',
      'compose up',
    ])
  },
)

test('a client that is the first process of its container is left to Docker', async () => {
  expect(await callsOfRestart('exec "$@"')).toEqual(['compose up'])
})

test('a unit whose stop waits for such a client ends, and no other process that has its data open is signalled', async () => {
  const { dir, host, read } = shimmedHost()
  const stop = (pid: string, waits: string) =>
    host.remote.run(
      changes('stop', script(`. client-signal.sh\nsignal_if_slow "$1" sh -c '${waits}' "$1"`, pid)),
    )
  const [behindShell, backup] = [
    await container(dir, '"$@"; exit'),
    await container(dir, '"$@"; exit', '--backup'),
  ]
  const ends = await Promise.all([
    stop(behindShell.pid, 'while [ -e "/proc/$0" ]; do sleep 0.1; done'),
    stop(backup.pid, 'sleep 2.5; kill -0 "$0"'),
  ])
  expect(ends).toMatchObject([{ exitCode: 0 }, { exitCode: 0 }])
  expect(read('calls')).toBe('the client has ended')
})
