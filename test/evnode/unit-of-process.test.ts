import { expect, test } from 'vitest'
import { absoluteWords, unitOfProcess } from '../../src/evnode/unit/of-process.ts'
import { homeOfStart, nodeCommand, parseUnit, unitValue } from '../../src/evnode/unit/unit.ts'

const node = {
  program: '/usr/local/bin/testapp',
  argv: ['./testapp', 'start', '--home', '/var/lib/ev-node', '--evnode.da.namespace', 'a "b" $c 100%'],
  user: 'ev',
  workingDirectory: '/opt/ev',
  variables: ['PATH', 'LC_ALL', 'GOMEMLIMIT', 'API_TOKEN'],
}

test('the unit starts the same command as the same user, and evha can read it', () => {
  const unit = parseUnit(unitOfProcess(node))
  expect(nodeCommand(unit).argv).toEqual([node.program, ...node.argv.slice(1)])
  expect(unitValue(unit, 'Service', 'User')).toBe('ev')
  expect(unitValue(unit, 'Service', 'WorkingDirectory')).toBe('/opt/ev')
})

test('special names in its environment are reported, usual ones are not', () => {
  const text = unitOfProcess(node)
  expect(text).toContain('the node needs: GOMEMLIMIT API_TOKEN\n')
  expect(unitOfProcess({ ...node, variables: ['PATH', 'HOME'] })).not.toContain('variables')
})

test.each([
  [['testapp', 'start', '--home', '/h'], '/h'],
  [['testapp', 'start', '--home=/h/'], '/h'],
  [['testapp', '--home', 'data', 'start'], '/cwd/data'],
  [['testapp', 'run'], ''],
  [['testapp', 'start', '--home', '/a', '--home', '/b'], '/b'],
  [['testapp', 'init', '--home', '/h'], null],
  [['testapp'], null],
  [[], null],
])('the home of %j is %j', (argv, home) => {
  expect(homeOfStart(argv, '/cwd')).toBe(home)
})

test('relative paths become absolute, except that of the database, and a default home is named', () => {
  const moved = (line: string) => absoluteWords(line.split(' '), '/home/a/bin', '/home/a/.app').join(' ')
  expect(
    moved('start --evnode.signer.passphrase_file ../pass --evnode.db_path=data --evnode.log.level info'),
  ).toBe(
    'start --evnode.signer.passphrase_file /home/a/pass --evnode.db_path=data --evnode.log.level info --home=/home/a/.app',
  )
  expect(moved('start --home=/h --evnode.da.tx_signer.keyring_dir=keys')).toBe(
    'start --home=/h --evnode.da.tx_signer.keyring_dir=keys',
  )
  expect(moved('start --home=chain --evm.jwt-secret-file=jwt')).toBe(
    'start --home=/home/a/bin/chain --evm.jwt-secret-file=/home/a/bin/jwt',
  )
})
