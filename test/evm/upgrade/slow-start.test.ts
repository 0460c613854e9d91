// A client that needs minutes for its start, with the real shell programs on a clock of the test.

import { spawn } from 'node:child_process'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { restartClient, seeNewClient } from '../../../src/evm/upgrade/restart-client.ts'
import { usualClient } from '../../../src/evnode/execution.ts'
import type { CommonContext } from '../../../src/step-kit/step.ts'
import { shimmedHost } from '../shimmed-host.ts'

const own = { unit: 'el.service', restart: ['systemctl', 'restart', 'el.service'], files: [] }
const common = { run: 'r', dryRun: false, signal: new AbortController().signal }

/** The host's clock counts tenths of a second. Returns the seconds after which the node was started again. */
async function restarted(answersAt: number, files: Record<string, string> = {}, client: object = {}) {
  const { dir, host, put, read } = shimmedHost()
  const clock = `#!/bin/sh\nread -r now < ${dir}/clock\n`
  put({
    clock: '0\n',
    'bin/date': `${clock}echo $((now / 10))`,
    // From the fourth minute on, time flies.
    'bin/sleep': `${clock}echo $((now + $([ "$1" = 1 ] && echo 10 || echo 2) * (now < 1800 ? 1 : 100))) > ${dir}/clock`,
    'bin/curl': `${clock}[ "$now" -ge ${10 * answersAt} ]`,
    ...files,
  })
  const how = {
    own: { ...own, ...client },
    client: usualClient,
    node: 'node.service',
    afterwards: 'start',
  } as const
  await restartClient(common as CommonContext, host, how)
  expect(read('calls')).toBe('stop node.service\nrestart el.service\nstart node.service')
  return Number(read('clock')) / 10
}

test('the host starts the node only when its client answers, also after 150 s', async () => {
  expect(await restarted(150)).toBe(150)
})

test('the host does not wait for a client that has ended, nor for ever for one that hangs', async () => {
  expect(await restarted(1e6, { 'el.service.ends': '1' })).toBe(0)
  const docker = (state: string) => ({ 'bin/docker': `#!/bin/sh\necho ${state}` })
  const inCompose = { unit: '', container: 'reth-1' }
  expect(await restarted(1e6, docker('restarting 1'), inCompose)).toBe(0)
  expect(await restarted(1e6, docker('running 0'), inCompose)).toBe(1_880)
})

/** evha's own judgement, as after a `resume` in the middle of the start. */
async function seen(answersAfterMs: number, files: Record<string, string> = {}) {
  const { host, put } = shimmedHost()
  put({ 'el.service.state': 'active', ...files })
  let waitedMs = 0
  const server = createServer((_, response) => {
    if (waitedMs < answersAfterMs) response.destroy()
    else response.end('{"jsonrpc":"2.0","id":1,"result":"0x7"}')
  })
  await new Promise<void>((listens) => server.listen(0, '127.0.0.1', listens))
  const { port } = server.address() as AddressInfo
  const process = spawn('sh', ['-c', 'read -r _', 'ev-reth', `--authrpc.port=${port}`])
  onTestFinished(() => {
    process.kill('SIGKILL')
    server.close()
  })
  const url = `http://127.0.0.1:${port}`
  const context = {
    ...common,
    now: () => Date.now() + waitedMs,
    sleep: async () => {
      waitedMs += waitedMs < 150_000 ? 25_000 : 500_000
    },
  } as unknown as CommonContext
  await seeNewClient(
    context,
    host,
    { own, client: { ...usualClient, ethUrl: url, engineUrl: url } },
    { flags: [] },
  )
  return waitedMs
}

test('a client that answers after 150 s does not count as broken', async () => {
  expect(await seen(150_000)).toBe(150_000)
})

test('a client that has ended, or is silent for half an hour, does', async () => {
  await expect(seen(150_000, { 'el.service.ends': '2', journal: 'error: no such flag' })).rejects.toThrow(
    /client says: error: no such flag/,
  )
  await expect(seen(1e9)).rejects.toThrow(/runs, but has not answered within 30 min/)
})
