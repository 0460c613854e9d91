import { inspect } from 'node:util'
import { expect, test } from 'vitest'
import { effectiveConfig, signerFile } from '../../src/evnode/config/effective.ts'
import { configProblems } from '../../src/evnode/config/problems.ts'
import { executionClientOf } from '../../src/evnode/execution.ts'
import { withoutLogin } from '../../src/evnode/rpc/json-rpc.ts'
import { environmentFiles, variablesOf } from '../../src/evnode/unit/environment.ts'
import { unitProblems } from '../../src/evnode/unit/problems.ts'
import { raftUnit } from '../../src/evnode/unit/raft.ts'
import { isStartedAs, nodeCommand, parseUnit, specifiersOf } from '../../src/evnode/unit/unit.ts'
import { fixture } from './fixture.ts'

const token = 'eyJhbGciOi.secret'

/** A unit on its host; `files` are the files of its EnvironmentFile= lines, in order. */
function unitWith(service: string, files: readonly string[] = [], name = 'ev-node.service') {
  const text = `[Service]\n${service}\n`
  const specifiers = specifiersOf(name)
  const login = { HOME: '/home/seqop', USER: 'seqop' }
  const variables = variablesOf(parseUnit(text, [], { specifiers }), login, files)
  return parseUnit(text, [], { specifiers, variables })
}

const flagsOf = (line: string, files: readonly string[] = []) =>
  nodeCommand(unitWith(`ExecStart=/b start ${line}`, files)).flags.map(({ name, value }) => [name, value])

test('a flag overrides the file, and the file overrides the default', () => {
  const configText = 'da:\n  address: http://file:1\n  namespace: in-file\nnode:\n  block_time: 2s\n'
  const unit = unitWith('ExecStart=/b start --rollkit.da.address http://flag:2 --evnode.node.lazy_mode')
  expect(effectiveConfig({ unit, configText })).toMatchObject({
    daAddress: 'http://flag:2',
    daNamespace: 'in-file',
    blockTimeMs: 2_000,
    lazyMode: true,
    lazyIntervalMs: 60_000,
  })
})

test('the token for DA is found in a variable of the unit, and is printed nowhere', () => {
  const unit = unitWith(
    'EnvironmentFile=/etc/ev-node/secrets.env\nExecStart=/b start --home /h --evnode.da.auth_token ${DA_AUTH_TOKEN}',
    [`DA_AUTH_TOKEN=${token}\n`],
  )
  const config = effectiveConfig({ unit, configText: 'da:\n  auth_token: old\n' })
  expect(config.daAuthToken?.reveal().toString()).toBe(token)
  const printed = [unit, nodeCommand(unit), config].map(
    (one) => `${inspect(one, { depth: 9 })}${JSON.stringify(one)}`,
  )
  expect(printed.join('')).not.toContain(token)
})

test.each([
  ['https://me:key@da.example:443/a-key?b', 'https://da.example'],
  ['http://10.0.0.1:7980', 'http://10.0.0.1:7980'],
  ['localhost:7980/a-key', 'localhost:7980'],
  ['10.0.0.1:7980', '10.0.0.1:7980'],
])('of the address %s people see %s', (address, read) => {
  expect(withoutLogin(address)).toBe(read)
})

test('two tokens give two answers', () => {
  const tokenIn = (text: string) => {
    const unit = unitWith('ExecStart=/b start --evnode.da.auth_token=${T}', [`T=${text}`])
    return effectiveConfig({ unit, configText: '' }).daAuthToken?.reveal().toString()
  }
  expect([tokenIn('one'), tokenIn('other')]).toEqual(['one', 'other'])
})

