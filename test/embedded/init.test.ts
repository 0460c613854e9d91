// @module-tag safety
// @module-tag shard-1
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { mergeConfig } from '../../src/evnode/config/config.ts'
import type { CheckReport, Report } from '../../src/run/api.ts'
import { loadRunbook } from '../../src/runbook/load.ts'
import { recipe } from '../documented.ts'
import { onTerminal } from '../on-terminal.ts'
import { confirm, does, type Lab, labForAll, worldOf } from './lab.ts'

const main = join(import.meta.dirname, '..', '..', 'dist', 'cli', 'main.js')

let lab: Lab
let down: () => Promise<void>
beforeAll(async () => {
  ;[lab, down] = await labForAll(3)
  await growUnit()
  for (const { name } of lab.hosts) showOwnProcesses(name)
}, 120_000)
afterAll(() => down())

/** All labs on this machine share /proc. The search for a node without a unit finds only this host's processes. */
function showOwnProcesses(host: string): void {
  const text = `#!/bin/sh
[ "$1" = -lzxE ] || { command -p grep "$@"; exit; }
command -p grep "$@" | while read -r found; do
  marks=$(command -p grep -czxF -e "EVHA_LAB_SOCKET=$EVHA_LAB_SOCKET" -e EVHA_LAB_HOST=${host} "\${found%/*}/environ")
  [ "$marks" != 2 ] || echo "$found"
done
`
  writeFileSync(join(lab.root, host, 'bin/grep'), text, { mode: 0o755 })
}

/** Adds variables to the command line, as in units that were not written for evha. */
async function growUnit(): Promise<void> {
  const root = join(lab.root, 'node-1')
  const unit = readFileSync(join(root, 'etc/systemd/system/ev-node.service'), 'utf8')
  const [, line = ''] = /^ExecStart=((?:.*\\\n)*.*)$/m.exec(unit) ?? []
  writeFileSync(
    join(root, 'etc/ev-node/seq.env'),
    'DA_AUTH_TOKEN=of-da\nMORE="--evnode.log.level info --evnode.log.trace"\n',
  )
  mkdirSync(join(root, 'etc/systemd/system/ev-node.service.d'))
  writeFileSync(
    join(root, 'etc/systemd/system/ev-node.service.d/own.conf'),
    `[Service]\nEnvironmentFile=${root}/etc/ev-node/seq.env\nExecStart=\nExecStart=${line} --evnode.da.auth_token \${DA_AUTH_TOKEN} $MORE\n`,
  )
  const started = await lab.on('node-1', 'systemctl daemon-reload && systemctl restart ev-node.service')
  expect(started.code, started.stderr).toBe(0)
}

const ssh = (name: string) => {
  const found = lab.hosts.find((host) => host.name === name)
  return `${found?.ssh.user}@${found?.ssh.host}:${found?.ssh.port}`
}

/** Each lab has its own keys and Raft port. */
const keys = () => {
  const [first] = lab.hosts
  return [
    ...['--identity', first?.ssh.identityFile ?? '', '--known-hosts', first?.ssh.knownHostsFile ?? ''],
    ...['--raft-port', String(first?.raftPort)],
  ]
}
const peers = () => ['--peer', ssh('node-2'), '--peer', ssh('node-3')]

