import { expect, test } from 'vitest'
import { pruningOf } from '../../../src/evnode/reth/pruning.ts'

// In the form that reth's own serializer gives its settings.
const archive = `[stages.prune]
commit_threshold = 1000000

[prune]
block_interval = 5
minimum_pruning_distance = 10064

[prune.segments]

[peers]
trusted_nodes = [
    "enode://ab@10.0.0.1:30303?discport=0", # evha: node-2
]
`
const full = archive.replace(
  '[prune.segments]',
  `[prune.segments]
sender_recovery = "full"

[prune.segments.receipts]
distance = 10064

[prune.segments.account_history]
distance = 10064

[prune.segments.storage_history]
distance = 10064

[prune.segments.bodies_history]
before = 0

[prune.segments.receipts_log_filter]`,
)
const of = (flags: string, toml = archive) => pruningOf(['node', ...flags.split(' ')], toml)

test.each([
  ['no flag', '--http', archive],
  ['no file', '--http', ''],
  ['another storage layout, which a database carries along', '--storage.v2=false', archive],
  ['a comment', '--http', '[prune.segments]\n# sender_recovery = "full"\n'],
  ['a flag that replaces the section of the file', '--prune.block-interval 7', full],
])('an archive node may have %s', (_, flags, toml) => {
  expect(of(flags, toml)).toEqual({})
})

test('a file prunes without any flag, and as the flag that wrote it', () => {
  expect(of('--full')).toEqual({
    sender_recovery: 'full',
    receipts: 'distance 10064',
    account_history: 'distance 10064',
    storage_history: 'distance 10064',
  })
  expect(of('--http', full)).toEqual(of('--full'))
  expect(of('--prune.block-interval=5', full)).toEqual(of('--full'))
  expect(of('--minimal', full)).toMatchObject({ receipts: 'distance 64', transaction_lookup: 'full' })
})

test.each([
  [
    '--prune.account-history.distance 20000',
    '[prune.segments]\naccount_history = { distance = 20_000 } # mine',
  ],
  ['--prune.accounthistory.distance=20000', 'prune.parts.account_history.distance = 20000'],
  ['--prune.senderrecovery.full', "[prune]\r\nsegments = { sender_recovery = 'full' }\r\n"],
  [
    '--prune.bodies.before 9 --prune.receipts.full',
    '[prune]\nsegments = { bodies_history = { before = 9 }, receipts = "full" }',
  ],
  [
    '--prune.receiptslogfilter 0xAB:before:7',
    '[prune.segments.receipts_log_filter]\n"0xab" = { before = 7 }',
  ],
])('%s is the same in a file', (flags, toml) => {
  expect(of(flags)).not.toEqual({})
  expect(of('--http', toml)).toEqual(of(flags))
})
