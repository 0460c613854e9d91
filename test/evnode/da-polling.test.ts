import { expect, test } from 'vitest'
import { mergeConfig } from '../../src/evnode/config/config.ts'
import {
  addressFor,
  isPolled,
  plainAddress,
  polledAddress,
  pollingLogsKey,
} from '../../src/evnode/config/da-polling.ts'
import { unitForDaAddress } from '../../src/evnode/unit/da-address.ts'
import { unitMode } from '../../src/evnode/unit/mode.ts'
import { parseUnit } from '../../src/evnode/unit/unit.ts'
import { askedFlags, canPoll, neededFlags } from '../../src/evnode/version.ts'

test.each([
  ['http://da:7980', 'http://poll@da:7980'],
  ['ws://[::1]:26658', 'http://poll@[::1]:26658'],
  ['wss://da.example/a@b?c=d@e', 'https://poll@da.example/a@b?c=d@e'],
  ['https://me:pw@da.example', 'https://me:pw@da.example'],
  ['http://poll@da:7980', 'http://poll@da:7980'],
])('a node with %s polls with %s', (address, polled) => {
  expect(polledAddress(address)).toBe(polled)
  expect(isPolled(polled)).toBe(true)
})

test("only evha's own user name is taken out", () => {
  const addresses = ['https://poll@da/a@b', 'http://poll:pw@da', 'http://poll@me@da', 'ws://da']
  expect(addresses.map(plainAddress)).toEqual(['https://da/a@b', ...addresses.slice(1)])
})

test('a member that subscribes gets an address with which it starts while DA is down', () => {
  const addresses = ['ws://da:26658', 'wss://da/k3y', 'http://poll@da']
  expect(addresses.map((one) => addressFor(one, false))).toEqual([
    'http://da:26658',
    'https://da/k3y',
    'http://da',
  ])
})

test.each([
  ['https://da/k3y', true],
  ['wss://da?key=k3y', true],
  ['https://poll@da/k3y', true],
  ['http://da:7980/', false],
  // The node logs this one by itself.
  ['https://me:pw@da/k3y', false],
])("with evha's user name %s would put a key into the log: %j", (address, logs) => {
  expect(pollingLogsKey(address)).toBe(logs)
})

test.each([
  ['git SHA not set', askedFlags, true],
  ['evolve version: v1.1.4', neededFlags, true],
  ['evolve version: v1.2.3', null, true],
  ['evolve version: v1.1.3', neededFlags, false],
  ['git SHA not set', neededFlags, false],
  // An application's own number, on an old node.
  ['version: v3.0.0', neededFlags, false],
])('a build that says %j and lists %j can poll: %j', (version, knownFlags, can) => {
  expect(canPoll({ version, knownFlags })).toBe(can)
})

test('a changed address shows the user name, and no key', () => {
  const diff = (address: string) => mergeConfig('', { 'da.address': address }).diff.join()
  expect(['http://poll@da:7980', 'https://poll@da/k3y', 'https://me:pw@da?k3y'].map(diff)).toEqual([
    'da.address: (absent) -> http://poll@da:7980',
    'da.address: (absent) -> https://poll@da/[redacted]',
    'da.address: (absent) -> https://[redacted]@da?[redacted]',
  ])
  const mode = (address: string) => unitMode(`ExecStart=/b start --evnode.da.address=${address}`)
  expect(['http://poll@da:7980', 'https://poll@da/k3y'].map(mode)).toEqual([0o644, 0o600])
})

test('a flag in a drop-in cannot be overruled from the unit', () => {
  const text = '[Service]\nExecStart=/b start \\\n  --evnode.da.address http://da \\\n  --home /h\n'
  const own = {
    name: 'own.conf',
    text: '[Service]\nExecStart=\nExecStart=/b start --evnode.da.address=http://da\n',
  }
  expect(unitForDaAddress(parseUnit(text), text, 'http://poll@da')).toMatch(/start[\s\\]+--home \/h\n$/)
  expect(unitForDaAddress(parseUnit(text, [own]), text, 'http://poll@da')).toBeNull()
})
