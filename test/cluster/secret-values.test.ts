import { expect, test } from 'vitest'
import { hasSecret, removedMark, secretsOfNode, withoutKnown } from '../../src/cluster/keys/secret-values.ts'
import { parseUnit } from '../../src/evnode/unit/unit.ts'

const unitText = '[Service]\nEnvironment=KEY=node\nExecStart=/bin/node start --home /h\n'
const long = 'eyJhbGciOi.long-token'
const known = secretsOfNode(
  {
    unit: parseUnit(unitText),
    configText: `da:\n  address: https://me:pw@da.example/v1/k3y\n  auth_token: >-\n    ${long}\nindexer:\n  login: a-described-secret\n`,
  },
  { 'indexer.login': 'secret' },
  { texts: [unitText, 'PASSPHRASE_FILE=/etc/node/passphrase\nUSE_AUTH=true\n'], tokens: ['own'] },
)

test.each([
  [`auth_token: >-\r\n  ${long}\r\n# was ${long}`, 'auth_token: >-\r\n  X\r\n# was X'],
  ['da: {auth_token: own, block_time: 6s}', 'da: {auth_token: X, block_time: 6s}'],
  ["auth_token:  'own' # own", "auth_token:  'X' # own"],
  ['login: a-described-secret', 'login: X'],
  ['Environment="A=1" "KEY=node" B=node', 'Environment="A=1" "KEY=X" B=node'],
  [
    'ExecStart=/bin/node --evnode.da.auth_token \\\n  own --home node',
    'ExecStart=/bin/node --evnode.da.auth_token \\\n  X --home node',
  ],
  [
    '      KEY: "node"\n    logging: {"splunk-token":"own"}',
    '      KEY: "X"\n    logging: {"splunk-token":"X"}',
  ],
  ['address: https://me:pw@da.example/v1/k3y', 'address: https://X@da.example/X'],
  ['address: https://poll@da.example/v1/k3y', 'address: https://poll@da.example/X'],
])('%j loses its secrets, and no other byte', (text, left) => {
  expect(withoutKnown(text, known)).toBe(left.replaceAll('X', removedMark))
})

test.each([
  'PASSPHRASE_FILE=/etc/node/passphrase\nUSE_AUTH=true',
  'KeyringMode=node\nkey_name: node\nauth_token: ""\nkey: ${KEY}',
  '--evnode.da.auth_token --home',
  `auth_token: ${removedMark}`,
])('%j has no secret, and stays', (text) => {
  expect([hasSecret(text), withoutKnown(text, known)]).toEqual([false, text])
})

test('a secret that no other host has stays, and is noticed', () => {
  const text = 'auth_token: the-last-copy-of-a-token'
  expect([hasSecret(text), withoutKnown(text, known)]).toEqual([true, text])
})
