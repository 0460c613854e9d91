import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import fc from 'fast-check'
import { expect, onTestFinished, test } from 'vitest'
import { Secret } from '../../src/base/secret.ts'
import { mergeConfig, readConfig } from '../../src/evnode/config/config.ts'
import { raftUnit } from '../../src/evnode/unit/raft.ts'
import { flagOverrides, nodeCommand, parseUnit, unitList, unitValue } from '../../src/evnode/unit/unit.ts'
import { fixture } from './fixture.ts'

const text = `# mine
[Unit]
Description=ev-node sequencer
After=network-online.target
StartLimitIntervalSec=10
StartLimitBurst=5

[Service]
User=ev-node
Group=ev
# how it runs
ExecStart=-/usr/local/bin/testapp start \\
  --home=data --evnode.node.aggregator --evnode.node.block_time 1s --evnode.log.format json \\
  --evnode.da.address http://10.0.0.9:7980 --rollkit.da.namespace=ns \\
  --evnode.rpc.address 127.0.0.1:7331 --evnode.p2p.listen_address /ip4/0.0.0.0/tcp/7676 \\
  --evnode.signer.signer_path config --evnode.raft.enable=false \\
  --evnode.signer.passphrase_file "/etc/ev node/passphrase" --evm.eth-url http://localhost:8545 \\
  --kv-endpoint 10.0.0.1:9090 --force-inclusion-server 10.0.0.1:9191
Restart=always
RestartSec=30
RestartPreventExitStatus=1
SuccessExitStatus=1
TimeoutStopSec=5
LimitNOFILE=65536

[Install]
WantedBy=multi-user.target
`
const dropIns = [{ name: '10-memory.conf', text: '[Service]\nMemoryMax=8G\nRestartSec=9\nEnvironment=A=1\n' }]
const source = parseUnit(text, dropIns)
const made = raftUnit(source, { home: '/var/lib/ev-node', address: { source: '10.0.0.1', own: '10.0.0.2' } })
const unit = parseUnit(made.text)

test('the command keeps pure flags and loses those that evha manages', () => {
  const command = nodeCommand(unit)
  expect(command.exec.prefixes).toBe('')
  expect(command.argv).toEqual([
    '/usr/local/bin/testapp',
    'start',
    '--home',
    '/var/lib/ev-node',
    '--evnode.node.aggregator',
    '--evnode.node.block_time',
    '1s',
    '--evnode.log.format',
    'json',
    '--evnode.signer.passphrase_file',
    '/etc/ev node/passphrase',
    '--evm.eth-url',
    'http://localhost:8545',
    '--kv-endpoint',
    '10.0.0.2:9090',
    '--force-inclusion-server',
    '10.0.0.2:9191',
  ])
  expect(made.moved).toEqual({
    'da.address': 'http://10.0.0.9:7980',
    'da.namespace': 'ns',
    'rpc.address': '127.0.0.1:7331',
    'p2p.listen_address': '/ip4/0.0.0.0/tcp/7676',
    'signer.signer_path': 'config',
    'raft.enable': 'false',
  })
})

test('a member restarts without a limit, whatever its exit code, and has time for its stop', () => {
  const service = (key: string) => unitList(unit, 'Service', key)
  expect(unitList(unit, 'Unit', 'StartLimitIntervalSec')).toEqual(['0'])
  expect(unitList(unit, 'Unit', 'StartLimitBurst')).toEqual([])
  expect(service('Restart')).toEqual(['always'])
  expect(service('RestartSec')).toEqual(['1s'])
  expect(service('RestartPreventExitStatus')).toEqual([])
  expect(service('SuccessExitStatus')).toEqual([])
  expect(service('TimeoutStopSec')).toEqual(['40s'])
})

test('everything else of the unit and its drop-ins stays, comments included', () => {
  for (const [section, key, value] of [
    ['Unit', 'Description', 'ev-node sequencer'],
    ['Unit', 'After', 'network-online.target'],
    ['Service', 'User', 'ev-node'],
    ['Service', 'Group', 'ev'],
    ['Service', 'LimitNOFILE', '65536'],
    ['Service', 'MemoryMax', '8G'],
    ['Service', 'Environment', 'A=1'],
    ['Install', 'WantedBy', 'multi-user.target'],
  ] as const) {
    expect([key, unitValue(unit, section, key)]).toEqual([key, value])
  }
  expect(made.text).toContain('# mine\n')
  expect(made.text).toContain('# how it runs\n')
})