test('each wrong input gives one sentence, and nothing is written', async () => {
  const out = join(lab.stateDir, 'never.yaml')
  const before = worldOf(lab)
  const refused = async (code: number, says: RegExp, ...args: string[]) => {
    const ended = await lab.evha('init', '--out', out, ...keys(), ...args)
    expect(ended.code, ended.stderr).toBe(code)
    expect(ended.stderr.split('\n')[0]).toMatch(says)
    expect(ended.stderr).toMatch(/^ {2}next: ./m)
    expect(existsSync(out)).toBe(false)
  }
  await refused(2, /--source is not given, and (stdin is no terminal|CI is set)/)
  await refused(2, /--peer is not given/, '--source', ssh('node-1'))
  await refused(2, /2 nodes; a cluster has 3, 5 or 7/, '--source', ssh('node-1'), '--peer', ssh('node-2'))
  await refused(2, /is not a host to log in to/, '--source', 'a b c', ...peers())
  await refused(2, /neither an IP address nor a host name/, '--source', `${ssh('node-1')}=10.0.0`, ...peers())
  await refused(3, /node-1 .*can ?not be reached/, '--source', 'root@127.0.0.11:9', ...peers())
  await refused(
    3,
    /node-1: no unit other.service starts a node there; ev-node.service does/,
    '--source',
    ssh('node-1'),
    ...peers(),
    '--unit',
    'other',
  )
  await refused(
    2,
    /node-3 is the same host as node-2/,
    '--source',
    ssh('node-1'),
    '--peer',
    ssh('node-2'),
    '--peer',
    ssh('node-2'),
  )

  const units = join(lab.root, 'node-1/etc/systemd/system')
  const unit = readFileSync(join(units, 'ev-node.service'), 'utf8')
  writeFileSync(join(units, 'second.service'), unit)
  await refused(
    3,
    /2 units start a node: ev-node.service \(active\), second.service \(inactive\)/,
    '--source',
    ssh('node-1'),
    ...peers(),
  )
  await lab.on('node-1', 'rm etc/systemd/system/second.service; systemctl daemon-reload')

  // Without its unit the live node is a process that nothing starts.
  await lab.on('node-1', 'mv etc/systemd/system/ev-node.service kept; systemctl daemon-reload')
  await refused(
    3,
    /no unit of systemd starts a node; process \d+ of \S+ runs .* without one/,
    '--source',
    ssh('node-1'),
    ...peers(),
  )
  await lab.on('node-1', 'mv kept etc/systemd/system/ev-node.service; systemctl daemon-reload')

  writeFileSync(out, 'mine')
  const there = await lab.evha('init', '--source', ssh('node-1'), ...peers(), '--out', out, ...keys())
  expect(there.code).toBe(2)
  expect(there.stderr).toMatch(/exists already; init overwrites nothing/)
  expect(readFileSync(out, 'utf8')).toBe('mine')
  expect([...worldOf(lab).keys()]).toEqual([...before.keys()])
})

test('without a usable key the terminal asks for another one, and no answer is lost', async () => {
  const [first] = lab.hosts
  const out = join(lab.stateDir, 'runbook.yaml')
  const wrong = join(lab.stateDir, 'none')
  const words = ['--known-hosts', first?.ssh.knownHostsFile ?? '', '--identity', wrong]
  const asked = onTerminal(['env', '-C', lab.stateDir, process.execPath, main, 'init', ...words], 60_000)
  for (const [question, answer] of [
    ['the sequencer', ssh('node-1')],
    ['a host for a new node', ssh('node-2')],
    ['another one (at least one more', ssh('node-3')],
    ['another one (enter', ''],
    ['the runbook to write', ''],
    ['the key file to log in with', first?.ssh.identityFile ?? ''],
  ] as const) {
    await asked.shows(question)
    asked.type(`${answer}\r`)
  }
  expect(await asked.ended(), asked.screen()).toBe(0)
  expect(loadRunbook(out).nodes.map(({ ssh: at }) => at.identityFile)).toEqual(
    Array.from({ length: 3 }, () => first?.ssh.identityFile),
  )

  const unasked = await lab.evha('init', '--source', ssh('node-1'), ...peers(), '--out', 'x.yaml', ...words)
  expect(unasked.code).toBe(3)
  expect(unasked.stderr).toContain(
    `evha init --source ${ssh('node-1')} ${peers().join(' ')} --out x.yaml --identity ${wrong} --known-hosts`,
  )
})

test('a chain without a sequencer on any host is reported', async () => {
  const ended = await lab.evha(
    'init',
    '--source',
    ssh('node-2'),
    '--peer',
    ssh('node-1'),
    '--peer',
    ssh('node-3'),
    '--out',
    join(lab.stateDir, 'no.yaml'),
    ...keys(),
  )
  expect(ended.code, ended.stderr).toBe(3)
  expect(ended.stderr).toContain('node-1: no unit of systemd starts a node, and no process runs one')
})

