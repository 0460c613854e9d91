import { expect, test } from 'vitest'
import { type ClientRules, ruleFindings } from '../../src/evm/compare-clients.ts'
import { firstEffectMs, flattened, lastFork, queuedSenders } from '../../src/evnode/client-rules.ts'
import { withClientFlags, withService } from '../../src/evnode/unit/edit-flags.ts'

const spec = { chainId: '1', pragueTime: '0' }
const usual = {
  version: { version: 'reth/v2' },
  loaded: spec,
  written: spec,
  fork: { forkId: '0x1' },
  flags: {},
}
const withHeight = { ...spec, ...flattened({ evolve: { mintActivationHeight: 9 } }) }

test.each<[string, Partial<ClientRules>, string[]]>([
  ['nothing', {}, []],
  ['a fork height of Evolve', { loaded: withHeight, written: withHeight }, ['blocks client-rules-differ']],
  ['a file that is not loaded yet', { written: withHeight }, ['warns client-spec-differs']],
  ['a default that another version prints', { loaded: { ...spec, daoForkSupport: 'false' } }, []],
  [
    'a fork, without a socket',
    { loaded: null, fork: { forkId: '0x2' } },
    ['blocks client-rules-differ', 'notes client-rules-unknown'],
  ],
  ['its version', { version: { version: 'reth/v1' } }, ['warns client-build-differs']],
  ['a flag', { flags: { '--builder.gaslimit': '1' } }, ['warns client-build-differs']],
])('the first of three clients differs in %s', (_, own, found) => {
  const all = [
    { ...usual, ...own, name: 'a' },
    { ...usual, name: 'b' },
    { ...usual, name: 'c' },
  ]
  expect(ruleFindings(all).map(({ level, id, host }) => `${level} ${id} ${host}`)).toEqual(
    found.map((one) => `${one} a`),
  )
})

test('a client that is behind a fork has the same last fork', () => {
  const [old, last] = [{ forkId: '0x1' }, { forkId: '0x2' }]
  expect(
    [
      { current: old, next: last, last },
      { current: last, next: null, last: null },
    ].map(lastFork),
  ).toEqual([last, last])
})

test.each([
  [{ osakaTime: '70', 'blobSchedule.osaka.max': '9' }, 70_000],
  [{ 'evolve.mintActivationHeight': '9' }, 900],
  [{ pragueTime: '70' }, 0],
  [{ osakaTime: '70', chainId: '2' }, 0],
  [{ 'evolve.baseFeeSink': '0x1' }, 0],
  [{ osakaTime: 'soon' }, 0],
])('%o applies at %d ms', (change, ms) => {
  expect(firstEffectMs(spec, { ...spec, ...change }, (height) => 100 * height)).toBe(ms)
})

test('a sender is stuck only while nothing of it is pending', () => {
  const [one, other] = [`0x${'1'.repeat(40)}`, `0x${'2'.repeat(40)}`]
  expect(
    queuedSenders({
      pending: { [other]: { 1: '' } },
      queued: { [one]: { 10: '', 9: '' }, [other]: { 3: '' } },
    }),
  ).toEqual([[one, 9]])
})

test.each([
  ['a=2', '# --a 0\nnode --a=2 --ab "x y" --on \\\n --authrpc.port 1; exit'],
  ['ab=', '# --a 0\nnode --a \\\n 1  --on \\\n --authrpc.port 1; exit'],
  ['on=', '# --a 0\nnode --a \\\n 1 --ab "x y"  \\\n --authrpc.port 1; exit'],
  ['new', '# --a 0\nnode --a \\\n 1 --ab "x y" --on \\\n --new --authrpc.port 1; exit'],
])('the flag %s changes nothing else', (flag, edited) => {
  expect(
    withClientFlags('# --a 0\nnode --a \\\n 1 --ab "x y" --on \\\n --authrpc.port 1; exit', [flag]),
  ).toBe(edited)
})

test('in a compose file only that service changes', () => {
  const other = '  full:\n    command: node --a 1 --authrpc.port 1 # mine\n'
  const text = `services:\n  reth:\n    image: old\n    command: [node, --a, "1", --authrpc.port, "1"]\n${other}`
  expect(withService(text, 'reth', { image: 'new', flags: ['a=2'] })).toBe(
    `services:\n  reth:\n    image: new\n    command: [ node, --a=2, --authrpc.port, "1" ]\n${other}`,
  )
})
