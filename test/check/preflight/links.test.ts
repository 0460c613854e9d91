import { PassThrough } from 'node:stream'
import { expect, test } from 'vitest'
import { EvhaError, NoAnswer } from '../../../src/base/errors.ts'
import { linkFindings, raftLinkFindings, seedingFindings } from '../../../src/check/preflight/links.ts'
import { isLinked, isOpen } from '../../../src/host/links.ts'
import type { Remote } from '../../../src/remote/remote.ts'
import type { CheckReport } from '../../../src/run/api.ts'
import type { Host, StepContext } from '../../../src/step-kit/step.ts'
import { checkText } from '../../../src/ui/text/check.ts'
import { nodeIn } from '../../host/locally.ts'
import { recording } from '../../remote/recording.ts'

/** The answer of an sshd for each link, by `FROM>ADDRESS:PORT`; every other link is refused by the other host. */
function contextWith(said: Readonly<Record<string, string | 'open' | 'silence'>>): StepContext {
  const hosts = [1, 2, 3].map((k): Host => {
    const name = `node-${k}`
    const tunnel: Remote['tunnel'] = async ({ host, port }) => {
      const answer = said[`${name}>${host}:${port}`] ?? 'Connection refused'
      if (answer === 'open') return new PassThrough()
      if (answer === 'silence') return new Promise(() => undefined)
      throw new EvhaError(
        {
          kind: 'failed',
          message: `${name} does not get through to ${host}:${port}: ${answer}`,
          changedAnything: 'no',
          retryable: true,
          hint: '',
        },
        { cause: answer === 'no answer in time' ? new NoAnswer() : undefined },
      )
    }
    return {
      spec: { ...nodeIn('/d'), name, address: `192.0.2.${k}` },
      remote: { ...recording(name, () => ({ stdout: `2: eth0 inet 192.0.2.${k}/24` })), tunnel },
    }
  })
  const [source] = hosts
  if (source === undefined) throw new Error('no hosts')
  const context: Partial<StepContext> = {
    runbook: { copy: { via: 'auto' } } as StepContext['runbook'],
    nodes: hosts,
    source,
    // Shortens the wait of a link, because nobody answers late here.
    sleep: () => new Promise((resolve) => setTimeout(resolve, 50)),
  }
  return context as StepContext
}

const look = (said: Readonly<Record<string, string>>) => linkFindings(contextWith(said), () => 7676)

test('a port that refuses and one that answers both prove a working link', async () => {
  expect(await look({ 'node-1>192.0.2.2:5001': 'open' })).toEqual([])
})

test.each(['silence', 'Connection timed out', 'No route to host'])(
  'finds a firewall between only two hosts, in its direction: %s',
  async (answer) => {
    const found = await look({ 'node-2>192.0.2.3:5001': answer })
    expect(found.map(({ host, level }) => [host, level])).toEqual([['node-2', 'blocks']])
    expect(found[0]?.what).toContain('it cannot reach node-3 on 192.0.2.3:5001')
    expect(found[0]?.cure).toContain('open TCP 5001 from 192.0.2.2 to 192.0.2.3')
  },
)

test('a firewall on every host is printed as one blocker for each, with the commands of ufw', async () => {
  const all = [1, 2, 3].flatMap((from) =>
    [1, 2, 3].flatMap((to) => [5001, 7676].map((port) => [`node-${from}>192.0.2.${to}:${port}`, 'silence'])),
  )
  const findings = await look(Object.fromEntries(all))
  const report = { chain: 'c', facts: [], findings, ok: false } as unknown as CheckReport
  const text = checkText(report, Number.POSITIVE_INFINITY)
  expect(text).toContain('3 problems to fix')
  expect(text).toContain('it cannot reach node-3 on 192.0.2.3:5001 and 192.0.2.3:7676 (no answer)')
  expect(text).toContain(
    'on node-3: ufw allow proto tcp from 192.0.2.1 to any port 5001,7676 && ufw allow proto tcp from 192.0.2.2 to any port 5001,7676\n',
  )
})