test.each([
  [
    '--a ${X} --b',
    'X=1 2',
    [
      ['a', '1 2'],
      ['b', 'true'],
    ],
  ],
  ['--a=x${X}y', 'X=1', [['a', 'x1y']]],
  [
    '--a ${NOBODY} --b 2',
    '',
    [
      ['a', ''],
      ['b', '2'],
    ],
  ],
  [
    '$MORE --c 3',
    `MORE="--a 1 --b='2 3'"`,
    [
      ['a', '1'],
      ['b', '2 3'],
      ['c', '3'],
    ],
  ],
  ['--a 1 $MORE', '', [['a', '1']]],
  [
    '--a $$X --b "%%h"',
    'X=1',
    [
      ['a', '$X'],
      ['b', '%h'],
    ],
  ],
  ['--a=$X', 'X=1', [['a', '$X']]],
  [
    '--a %p-%i --b ${HOME}/%N',
    '',
    [
      ['a', 'ev-node-'],
      ['b', '/home/seqop/ev-node'],
    ],
  ],
])('%s with %s', (line, file, flags) => {
  expect(flagsOf(line, [file])).toEqual(flags)
})

test('a later file overrides an earlier one, and both override Environment=', () => {
  const service =
    'Environment=A=unit B=unit "C=in unit"\nStateDirectory=ev-node\nExecStart=/b start --v ${A},${B},${C},${STATE_DIRECTORY}'
  const { flags } = nodeCommand(unitWith(service, ['A=first\nB=first', 'A=second']))
  expect(flags[0]?.value).toBe('second,first,in unit,/var/lib/ev-node')
})

test('an instance finds its files and directories by its name', () => {
  const unit = unitWith(
    'EnvironmentFile=-/etc/%p/%i.env\nExecStart=/b start --home %S/%i',
    [''],
    'ev@main.service',
  )
  expect(environmentFiles(unit)).toEqual([{ path: '/etc/ev/main.env', optional: true }])
  expect(nodeCommand(unit).home).toBe('/var/lib/main')
})

test('a process is recognised by its arguments, with its variables replaced', () => {
  const command = nodeCommand(unitWith('ExecStart=/b start --evnode.da.auth_token ${T}', ['T=x']))
  expect(isStartedAs(command, ['/b', 'start', '--evnode.da.auth_token', 'x'])).toBe(true)
  expect(isStartedAs(command, ['/lib/ld.so', '/b', 'start', '--evnode.da.auth_token', 'x'])).toBe(true)
  expect(isStartedAs(command, ['/b', 'start', '--evnode.da.auth_token', 'y'])).toBe(false)
})

test.each([
  ['', 'signer:\n  signer_path: /var/lib/ev-node/config\n', '/var/lib/ev-node/config/signer.json'],
  ['--evnode.signer.signer_path /etc/keys', 'signer:\n  signer_path: /h/config\n', '/etc/keys/signer.json'],
  ['--evnode.signer.signer_path /etc/keys/signer.json', '', '/etc/keys/signer.json'],
  ['', '', '/opt/seq/config/signer.json'],
])('the key with flags "%s" and file %j', (flags, configText, path) => {
  const unit = unitWith(`WorkingDirectory=/opt/seq\nExecStart=/b start --home /h ${flags}`)
  expect(signerFile({ unit, configText })).toBe(path)
})

test('a testnet sequencer with secrets in a file of its user becomes a member, and the unit contains none of them', () => {
  const text = fixture('units/testnet-evm.service')
  const specifiers = specifiersOf('seq.service')
  const hash = `0x${'ab'.repeat(32)}`
  const file = `DA_AUTH_TOKEN=${token}\nEVM_GENESIS_HASH=${hash}\n`
  const variables = variablesOf(parseUnit(text, [], { specifiers }), {}, [file])
  const unit = parseUnit(text, [], { specifiers, variables })
  expect(unitProblems(unit)).toEqual([])
  expect(executionClientOf(nodeCommand(unit))).toMatchObject({ genesisHash: hash })
  const config = effectiveConfig({ unit, configText: '' })
  expect(configProblems(config).filter(({ blocks }) => blocks)).toEqual([])
  expect(config).toMatchObject({ lazyMode: true, lazyIntervalMs: 60_000, daDataNamespace: 'demo1d' })

  const member = raftUnit(unit, { home: '/home/seqop/.chain/seq' })
  expect(member.text).toContain('--evnode.da.auth_token ${DA_AUTH_TOKEN} ')
  expect(member.text).toContain('--evm.genesis-hash ${EVM_GENESIS_HASH} ')
  expect(member.text).toContain('EnvironmentFile=/home/seqop/.chain/seq.env')
  expect(JSON.stringify(member)).not.toContain(token)
})
