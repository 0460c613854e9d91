// The guard takes a client one block back. With EVHA_EL_BIN that client is ev-reth.

import { spawn } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { toBeHex, Wallet } from 'ethers'
import { expect, onTestFinished, test } from 'vitest'
import { labGenesis } from '../../../lab/genesis.ts'
import { sh } from '../../../src/base/command.ts'
import { withLibraries } from '../../../src/base/shell-files.ts'
import { backFlag } from '../../../src/host/client/process.ts'
import { built } from '../../cli/built.ts'
import { isGeth } from '../../go-ethereum/as-ev-reth.ts'
import { ClientProcess } from '../../lab/execution/client.ts'
import { makeBlock } from '../../lab/execution/make-block.ts'
import { outputOf } from '../../output-of.ts'

const real = isGeth ? undefined : process.env['EVHA_EL_BIN']
const flags = real
  ? '--http --disable-discovery --nat none --log.file.max-files 0 --engine.persistence-threshold 0 --engine.memory-block-buffer-target 0 --engine.cross-block-cache-size 16'
  : ''
/** In the place of EIP-4788's contract: it stores the time of each block. */
const systemContract = {
  '0x000f3df6d732807ef1319fb7b8bb8522d0beac02': { balance: '0x0', code: '0x42425500' },
}
const wallet = new Wallet(toBeHex(1, 32))
const transfer = (nonce: number) =>
  wallet.signTransaction({
    chainId: labGenesis.config.chainId,
    nonce,
    to: toBeHex(77, 20),
    value: 1,
    gasLimit: 21_000,
    gasPrice: 1e10,
  })

/** Its client has four blocks with a transfer each. */
async function formerLeader(contracts = {}) {
  await built()
  const dir = mkdtempSync(join(tmpdir(), 'evha-rewind-'))
  const genesis = { ...labGenesis, alloc: { ...labGenesis.alloc, ...contracts } }
  const client = await ClientProcess.started(
    dir,
    genesis,
    [backFlag, ...flags.split(' ').filter(Boolean)],
    real,
  )
  onTestFinished(() => client.kill().then(() => rmSync(dir, { recursive: true })))
  const executes = async (height: number, timestamp = height) =>
    makeBlock(client, {
      timestamp,
      parent: await client.hashAt(height - 1),
      transactions: [await transfer(height - 1)],
    })
  for (const height of [1, 2, 3, 4]) await executes(height)
  const guard = async (line: string, secret = client.jwtFile) => {
    const program = withLibraries(`unit=u raftHost=h raftPort=1
. guard-notes.sh
. guard-watch.sh
declare -A setting=([evm.engine-url]=${client.engineUrl} [evm.jwt-secret-file]=${secret})
pid=$$ volatile=${dir}
if ${line}; then echo "\${rewound:-}"; else echo "failed: $answer"; fi`)
    return (await outputOf(spawn('bash', ['--norc', '-u', '-c', program]))).stdout.trim()
  }
  /** `ignored`: so many times the client answers VALID for that head, and stays where it is. */
  const fits = async (own: number, target: number, ignored = { head: 'none', times: 0 }, storeSays = '') => {
    const curl = `() { if [[ $* == *'"headBlockHash":"${ignored.head}"'* ]] && echo >> ${dir}/ignored && (($(wc -l < ${dir}/ignored) <= ${ignored.times}))
      then echo '{"result":{"status":"VALID"}}'; else command curl "$@"; fi; }`
    const [bash, ...args] = sh('fit-client.sh', {
      url: client.engineUrl,
      secret: client.jwtFile,
      notes: `${dir}/rewound`,
      own,
      target,
      seconds: 0,
    })
    const { stdout, stderr } = await outputOf(
      spawn(bash, [...args, ...(storeSays === '' ? [] : ['echo', storeSays])], {
        env: { ...process.env, 'BASH_FUNC_curl%%': curl },
      }),
    )
    return (stdout + stderr).trim()
  }
  return { client, executes, guard, fits }
}