test('an immediate refusal by the own kernel does not prove a link, except for a closed port on loopback', async () => {
  const [found] = await look({ 'node-1>192.0.2.2:5001': 'open failed' })
  expect(found?.what).toMatch(
    /cannot reach node-2 on 192.0.2.2:5001 \(refused by its own routes or firewall\)/,
  )
  const context = contextWith({ 'node-1>127.0.0.2:5001': 'open failed' })
  const near = context.nodes.map((host, i) => ({
    ...host,
    spec: { ...host.spec, address: `127.0.0.${i + 1}` },
  }))
  expect(await linkFindings({ ...context, nodes: near } as StepContext, () => 7676)).toEqual([])
})

test('a peer whose sshd the source cannot reach is seeded through the workstation, with a warning', async () => {
  const context = contextWith({
    'node-1>192.0.2.2:22': 'open',
    'node-1>192.0.2.3:22': 'silence',
    'node-2>192.0.2.3:22': 'open',
  })
  const found = await seedingFindings(context)
  expect(found.map(({ host, level }) => [host, level])).toEqual([['node-1', 'warns']])
  expect(found[0]?.what).toBe('it cannot reach the sshd of node-3 on 192.0.2.3:22 (no answer)')
  expect(found[0]?.cure).toContain('copy.via: relay')
  const relay = { ...context, runbook: { copy: { via: 'relay' } } } as StepContext
  expect(await seedingFindings(relay)).toEqual([])
  // Here a refused port does not work, because an sshd must listen.
  const [refused] = await seedingFindings(contextWith({ 'node-1>192.0.2.3:22': 'open' }))
  expect(refused?.what).toContain('node-2 on 192.0.2.2:22 (refused)')
})

test.each([
  ['a member that is down refuses everybody', {}, []],
  [
    'a firewall drops what comes in',
    { 'node-2>192.0.2.1:5001': 'silence', 'node-3>192.0.2.1:5001': 'silence' },
    ['node-1'],
  ],
  [
    'a firewall drops what goes out',
    { 'node-1>192.0.2.2:5001': 'silence', 'node-1>192.0.2.3:5001': 'silence' },
    ['node-1'],
  ],
  [
    'a firewall refuses one member',
    { 'node-1>192.0.2.1:5001': 'open', 'node-2>192.0.2.1:5001': 'open' },
    ['node-1'],
  ],
] as const)('the Raft ports: %s', async (_, said, hosts) => {
  const context = contextWith(said)
  const found = await raftLinkFindings(context, context.nodes)
  expect(found).toMatchObject(hosts.map((host) => ({ id: 'raft-port-closed', host })))
})

test('an unknown error proves no link, no firewall and no closed port', async () => {
  const context = contextWith({ 'node-1>192.0.2.2:5001': 'Too many open files' })
  const [from, to] = context.nodes as [Host, Host]
  const what = expect.stringMatching(
    /^evha could not measure the link to 192.0.2.2:5001: .*Too many open files$/,
  )
  expect(await linkFindings(context, () => 7676)).toMatchObject([{ level: 'blocks', what }])
  await expect(raftLinkFindings(context, [from, to])).rejects.toMatchObject({ message: what })
  await expect(isOpen(context, from, { host: '192.0.2.2', port: 5001 })).rejects.toMatchObject({
    message: what,
  })
  expect(await isOpen(context, from, { host: '192.0.2.3', port: 5001 })).toBe(false)
  const never = new Promise(() => undefined)
  await expect(isLinked(from, { host: '192.0.2.2', port: 5001 }, never)).rejects.toMatchObject({
    message: what,
  })
  expect(await isLinked(from, { host: '192.0.2.3', port: 5001 }, never)).toBe(true)
})

test('a host that is too busy for its own loopback shows no firewall, and no stopped member', async () => {
  const busy = { 'node-1>192.0.2.3:5001': 'silence', 'node-1>127.0.0.1:1': 'no answer in time' }
  expect(await look(busy)).toMatchObject([{ id: 'not-checked', host: 'node-1' }])
  const context = contextWith(busy)
  await expect(isOpen(context, context.source, { host: '192.0.2.3', port: 5001 })).rejects.toThrow('too busy')
})
