import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { textOf } from '../../../src/base/advice.ts'
import type { Command } from '../../../src/base/command.ts'
import { readConfig } from '../../../src/evnode/config/config.ts'
import { runbookChanges } from '../../../src/operate/check/fix-runbook.ts'
import { loadRunbook, runbookFromText } from '../../../src/runbook/load.ts'
import type { NodeSpec } from '../../../src/runbook/node-spec.ts'
import type { Host, StepContext } from '../../../src/step-kit/step.ts'
import { closedRpc } from '../../../src/traffic/talkers/closed-rpc.ts'
import { routeFindings, routeNotes, talkerFindings } from '../../../src/traffic/talkers/route.ts'
import { runbookText } from '../../runbook/refused.ts'

const hex = (number: number, digits: number) => number.toString(16).toUpperCase().padStart(digits, '0')
const hexOf = (ip: string) =>
  ip
    .split('.')
    .reverse()
    .map((byte) => hex(Number(byte), 2))
    .join('')

/** Hosts whose nodes have these talkers by port; null: their sockets cannot be read. */
function hostsWith(ports: Readonly<Record<number, readonly string[]>> | null, more = '', path = 'x') {
  const runbook = runbookFromText(runbookText({ more }), path)
  const sockets = Object.entries(ports ?? {}).flatMap(([port, talkers]) => {
    const socket = `00000000:${hex(Number(port), 4)}`
    return [`listen ${socket}`, ...talkers.map((one) => `talker ${socket} ${hexOf(one)}`)]
  })
  const hostOf = (spec: NodeSpec) => {
    const run = async ({ argv, says }: Command) => {
      const isSockets = says.startsWith('list the ports')
      const addresses = spec.name === 'proxy' ? '10.0.0.50 ' : ''
      const file = argv.includes('/unit') ? '[Service]\nExecStart=/b start' : 'FragmentPath=/unit'
      const other = argv[0] === 'hostname' ? addresses : argv.join().includes('evnode.yaml') ? '' : file
      const exitCode = isSockets && ports === null ? 1 : 0
      return { kind: 'finished', exitCode, stdout: isSockets ? sockets.join('\n') : other, stderr: '' }
    }
    return { spec, remote: { run } } as unknown as Host
  }
  const nodes = runbook.nodes.map(hostOf)
  const others = runbook.traffic.hosts.map(hostOf)
  return { runbook, nodes, others, source: nodes[0], peers: nodes.slice(1) } as unknown as StepContext
}

const config = readConfig('')
const checked = (context: StepContext, hasClient = false) =>
  talkerFindings(context, { host: context.source, config, hasClient })
const routed = 'traffic: { port: 9090, listen: 80, proxies: [{ name: proxy, ssh: root@192.0.2.50 }] }'

test('without a route the blocker names the address, the talkers and the lines to write', async () => {
  const context = hostsWith({ 7331: ['127.0.0.1', '10.0.0.7'], 7676: ['192.0.2.2'], 9090: ['10.0.0.8'] })
  const what = 'transactions sent to 192.0.2.1:9090 are included only while node-1 leads'
  const [warning, note] = await checked(context)
  expect(warning).toMatchObject({ level: 'blocks', what, evidence: expect.stringContaining('10.0.0.8') })
  expect(note?.evidence).toBe('RPC port 7331: 10.0.0.7; application port 9090: 10.0.0.8')
  const more = /traffic: .*?\] \}/.exec(textOf(warning?.cure ?? ''))?.[0] ?? ''
  expect(runbookFromText(runbookText({ more }), 'x').traffic.route?.port).toBe(9090)
  expect(await routeNotes(context)).toEqual([what])
})

test('ports that cannot be read block nothing', async () => {
  expect(await checked(hostsWith(null, 'traffic: { proxies: [] }'))).toMatchObject([
    {
      level: 'warns',
      what: 'transactions sent to node-1 are included only while node-1 leads',
      evidence: expect.stringContaining('could not be read'),
    },
  ])
})

test('a chain with clients needs the same choice, and either line of the blocker makes it', async () => {
  const found = await checked(hostsWith({ 9090: [] }), true)
  expect(found).toMatchObject([
    { id: 'no-proxy', level: 'blocks', what: expect.stringContaining('receipts') },
  ])
  const lines = textOf(found[0]?.cure ?? '').match(/traffic: .*?\] \}/g) ?? []
  expect(lines).toHaveLength(2)
  for (const line of lines) expect(await checked(hostsWith({ 9090: [] }, line), true)).toEqual([])
})

test('on a cluster another member is named only when somebody sends to it', async () => {
  const named = async (context: StepContext) => {
    const members = context.nodes.map((host) => ({ host, config, hasClient: false }))
    return (await routeFindings(context, members)).map(({ host }) => host)
  }
  expect(await named(hostsWith({ 9090: [] }))).toEqual(['node-1'])
  expect(await named(hostsWith({ 9090: ['10.0.0.8'] }))).toEqual(['node-1', 'node-2', 'node-3'])
})

test('with a route only talkers that are no proxy get a warning', async () => {
  const proxies = ['127.0.0.1', '192.0.2.50', '10.0.0.50']
  expect(await routeNotes(hostsWith({ 9090: proxies }, routed))).toEqual([])
  expect((await checked(hostsWith({ 9090: [...proxies, '10.0.0.8'] }, routed)))[0]).toMatchObject({
    level: 'warns',
    what: expect.stringContaining('192.0.2.1:9090 bypass the proxies'),
    evidence: 'connected to port 9090: 10.0.0.8',
    cure: 'point these clients at port 80 of proxy',
  })
})

test("peers get a warning when their RPC would be on loopback and the sequencer's is on its address", () => {
  const cures = (address: string) =>
    closedRpc(hostsWith({}), readConfig('', { 'rpc.address': address })).map(({ cure }) => cure)
  expect(cures('192.0.2.1:7331')[0]).toBe('write below node-2 in the runbook: rpc: "192.0.2.2:7331"')
  expect([...cures('0.0.0.0:7331'), ...cures('127.0.0.1:7331')]).toEqual([])
})

test('the fix writes only connected peers on private addresses, keeps a copy, and spares an edited runbook', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'evha-fix-'))
  onTestFinished(() => rmSync(dir, { recursive: true }))
  const path = join(dir, 'chain.yaml')
  const peer = (ip: string) => `/ip4/${ip}/tcp/7676/p2p/12D3KooWLqKXq6LMCqoZhkfvTNbqxHg3YB9QTKMtCLrE4oXbkbQa`
  const value = ['10.0.0.9', '172.17.0.2', '198.51.100.9'].map(peer)
  const context = {
    ...hostsWith({ 7676: ['10.0.0.9', '198.51.100.9'] }, '', path),
    rpc: () => ({ peerAddresses: async () => ({ kind: 'ok', value }) }),
  } as unknown as StepContext
  const { text } = context.runbook
  writeFileSync(path, `${text}# edited\n`)
  const [change] = await runbookChanges(context, dir)
  expect((await change?.apply())?.why).toBe(`${path} was changed meanwhile`)
  expect(existsSync(`${path}.before-fix`)).toBe(false)
  writeFileSync(path, text)
  expect(await change?.apply()).toBeNull()
  expect(loadRunbook(path).p2p.fullNodes).toEqual([peer('10.0.0.9')])
  expect(change?.undo).toBe(`mv ${path}.before-fix ${path}`)
  expect(readFileSync(`${path}.before-fix`, 'utf8')).toBe(text)
})