test('the commands that a lab prints for a first try work as printed', async () => {
  const shown = await lab.evha('lab', 'status')
  const printed = shown.stdout
    .split('\n')
    .flatMap((line) => (line.startsWith('  evha ') ? [line.trim().split(' ').slice(1)] : []))
  expect(printed.map(([verb]) => verb)).toEqual(['plan', 'migrate', 'init'])
  const out = join(lab.stateDir, 'my-chain.yaml')
  for (const words of printed.filter(([verb]) => verb !== 'migrate')) {
    const ended = await lab.evha(...words.map((word) => (word === 'my-chain.yaml' ? out : word)))
    expect(ended.code, ended.stderr).toBe(0)
  }
  expect(loadRunbook(out).chain).toBe(lab.chain)
})

test('the runbook that it writes has comments, passes the check, and migrates the chain', async () => {
  const out = join(lab.stateDir, 'written.yaml')
  const before = worldOf(lab)
  const words = recipe(
    'evha init --source root@192.0.2.11 --peer root@192.0.2.12 --peer root@192.0.2.13 --out my-chain.yaml',
    {
      ...Object.fromEntries([1, 2, 3].map((k) => [`root@192.0.2.1${k}`, ssh(`node-${k}`)])),
      'my-chain.yaml': out,
    },
  )
  const made = await lab.evha(...words, ...keys(), '--json')
  expect(made.code, made.stderr).toBe(0)
  expect(worldOf(lab)).toEqual(before)
  const told = JSON.parse(made.stdout) as {
    version: number
    file: string
    assumed: string[]
    found: string[][]
  }
  expect(told).toMatchObject({ version: 1, file: out, chain: lab.chain, warnings: [] })
  expect(told.assumed.join('\n')).toMatch(/layout of the sequencer/)
  expect(told.found.find(([label]) => label === 'DA')?.[1]).toContain(lab.da.namespace)
  expect(told.found.find(([label]) => label === 'connected now')?.[1]).toBe('nobody')
  const text = readFileSync(out, 'utf8')
  expect(text).toContain('# traffic:\n')
  expect(text.match(/# found: /g)?.length).toBeGreaterThan(8)
  expect(text.match(/# assumed: /g)?.length).toBeGreaterThan(3)
  const [written, given] = [loadRunbook(out), loadRunbook(lab.runbook)]
  const placed = ({ nodes }: typeof written) =>
    nodes.map(({ name, address, home, unit, rpc, db, binary, paths }) => ({
      name,
      address,
      home,
      unit,
      rpc,
      db,
      binary,
      paths,
    }))
  expect(placed(written)).toEqual(placed(given))

  const checked = await lab.evha('check', out)
  expect(checked.code, checked.stdout).toBe(0)
  // A lab has no time for the soak of a real chain.
  writeFileSync(out, text.replace('soakSeconds: 60', 'soakSeconds: 2'))
  const gone = await lab.evha(
    'migrate',
    out,
    '--json',
    '--waive-rehearsal',
    'Ada',
    ...confirm(lab, 'cutover', 'commit', 'finish'),
  )
  expect(gone.code, gone.stderr).toBe(0)
  expect(JSON.parse(gone.stdout) as Report).toMatchObject({
    outcome: 'migrated',
    nodesVoting: 3,
    forks: [],
    rehearsal: { waivedBy: 'Ada' },
  })
  expect(lab.signedTwice()).toEqual([])
})

/** Makes the cluster one that evha has never seen: other ids, another Raft directory, another unit, no fence. */
async function remakeByHand(): Promise<void> {
  const ids = ['c', 'a', 'b'].map((id) => `seq-${id}`)
  const members = lab.hosts.map(({ address, raftPort }, k) => `${ids[k]}@${address}:${raftPort}`)
  const home = (host: string) => join(lab.root, host, 'var/lib/ev-node')
  // New Raft directories need equal stores, and the leader's has every block.
  const { nodes } = JSON.parse((await lab.evha('check', lab.runbook, '--json')).stdout) as CheckReport
  const leader = nodes?.find(({ leads }) => leads)?.node ?? ''
  await does(lab, leader, 'systemctl stop ev-node.service')
  await Promise.all(lab.hosts.map(({ name }) => does(lab, name, 'systemctl stop ev-node.service')))
  for (const [k, { name }] of lab.hosts.entries()) {
    const file = join(home(name), 'config/evnode.yaml')
    const raft = {
      'raft.node_id': ids[k] ?? '',
      'raft.raft_dir': join(home(name), 'consensus/log'),
      'raft.peers': members.filter((_, other) => other !== k).join(','),
    }
    writeFileSync(file, mergeConfig(readFileSync(file, 'utf8'), raft).text)
    await does(
      lab,
      name,
      'rm -rf var/lib/evha var/lib/ev-node/raft etc/systemd/system/ev-node.service.d/*evha*',
    )
    await does(lab, name, "sed -i '/^AssertPathExists=/d' etc/systemd/system/ev-node.service")
    if (name !== leader)
      await does(lab, name, `rm -r ${home(name)}/data && cp -a ${home(leader)}/data ${home(name)}/`)
  }
  await does(lab, 'node-3', 'mv etc/systemd/system/ev-node.service etc/systemd/system/third.service')
  await Promise.all(
    lab.hosts.map(({ name }) =>
      does(
        lab,
        name,
        `systemctl daemon-reload && systemctl start ${name === 'node-3' ? 'third' : 'ev-node'}.service`,
      ),
    ),
  )
}

test('the runbook of a cluster that somebody else made serves check and restart as it is written', async () => {
  await remakeByHand()
  const out = join(lab.stateDir, 'cluster.yaml')
  const login = keys().slice(0, 4)
  const init = () => lab.evha('init', '--source', ssh('node-1'), ...peers(), '--out', out, ...login)

  const made = await init()
  expect(made.code, made.stderr).toBe(0)
  expect(made.stdout).not.toMatch(/already data|new nodes|blocks a migration/)
  expect(made.stderr).toContain('a cluster already, so there is nothing to migrate')
  expect(loadRunbook(out).nodes).toMatchObject(
    lab.hosts.map(({ name, address, raftPort }, k) => ({
      name: ['seq-c', 'seq-a', 'seq-b'][k],
      address,
      raftPort,
      raftDir: join(lab.root, name, 'var/lib/ev-node/consensus/log'),
      unit: k === 2 ? 'third.service' : 'ev-node.service',
    })),
  )
  const restarted = await lab.evha('restart', out, '--json', ...confirm(lab, 'restart'))
  expect(restarted.code, restarted.stderr).toBe(0)
  for (const id of ['a', 'b', 'c']) expect(restarted.stderr).toContain(`restarting seq-${id}`)
  const checked = await lab.evha('check', out, '--json')
  expect(checked.code, checked.stdout).toBe(0)
  expect(JSON.parse(checked.stdout)).toMatchObject({ isCluster: true, spare: 1 })

  rmSync(out)
  const file = join(lab.root, 'node-2/var/lib/ev-node/config/evnode.yaml')
  const config = readFileSync(file, 'utf8')
  for (const [change, says] of [
    [{ 'raft.peers': 'seq-d@127.0.0.14:5001' }, 'members whose hosts are not given: seq-d@127.0.0.14:5001'],
    [{ 'raft.node_id': 'other' }, 'raft.peers of seq-c does not name its id, other'],
    [{ 'raft.raft_dir': '/srv/raft' }, '/srv/raft on seq-a'],
  ] as const) {
    writeFileSync(file, mergeConfig(config, change).text)
    expect((await init()).stderr).toContain(says)
    expect(existsSync(out)).toBe(false)
  }
})
