// What the guard finds out about its member's own DA node, with real curl and sockets.
import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { createServer as createTcpServer } from 'node:net'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { withLibraries } from '../../../src/base/shell-files.ts'
import { feeMin } from '../../../src/evnode/celestia.ts'
import { type Da, FakeDa, listening, refusal } from './fake-da.ts'

/** No block has reached DA for a minute. `logs` is whether the node has logged failed submissions. */
const stalled = `print_config() { cat "$home/config/evnode.yaml"; }
has_logged() { ((logs)); }
logs=0 roleAge=999 sendTime=6 stored=12 submittedBoth=7 unsentAge=60 submitWait=36
probe() { probe_da; read -r da < "$volatile/da"; echo "$da"; }`

const probed = (da: Partial<Da>, commands = 'probe') =>
  new FakeDa({ blobs: {}, ...da }).run(`${stalled}\n${commands}`)

test.each<[string, Partial<Da>, string]>([
  ['it has funds', { balances: { '': feeMin } }, 'ok'],
  ['it has no accounts, as the local DA', { onProbe: { result: 9 } }, 'ok'],
  ['its account is empty', { balances: { '': feeMin - 1 } }, 'cannot-submit'],
  ['its token only reads', { onProbe: refusal("missing permission to invoke 'Submit'") }, 'cannot-submit'],
  ['it has no consensus node', { onProbe: refusal('node is running without state access') }, 'cannot-submit'],
])('while no block reaches DA, a DA node is tried: %s', async (_, da, found) => {
  expect(await probed(da)).toBe(found)
})

test('nothing is tried on a good day, nor while a leader waits for a full blob', async () => {
  const commands = 'unsentAge=30 probe; setting[da.batching_strategy]=size; probe'
  expect(await probed({ balances: { '': 0 } }, commands)).toBe('ok\nok')
})

test('a signing address or a fee granter pays in place of the empty default account', async () => {
  const [poor, rich] = ['q', 'z'].map((letter) => `celestia1${letter.repeat(38)}`) as [string, string]
  const fake = new FakeDa({ blobs: {}, balances: { '': 0, [poor]: 0, [rich]: 5_000 } })
  const config = join(fake.dir, 'config', 'evnode.yaml')
  writeFileSync(config, `da:\n  signing_addresses:\n    - ${poor}\n    - ${rich}\n`)
  expect(await fake.run(`${stalled}\nprobe`)).toBe('ok')
  writeFileSync(config, `da:\n  signing_addresses: [${poor}]\n  # ${rich}\n`)
  expect(await fake.run(`${stalled}\nprobe`)).toBe('cannot-submit')
})

test('a member that has failed as the leader stays unable until its access changes or another member submits', async () => {
  const fake = new FakeDa({ blobs: {}, balances: { '': 400 } })
  const failsAsLeader = `${stalled}\nrole=leader logs=1 probe`
  // Its next process has not counted the submitted blocks yet.
  const restarted = `${stalled}\nsubmittedBoth=0 unsentAge=0 probe`
  const url = `http://127.0.0.1:${await listening(createServer(fake.serve))}`
  expect(await fake.run(failsAsLeader, url)).toBe('has-failed')
  expect(await fake.run(restarted, url)).toBe('has-failed')
  fake.da = { ...fake.da, balances: { '': 90_000 } }
  expect(await fake.run(restarted, url)).toBe('ok')
  expect(await fake.run(`${failsAsLeader}\nsubmittedBoth=8 probe`, url)).toBe('has-failed\nok')
})

test('a submission that logs nothing has failed when it is overdue, and DA makes blocks', async () => {
  const commands = 'role=leader; probe; unsentAge=97 probe'
  expect([await probed({}, commands), await probed({ isFrozen: true }, commands)]).toEqual([
    'ok\nhas-failed',
    'ok\nok',
  ])
})

test('a member with an empty account has a fault while another submits, until it has funds', async () => {
  const fake = new FakeDa({ blobs: {}, balances: { '': feeMin - 1 } })
  const url = `http://127.0.0.1:${await listening(createServer(fake.serve))}`
  const fault = `${stalled}\n. guard-pace.sh\ndisk=ok; probe_account; observe_fault; echo "fault: $fault"`
  expect([await fake.run(fault, url), await fake.run(fault, url)]).toEqual(['fault: da', 'fault: da'])
  fake.da = { ...fake.da, balances: { '': 90_000 } }
  expect(await fake.run(fault, url)).toBe('fault:')
})

test('a member that polls cannot submit when more waits than its POSTs may have', async () => {
  const txs = { 7: 'A'.repeat(900_000), 8: 'A'.repeat(600_000), 12: 'A'.repeat(600_000) }
  const polls = 'setting[da.address]=${setting[da.address]/\\/\\//\\/\\/poll@}'
  const commands = `probe; logs=1 probe; ${polls}; probe; stored=11 probe`
  expect((await probed({ postMax: 1_000_000, txs }, commands)).split('\n')).toEqual([
    'ok',
    'cannot-submit',
    'cannot-submit',
    'ok',
  ])
})

const isGone = 'if is_da_gone; then echo gone; else echo there; fi'

test('a DA node that is slow, or that refuses, is not gone', async () => {
  const fake = new FakeDa({ blobs: {} })
  const silent = `http://127.0.0.1:${await listening(createServer(() => undefined))}`
  expect([await fake.run(isGone, silent), await fake.run(isGone, 'http://127.0.0.1:1')]).toEqual([
    'there',
    'there',
  ])
})

test('a DA node that is slow to answer TLS is not gone, and gets no secret without TLS', async () => {
  let heard = ''
  const port = await listening(createTcpServer((socket) => socket.on('data', (bytes) => (heard += bytes))))
  expect(await new FakeDa({ blobs: {} }).run(isGone, `https://me:pw@127.0.0.1:${port}/k3y`)).toBe('there')
  expect(heard).not.toMatch(/k3y|authorization/i)
})

test.skipIf(spawnSync('unshare', ['--net', 'iptables-legacy', '-S']).status !== 0)(
  'a DA node that drops packets is gone',
  () => {
    const program = withLibraries(`unit=u raftHost=h raftPort=1
declare -A setting=([da.address]=http://poll@127.0.0.1:7980)
. guard-access.sh
ip link set lo up && iptables-legacy -A INPUT -p tcp --dport 7980 -j DROP
${isGone}
setting[da.address]=wss://127.0.0.1:7980/k3y
${isGone}`)
    expect(spawnSync('unshare', ['--net', 'bash', '-c', program], { encoding: 'utf8' }).stdout).toBe(
      'gone\ngone\n',
    )
  },
)
