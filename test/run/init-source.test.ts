import { writeFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import type { Command } from '../../src/base/command.ts'
import { addressBehind, type NamedHost, parseTarget } from '../../src/operate/init/init-hosts.ts'
import { withoutUnit } from '../../src/operate/init/init-source.ts'
import { locally, scratch } from '../host/locally.ts'

const node = {
  pid: 77,
  parentPid: 1,
  user: 'ops',
  cgroup: '0::/user.slice/session-3.scope',
  program: '/usr/local/bin/testapp',
  workingDirectory: '/',
  argv: [],
  variables: [],
}

test.each([
  ['nothing that runs', [], /and no process runs one/, /--source SSH/],
  [
    'one process',
    [node],
    /process 77 of ops runs \/usr\/local\/bin\/testapp without one/,
    /^evha init --yes gives it a unit/,
  ],
  [
    'one in a container',
    [{ ...node, cgroup: '0::/docker/ab' }],
    /process 77 runs one in a container/,
    /^evha attach SSH .*docs\/docker-compose\.md/,
  ],
  [
    'one in Kubernetes',
    [{ ...node, cgroup: '0::/kubepods.slice/pod1/cri-containerd-ab.scope' }],
    /process 77 runs one in Kubernetes/,
    /docs\/docker-compose\.md#leave-the-container/,
  ],
  ['several', [node, { ...node, pid: 78 }], /2 processes run one: 77, 78/, /find out which one signs/],
])('without a unit and with %s there is one sentence and a cure', (_what, processes, says, cure) => {
  const { message, hint, kind } = withoutUnit({ name: 'node-1', typed: 'root@a' }, processes)
  expect(message).toMatch(says)
  expect(hint).toMatch(cure)
  expect(kind).toBe('blocked')
})

test.each([
  [2, 'a: seq-2.internal resolves there to no address'],
  [127, 'a: evha could not resolve seq-2.internal: getent says why'],
])('a name is unknown only when getent says so: exit %i', async (exit, says) => {
  const dir = scratch()
  writeFileSync(`${dir}/getent`, `#!/bin/sh\necho 'getent says why' >&2; exit ${exit}\n`, { mode: 0o755 })
  const run = (command: Command) => {
    const { code, ...said } = locally({
      ...command,
      argv: ['env', `PATH=${dir}:${process.env['PATH']}`, ...command.argv],
    })
    return Promise.resolve({ kind: 'finished', exitCode: code, ...said })
  }
  const at = { name: 'a', written: { host: 'a' }, remote: { run } } as unknown as NamedHost
  await expect(addressBehind(at, 'seq-2.internal')).rejects.toThrow(says)
})

test('the options of an attachment do not replace the host that was parsed from them', () => {
  const options = { host: 'ops@a:2222=10.0.0.1', name: 'ev-node', identityFile: '/k' }
  expect(parseTarget(options.host, options).written).toEqual({
    host: 'a',
    user: 'ops',
    port: 2222,
    identityFile: '/k',
  })
})
