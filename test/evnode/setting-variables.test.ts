// Settings that come from flags and from the environment.
import { expect, test } from 'vitest'
import { differenceInWords } from '../../src/check/preflight/starts/changes.ts'
import { mergeConfig, readConfig } from '../../src/evnode/config/config.ts'
import { effectiveConfig } from '../../src/evnode/config/effective.ts'
import { movedListeners } from '../../src/evnode/config/listeners.ts'
import { configValues } from '../../src/evnode/config/text.ts'
import { withVariablesAsFlags } from '../../src/evnode/config/variables.ts'
import { variablesOf } from '../../src/evnode/unit/environment.ts'
import { unitMode } from '../../src/evnode/unit/mode.ts'
import { unitProblems } from '../../src/evnode/unit/problems.ts'
import { raftUnit } from '../../src/evnode/unit/raft.ts'
import { rehearsable } from '../../src/evnode/unit/rehearsed.ts'
import { nodeCommand, parseUnit } from '../../src/evnode/unit/unit.ts'

function unitWith(flags: string, lines = '', file = '', program?: string) {
  const text = `[Service]\nExecStart=/bin/evm start ${flags}\n${lines}\n`
  const variables = variablesOf(parseUnit(text), {}, [file])
  return parseUnit(text, [], { specifiers: {}, variables, ...(program === undefined ? {} : { program }) })
}
const configWith = (...unit: Parameters<typeof unitWith>) =>
  effectiveConfig({ unit: unitWith(...unit), configText: 'db_path: in-file\nlog:\n  format: json\n' })

test.each<[string, Parameters<typeof unitWith>, string]>([
  ['a variable overrides the file', ['', 'Environment=evm_DB_PATH=db'], 'db'],
  ['so does one of an environment file', ['', '', 'evm_DB_PATH=db'], 'db'],
  ['a flag overrides a variable', ['--evnode.db_path flag', '', 'evm_DB_PATH=db'], 'flag'],
  ['an empty variable is ignored', ['', '', 'evm_DB_PATH='], 'in-file'],
  ['case matters in its name', ['', '', 'EVM_DB_PATH=db\nevm_db_path=db'], 'in-file'],
  [
    'an unset one is ignored',
    ['', 'UnsetEnvironment=evm_DB_PATH\nUnsetEnvironment=A', 'evm_DB_PATH=db'],
    'in-file',
  ],
  ['a link does not name the program', ['', '', 'evm_DB_PATH=link\nevm2_DB_PATH=real', '/opt/evm2'], 'real'],
  ['a value may begin with a dash', ['--evnode.db_path -db'], '-db'],
])('%s', (_, unit, dbPath) => {
  expect(configWith(...unit).dbPath).toBe(dbPath)
})

test('systemd drops a name with a dot, so it neither sets a setting nor blocks', () => {
  const line = 'Environment=evm_LOG.FORMAT=text'
  expect(configWith('', line, 'evm_LOG.FORMAT=text').logFormat).toBe('json')
  expect(unitProblems(unitWith('', line), ['evm_LOG.FORMAT'])).toEqual([])
})

test("a setting from systemd's own environment is refused by name", () => {
  expect(unitProblems(unitWith('', 'PassEnvironment=TZ evm_DB_PATH'))).toMatchObject([
    { problem: 'the unit has PassEnvironment=evm_DB_PATH' },
  ])
})

test('the flags of a list add up, and a number has the base that Go gives it', () => {
  const flags =
    '--evnode.da.signing_addresses a --evnode.da.signing_addresses=b,c --evnode.raft.trailing_logs=010'
  expect(configWith(flags)).toMatchObject({ daSigningAddresses: ['a', 'b', 'c'], raft: { trailingLogs: 8 } })
})

test("a container's variables become flags, unless a flag overrides them", () => {
  const variables = [
    'evm_DA.NAMESPACE=a=b',
    'evm_LOG.LEVEL=warn',
    'evm_EVM.ETH_URL=http://el',
    'evm_DB_PATH=',
    'A.B=1',
  ]
  expect(
    withVariablesAsFlags(['start', '--rollkit.log.level', 'info'], '/usr/bin/evm', variables).slice(3),
  ).toEqual(['--evnode.da.namespace=a=b', '--evm.eth-url=http://el'])
})

test.each(['evm_DA.AUTH_TOKEN', 'evm_DA.INVENTED'])('%s becomes no flag, and is refused by name', (name) => {
  expect(() => withVariablesAsFlags(['start'], 'evm', [`${name}=hidden`])).toThrow(
    new RegExp(`sets ${name},(?!.*hidden)`),
  )
})

test("the token of DA's signer is a secret in a flag, in a unit and in a diff", () => {
  const unit = unitWith('--evnode.da.tx_signer.enabled --evnode.da.tx_signer.grpc_auth_token hidden')
  const { text, moved } = raftUnit(unit, { home: '/h' })
  const merged = mergeConfig('', moved)
  expect(unitMode(unit.text)).toBe(0o600)
  expect(
    JSON.stringify([nodeCommand(unit).flags.map(({ value }) => value), text, moved, merged.diff]),
  ).not.toContain('hidden')
  expect(merged.text).toContain('grpc_auth_token: hidden')
  expect(readConfig(merged.text).txSigner).toMatchObject({ keyringDir: 'keys', backend: 'file' })
})

test('the value of a setting that evha does not know is in no diff, no open unit and no rehearsal', () => {
  const unit = unitWith('--evnode.node.invented 4711 --evnode.node.block_time 2s')
  expect(unitMode(unit.text)).toBe(0o600)
  expect(rehearsable(unit).leftOut).toEqual(['--evnode.node.invented'])
  expect(differenceInWords(configValues, '', 'da.invented: 4711')).toBe('da.invented (absent) -> [redacted]')
  expect(mergeConfig('', { 'da.invented': 'hidden' }).diff).toEqual(['da.invented: (absent) -> [redacted]'])
})

test("only the sequencer's own host announces its address", () => {
  const announced = '/dns/seq.example/tcp/7676'
  const [text, unit] = [
    `p2p:\n  announce_addresses: ${announced}\n`,
    unitWith(`--evnode.p2p.announce_addresses ${announced}`),
  ]
  const on = (own: string) => {
    const address = { source: '10.0.0.1', own }
    return [
      mergeConfig(text, movedListeners(text, address)).text,
      raftUnit(unit, { home: '/h', address }).text,
    ]
  }
  expect(on('10.0.0.1')).toEqual([text, expect.stringContaining(announced)])
  expect(on('10.0.0.2')).toEqual([
    'p2p:\n  announce_addresses: ""\n',
    expect.stringContaining('announce_addresses=\n'),
  ])
})