const analyze = spawnSync('systemd-analyze', ['--version'])

test.skipIf(analyze.error !== undefined)('systemd itself finds no fault in it', () => {
  const dir = mkdtempSync(join(tmpdir(), 'evha-unit-'))
  onTestFinished(() => rmSync(dir, { recursive: true }))
  const verify = (unitText: string) => {
    writeFileSync(join(dir, 'evha-test.service'), unitText)
    const { status, stderr } = spawnSync('systemd-analyze', [
      'verify',
      '--man=no',
      join(dir, 'evha-test.service'),
    ])
    return { status, said: stderr.toString() }
  }
  const home = '/srv/a "b" $x %y'
  const { text: clean } = raftUnit(source, { home, binary: '/bin/true' })
  expect(verify(clean.replace(/^(User|Group|After)=.*\n/gm, ''))).toEqual({ status: 0, said: '' })
  expect(verify(clean.replace('--home "', '--home ')).status).not.toBe(0)
})

test('a second run gives the same unit', () => {
  const again = raftUnit(unit, { home: '/var/lib/ev-node' })
  expect(nodeCommand(parseUnit(again.text)).argv).toEqual(nodeCommand(unit).argv)
  expect(again.moved).toEqual({})
})

test.each([
  ['2min', '2min'],
  ['90', '90'],
  ['infinity', 'infinity'],
  ['1min 30s', '1min 30s'],
  ['39', '40s'],
  ['500ms', '40s'],
  ['nonsense', '40s'],
])('a stop timeout of %s becomes %s', (written, kept) => {
  const other = parseUnit(text.replace('TimeoutStopSec=5', `TimeoutStopSec=${written}`))
  expect(unitValue(parseUnit(raftUnit(other, { home: '/h' }).text), 'Service', 'TimeoutStopSec')).toBe(kept)
})

test("the node's own binary, home and passphrase file", () => {
  const own = raftUnit(source, {
    home: '/srv/a b/$1',
    binary: '/opt/100%/testapp',
    passphraseFile: '/etc/pass phrase',
  })
  const command = nodeCommand(parseUnit(own.text))
  expect(command).toMatchObject({ binary: '/opt/100%/testapp', home: '/srv/a b/$1' })
  expect(flagOverrides(command)['signer.passphrase_file']).toBe('/etc/pass phrase')
})

test('merged yaml and shortened command line mean the same as the old pair', () => {
  const flags = flagOverrides(nodeCommand(source))
  const { 'raft.enable': _, ...moved } = made.moved
  const merged = mergeConfig(fixture('homes/node-1/evnode.yaml'), moved).text
  const before = readConfig(fixture('homes/node-1/evnode.yaml'), flags)
  expect(readConfig(merged, flagOverrides(nodeCommand(unit)))).toEqual(before)
  expect(before).toMatchObject({ blockTimeMs: 1000, daNamespace: 'ns', logFormat: 'json' })
})

test('whatever its flags, the process gets the kept argv unchanged', () => {
  const word = fc
    .string({ unit: fc.constantFrom(...' "\'\\$%=abc/.:'), minLength: 1 })
    .filter((one) => !one.startsWith('-'))
  fc.assert(
    fc.property(fc.array(word, { maxLength: 4 }), word, (words, home) => {
      const quoted = words.flatMap((one, index) => [
        `--x${index}`,
        `"${one.replace(/["\\$%]/g, (c) => (c === '$' || c === '%' ? c + c : `\\${c}`))}"`,
      ])
      const from = parseUnit(`[Service]\nExecStart=/bin/testapp start ${quoted.join(' ')}\n`)
      const argv = nodeCommand(parseUnit(raftUnit(from, { home: `/${home}` }).text)).argv
      expect(argv).toEqual([
        '/bin/testapp',
        'start',
        '--home',
        `/${home}`,
        ...words.flatMap((one, index) => [`--x${index}`, one]),
      ])
    }),
  )
})

/** The sequencer's unit with this environment. */
const withEnvironment = (flags: string, variables: Readonly<Record<string, string>>) =>
  parseUnit(`[Service]\nEnvironmentFile=/etc/x.env\nExecStart=/b start ${flags}\n`, [], {
    specifiers: {},
    variables: new Map(Object.entries(variables).map(([name, value]) => [name, new Secret(value)])),
  })

