import { expect, test } from 'vitest'
import { type ClientRules, ruleFindings } from '../../src/evm/compare-clients.ts'
import { forecast, specRows } from '../../src/evm/upgrade/spec-rows.ts'
import { flattened, lastFork, queuedSenders } from '../../src/evnode/client-rules.ts'
import { refusesEarlyFinality } from '../../src/evnode/reth/fits-node.ts'
import { withClientFlags, withService } from '../../src/evnode/unit/edit-flags.ts'

const spec = { chainId: '1', pragueTime: '0' }
const usual = {
  version: { version: 'reth/v2' },
  program: { platform: 'x86', sha256: 'aa' },
  endsNode: false,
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
  ['its program alone', { program: { platform: 'x86', sha256: 'bb' } }, ['warns client-build-differs']],
  ['its platform', { program: { platform: 'arm', sha256: 'bb' } }, []],
  ['the age of its node', { endsNode: true }, ['warns binary-old']],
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

const chain = { nowMs: 0, head: 0, blockTimeMs: 100 }
const never = Number.POSITIVE_INFINITY
const evolve = (keys: object) => flattened({ evolve: keys }) ?? {}
const sink = { baseFeeSink: '0x1', baseFeeRedirectActivationHeight: 9 }
const control = { proposerControlAdmin: '0x1', proposerControlActivationHeight: 9 }

test.each([
  [{ osakaTime: '70', 'blobSchedule.osaka.max': '9' }, 70_000],
  [{ osakaTime: '70', 'blobSchedule.prague.max': '9' }, 0],
  [{ 'blobSchedule.osaka.max': '9' }, never],
  [{ osakaTime: '70', depositContractAddress: '0x1' }, 0],
  [{ grayGlacierBlock: '9' }, 900],
  [{ pragueTime: '70' }, 0],
  [{ osakaTime: '70', chainId: '2' }, 0],
  [{ osakaTime: 'soon' }, 0],
  [evolve({ baseFeeSink: '0x1' }), 0],
  [{ osakaTime: '70', ...evolve({ baseFeeSink: '0x1' }) }, 0],
  [evolve(sink), 900],
  [evolve({ baseFeeSink: '0x1', baseFeeActivationHeight: 9 }), 0],
  [evolve({ ...sink, mintAdmin: '0x1' }), 0],
  [evolve({ mintAdmin: '0x1', mintPrecompileActivationHeight: 9 }), 900],
  [evolve({ mintAdmin: '0x00' }), never],
  [evolve({ mintPrecompileActivationHeight: 9 }), never],
  // No version that evha knows has this key.
  [evolve({ mintActivationHeight: 9 }), 0],
  [evolve({ contractSizeLimit: 9, contractSizeLimitActivationHeight: 9 }), 900],
  [evolve({ deployAllowlist: [] }), never],
  [evolve({ deployAllowlist: ['0x1'], deployAllowlistActivationHeight: 9 }), 900],
  [evolve({ deployAllowlistAdmin: '0x1' }), 0],
  [evolve({ deployAllowlistAdmin: '0x1', deployAllowlistActivationHeight: 9 }), 900],
  [evolve({ deployAllowlistAdmin: '0x00', deployAllowlistActivationHeight: 9 }), never],
  [evolve(control), 900],
  [evolve({ ...control, initialNextProposer: '0x2' }), 0],
  [{ osakaTime: '70', ...evolve({ baseFeeElasticityMultiplier: 4 }) }, 0],
])('%o applies in %d ms', (change, ms) => {
  expect(forecast([spec], { ...spec, ...change }, chain).inMs).toBe(ms)
})

test.each([
  ['another value', { ...sink, baseFeeSink: '0x2' }, 900],
  ['another value at a later height', { baseFeeSink: '0x2', baseFeeRedirectActivationHeight: 99 }, 900],
  ['no height any more', { baseFeeSink: '0x1' }, 0],
  ['no rule any more', {}, 900],
])('a rule that is scheduled already gets %s', (_, next, ms) => {
  expect(forecast([evolve(sink)], evolve(next), chain).inMs).toBe(ms)
})

test('an admin without a list keeps the rule on, so its height and the loss of its list count', () => {
  const admin = { deployAllowlistAdmin: '0x1', deployAllowlistActivationHeight: 9 }
  const from = (old: object, next: object) => forecast([evolve(old)], evolve(next), chain).inMs
  expect(from(admin, { ...admin, deployAllowlistActivationHeight: 5 })).toBe(500)
  expect(from({ ...admin, deployAllowlist: ['0x2'] }, admin)).toBe(900)
})

test.each([
  ['reth/v2.5.0-05ba481/x86_64-unknown-linux-gnu', false],
  ['reth/v2.8.0-05ba481/x86_64-unknown-linux-gnu', true],
  ['Reth Version: 2.10.0\nCommit SHA: 05ba481', true],
  ['reth/v3.0.0', true],
  ['Geth/v2.9.0', false],
])('the client %j needs a node that survives a refusal: %j', (said, needs) => {
  expect(refusesEarlyFinality(said)).toBe(needs)
})

test('the gate says for each key when it applies', () => {
  const next = { ...spec, osakaTime: '600', ...evolve({ baseFeeSink: '0x1', baseFeeActivationHeight: 9 }) }
  expect(specRows(forecast([spec, spec], next, chain), ['full-1']).map(([, says]) => says)).toEqual([
    'osakaTime: not set becomes 600; applies from 1970-01-01 00:10:00 UTC, in 10 min',
    'evolve.baseFeeSink: not set becomes 0x1; applies from block 0, so at once, and also to old blocks that a client replays (evolve.baseFeeRedirectActivationHeight is not set)',
    expect.stringMatching(/^evolve.baseFeeActivationHeight: .*does not know this key.*check its spelling/),
    'give them the same spec yourself, at once: full-1',
  ])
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

test('Compose pulls nothing over a pinned image', () => {
  const text = 'services:\n  reth:\n    image: old\n    pull_policy: always\n'
  expect(withService(text, 'reth', { image: 'new', flags: [] })).toContain('pull_policy: never')
})

test('in a compose file only that service changes', () => {
  const other = '  full:\n    command: node --a 1 --authrpc.port 1 # mine\n'
  const text = `services:\n  reth:\n    image: old\n    command: [node, --a, "1", --authrpc.port, "1"]\n${other}`
  expect(withService(text, 'reth', { image: 'new', flags: ['a=2'] })).toBe(
    `services:\n  reth:\n    image: new\n    command: [ node, --a=2, --authrpc.port, "1" ]\n${other}`,
  )
})
