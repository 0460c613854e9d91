import { mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { loadRunbook } from '../../src/runbook/load.ts'
import { recipe } from '../documented.ts'
import { onTerminal } from '../on-terminal.ts'
import { built, entry, evha } from './built.ts'

const dir = mkdtempSync(join(tmpdir(), 'evha-new-'))
beforeAll(built, 120_000)
afterAll(() => rmSync(dir, { recursive: true, force: true }))

// Nothing listens on these ports: the hosts do not exist yet.
const given = [
  ...['--chain', 'fresh-1', '--binary', '/opt/bin/testapp', '--da', 'http://192.0.2.30:7980'],
  ...['--peer', 'ops@127.0.0.11:1', '--peer', 'ops@127.0.0.12:2', '--peer', 'ops@bastion=10.0.0.13'],
]

test('the runbook of a new chain has the typed values, and every key explained', async () => {
  const file = join(dir, 'fresh.yaml')
  const { exitCode, stdout, stderr } = await evha(['init', '--new', ...given, '--out', file])
  expect({ exitCode, stdout }, stderr).toEqual({ exitCode: 0, stdout: `${file}\n` })
  expect(stderr).toContain(`evha check ${file}`)
  expect(stderr).toContain('assumed: each host has the address of its login')
  const { chain, newChain, da, nodes } = loadRunbook(file)
  expect({ chain, newChain, da }).toEqual({
    chain: 'fresh-1',
    newChain: { blockTimeMs: 1_000 },
    da: { address: 'http://192.0.2.30:7980' },
  })
  expect(nodes.map(({ name, address, binary, db }) => [name, address, binary, db])).toEqual([
    ['node-1', '127.0.0.11', '/opt/bin/testapp', 'testapp'],
    ['node-2', '127.0.0.12', '/opt/bin/testapp', 'testapp'],
    ['node-3', '10.0.0.13', '/opt/bin/testapp', 'testapp'],
  ])
  expect(nodes[1]?.ssh).toMatchObject({ user: 'ops', host: '127.0.0.12', port: 2 })
  const text = readFileSync(file, 'utf8')
  expect(text).toContain(`evha bootstrap ${file}`)
  expect(text).not.toContain('my-chain')
  expect(statSync(file).mode & 0o777).toBe(0o600)
})

test('without a terminal missing values are named; for a wrong value the whole command line is printed again', async () => {
  const out = join(dir, 'never.yaml')
  const missing = await evha(['init', '--new', ...given.slice(2), '--out', out])
  expect(missing.exitCode).toBe(2)
  expect(missing.stderr).toMatch(/--chain is not given[\s\S]*evha init --new --chain ID/)
  const four = await evha(['init', ...given, '--peer', 'ops@127.0.0.14:1', '--out', out])
  expect(four.exitCode).toBe(2)
  expect(four.stderr).toMatch(/an even number of nodes \(4\)[\s\S]*evha init --new --chain fresh-1 --peer/)
  const both = await evha(['init', ...given, '--source', 'root@192.0.2.10', '--out', out])
  expect(both.exitCode).toBe(2)
})

test('at a terminal it asks for chain, hosts, program and DA', async () => {
  const file = join(dir, 'asked.yaml')
  const words = recipe('evha init --new --out my-chain.yaml', { 'my-chain.yaml': file })
  const terminal = onTerminal([process.execPath, entry, ...words], 60_000)
  for (const [question, answer] of [
    ['the id of the new chain', 'asked-1'],
    ['a host for a new node', 'ops@127.0.0.11:1'],
    ['at least one more', 'ops@127.0.0.12:1'],
    ['at least one more', 'ops@127.0.0.13:1'],
    ['a cluster of 3', ''],
    ["the node's program", '/opt/bin/testapp'],
    ['the DA node', 'http://127.0.0.1:7980'],
  ] as const) {
    await terminal.shows(question)
    terminal.type(`${answer}\r`)
    await terminal.shows('\n')
  }
  expect(await terminal.ended(), terminal.screen()).toBe(0)
  expect(loadRunbook(file)).toMatchObject({ chain: 'asked-1', quorum: 2 })
})