test.each([
  ['without', {}],
  ['with', systemContract],
])(
  'a client %s system contracts executes the committed block only after the guard has rewound it',
  async (_, contracts) => {
    const { client, executes, guard } = await formerLeader(contracts)
    const third = await client.hashAt(3)
    await expect(executes(4, 9)).rejects.toThrow('mismatched block state root')
    expect(await guard('rewind_client 3')).toBe('4')
    expect([await client.height(), await client.hashAt(3)]).toEqual([3, third])
    expect(await executes(4, 9)).toMatchObject({ transactions: [await transfer(3)] })
    await client.kill('SIGTERM')
    await client.start()
    expect(await executes(5, 9)).toMatchObject({ transactions: [await transfer(4)] })
  },
)

test('a client keeps a block that the store has, and a wrong secret changes nothing', async () => {
  const { client, guard } = await formerLeader()
  expect(await guard('rewind_client 4')).toBe('0')
  expect(await guard('rewind_client 3', client.jwtOf('cd'.repeat(32)))).toMatch(/^failed/)
  expect(await client.height()).toBe(4)
})

test('the guard logs why it cannot ask the client, and keeps the order for the next start', async () => {
  const { client, guard } = await formerLeader()
  const ordered = `tick() { now=$((now + 5)); }; now=0; note rewind 3; note cut-off ''
    rewind_if_ordered && [ -e "$volatile/rewind" ]`
  expect(await guard(ordered, `${client.jwtFile}.gone`)).toMatch(/^evha: .*JWT secret cannot be read\n0$/)
  await client.kill()
  expect(await guard(ordered)).toMatch(/^evha: .*Engine API does not answer\n0$/)
})

test('no block is built on a detour, and the next start leaves it', async () => {
  const { client, executes, guard } = await formerLeader()
  const [third, fourth] = [await client.hashAt(3), await client.hashAt(4)]
  expect(
    await guard(`make_engine_token && build_detour ${third} && submit_detour && forkchoice "$detour"`),
  ).toBe('')
  await client.kill('SIGTERM')
  await client.start()
  await expect(executes(4, Math.floor(Date.now() / 1_000))).rejects.toThrow()
  expect(await guard('rewind_client 3')).toBe('3')
  await executes(3)
  expect(await executes(4)).toMatchObject({ blockHash: fourth })
})

test('before a single sequencer starts, one block above its own store goes, and all above the store that it gets', async () => {
  const { client, executes, fits } = await formerLeader()
  expect([await fits(4, 9), await fits(1, 9), await fits(1, 9)]).toEqual(['', '4', ''])
  // A restarted client may have its old head again. A dead-man switch knows no heights.
  await executes(4)
  expect(await fits(1e15, 1e15)).toBe('4')
  await executes(4, 9)
  expect([await fits(1e15, 1e15), await fits(2, 2)]).toEqual(['', '3\n4'])
  expect(await executes(3, 9)).toMatchObject({ transactions: [await transfer(2)] })
  await client.kill()
  expect(await fits(2, 2)).toContain('its Engine API does not answer')
})

test.each([
  [3, 3],
  [99, 2],
])('a client that stays on the detour %i times ends at block %i of the chain', async (times, height) => {
  const { client, executes, fits } = await formerLeader()
  expect(await fits(3, 9, { head: String(await client.hashAt(3)), times })).toBe('4')
  expect(await client.height()).toBe(height)
  if (height === 2) await executes(3)
  expect(await executes(4, 9)).toMatchObject({ transactions: [await transfer(3)] })
})

test('after a stop within a block the store says how far the client goes back, unless a node has it open', async () => {
  const { client, executes, fits } = await formerLeader()
  const afterStop = (known: number, storeSays: string) => fits(known, 1e15, undefined, storeSays)
  const hasBlock = (height: number) => `Error: current height ${height} is already less than or equal to`
  expect(await afterStop(0, 'Cannot acquire directory lock')).toBe('')
  expect(await afterStop(2, hasBlock(4))).toBe('')
  expect(await client.height()).toBe(4)
  expect(await afterStop(3, hasBlock(3))).toBe('4')
  expect(await executes(4, 9)).toMatchObject({ transactions: [await transfer(3)] })
})
