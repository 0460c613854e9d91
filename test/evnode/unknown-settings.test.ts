import { expect, test } from 'vitest'
import { movedAddress } from '../../src/evnode/config/listeners.ts'
import { defaultsIn, isDefault } from '../../src/evnode/config/unknown.ts'

const help = `Flags:
      --evnode.a.on                 a switch
      --evnode.a.tls                a switch that is on (default true)
      --evnode.a.name string        a name (in words) (default "x y")
      --evnode.a.token string       a token
      --evnode.a.wait duration      a wait (default: never) (default 1m0s)
      --evnode.a.pause duration     a pause
      --evnode.a.count uint         a number
      --evnode.a.list strings       a list (default [p,q])
  -h, --help                        help for start`

test('the help gives each default, and leaves out the zero values', () => {
  expect(Object.fromEntries(defaultsIn(help))).toEqual({
    'a.on': 'false',
    'a.tls': 'true',
    'a.name': 'x y',
    'a.token': '',
    'a.wait': '1m0s',
    'a.pause': '0s',
    'a.count': '0',
    'a.list': 'p,q',
  })
})

test.each([
  ['60s', '1m0s', true],
  ['61s', '1m0s', false],
  ['false', 'true', false],
  ['', 'x', false],
  ['0s', undefined, true],
  ['x', undefined, false],
])('%j beside the default %j passes: %s', (value, usual, passes) => {
  expect(isDefault(value, usual)).toBe(passes)
})

test.each([
  ['10.0.0.1:80', '10.0.0.2:80'],
  ['0.0.0.0:80', '0.0.0.0:80'],
  ['http://10.0.0.1:80/a,/ip4/10.0.0.11/tcp/1', 'http://10.0.0.2:80/a,/ip4/10.0.0.11/tcp/1'],
])('an address %s that the runbook describes becomes %s', (value, moved) => {
  const move = { source: '10.0.0.1', own: '10.0.0.2', described: { 'a.at': 'ownAddress' } } as const
  expect(movedAddress('evnode.a.at', value, move)).toBe(moved)
})