test('DA settings in a variable stay there, and their values are written nowhere', () => {
  const flags =
    '--home /h --evnode.da.address=${URL} --evnode.da.auth_token ${TOKEN} --evnode.da.namespace ns --evnode.rpc.address ${RPC}'
  const from = withEnvironment(flags, { URL: 'http://da/key', TOKEN: 'secret', RPC: '127.0.0.1:1' })
  const { text: own, moved, stays } = raftUnit(from, { home: '/h' })
  expect(own).toContain(
    'ExecStart=/b start --home /h --evnode.da.address=${URL} --evnode.da.auth_token ${TOKEN}\n',
  )
  expect(own).toContain('EnvironmentFile=/etc/x.env\n')
  expect(stays).toEqual(['da.address', 'da.auth_token'])
  expect(moved).toEqual({ 'da.namespace': 'ns', 'rpc.address': '127.0.0.1:1' })
})

test('a variable with several settings is overridden where the member has another value', () => {
  const variables = {
    OPTIONS:
      '--home /old --evnode.node.block_time 1s --evnode.rpc.address 10.0.0.1:7331 --kv-endpoint=10.0.0.1:80',
  }
  const { text: own } = raftUnit(withEnvironment('$OPTIONS --last 1', variables), {
    home: '/new',
    address: { source: '10.0.0.1', own: '10.0.0.2' },
    settings: { 'rpc.address': '10.0.0.2:7331' },
  })
  const [, line = ''] = /^ExecStart=\/b start (.*)$/m.exec(own) ?? []
  expect(line.match(/\$OPTIONS/g)).toHaveLength(1)
  expect(nodeCommand(parseUnit(own)).home).toBe('/new')
  const { flags, home } = nodeCommand(withEnvironment(line, variables))
  const last = (name: string) => flags.findLast((flag) => flag.name === name)?.value
  expect(home).toBe('/new')
  expect(['evnode.rpc.address', 'kv-endpoint', 'evnode.node.block_time', 'last'].map(last)).toEqual([
    '10.0.0.2:7331',
    '10.0.0.2:80',
    '1s',
    '1',
  ])
})

test('a member drives the execution client of its own host', () => {
  const { text: own } = raftUnit(source, {
    home: '/h',
    execution: { ethUrl: 'http://10.0.0.2:8545', jwtSecretFile: '/etc/own jwt' },
  })
  const { flags } = nodeCommand(parseUnit(own))
  const values = (name: string) => flags.filter((one) => one.name === name).map(({ value }) => value)
  expect(values('evm.eth-url')).toEqual(['http://10.0.0.2:8545'])
  expect(values('evm.jwt-secret-file')).toEqual(['/etc/own jwt'])
  expect(values('evm.engine-url')).toEqual([])
})

test('settings that let the node into its home follow a home elsewhere and a different user', () => {
  const beside = parseUnit(`[Unit]
RequiresMountsFor=/var/lib/ev-node
[Service]
User=ev-node
WorkingDirectory=/var/lib/ev-node
ReadWritePaths=/var/log/ev-node -/var/lib/ev-node/data /var/lib/ev-node-old
ExecStart=/b start --home /var/lib/ev-node
`)
  const moved = parseUnit(raftUnit(beside, { home: '/srv/chain', user: 'chain' }).text)
  expect(unitValue(moved, 'Unit', 'RequiresMountsFor')).toBe('/srv/chain')
  expect(unitValue(moved, 'Service', 'WorkingDirectory')).toBe('/srv/chain')
  expect(unitValue(moved, 'Service', 'ReadWritePaths')).toBe(
    '/var/log/ev-node -/srv/chain/data /var/lib/ev-node-old',
  )
  expect(unitValue(moved, 'Service', 'User')).toBe('chain')
  expect(raftUnit(beside, { home: '/var/lib/ev-node', user: 'ev-node' }).text).toContain(
    beside.text.split('ExecStart')[0],
  )
})

test('a member can be enabled although the sequencer could not, and keeps a target that it has', () => {
  const targets = (install: string) => {
    const unit = parseUnit(`[Service]\nExecStart=/bin/node start --home /h\n${install}`)
    return unitList(parseUnit(raftUnit(unit, { home: '/h' }).text), 'Install', 'WantedBy')
  }
  expect(targets('')).toEqual(['multi-user.target'])
  expect(targets('[Install]\nWantedBy=chain.target\n')).toEqual(['chain.target'])
})
