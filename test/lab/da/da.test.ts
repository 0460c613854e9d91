import { generateKeyPairSync, sign } from 'node:crypto'
import { connect } from 'node:net'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { type Da, startDa } from '../../../lab/da/da.ts'
import { submitBlobs } from '../../../lab/standin/chain/da-client.ts'
import { signBlock } from '../../../lab/standin/chain/signed-block.ts'
import { daClient, isPruned, isSyncing } from '../../../src/evnode/da.ts'
import { encodeHeaderBlob } from '../../../src/evnode/da-blob.ts'
import { namespaceHexOf } from '../../../src/evnode/da-namespace.ts'
import { withDir } from '../standin/scratch-dir.ts'
import { until } from '../standin/until.ts'

const hex = namespaceHexOf('test-ns')
const namespace = Buffer.from(hex, 'hex').toString('base64')
const pair = generateKeyPairSync('ed25519')
const key = {
  publicKey: pair.publicKey.export({ format: 'der', type: 'spki' }).subarray(-32),
  sign: (bytes: Buffer) => sign(null, bytes, pair.privateKey),
}
const block = signBlock(
  {
    chainId: 'test',
    parent: { height: 0, hash: '', dataHash: '', appHash: '' },
    timeNs: 1n,
    transactions: [],
  },
  key,
)
const data = encodeHeaderBlob(block.header, key.publicKey, key.sign).toString('base64')
const never = new AbortController().signal

const routeTo = ({ port }: Da) => ({
  daAddress: `http://127.0.0.1:${port}`,
  daAuthToken: undefined,
  daTimeoutMs: 10_000,
})

async function withDa(work: (da: Da, client: ReturnType<typeof daClient>) => Promise<void>): Promise<void> {
  await withDir(async (dir) => {
    const da = await startDa({ host: '127.0.0.1', port: 0, blockTimeMs: 20, logFile: join(dir, 'da.log') })
    const address = `http://127.0.0.1:${da.port}`
    const open = () =>
      new Promise<ReturnType<typeof connect>>((resolve) => {
        const socket = connect(da.port, '127.0.0.1', () => resolve(socket))
      })
    try {
      await work(da, daClient(open, { address, timeoutMs: 10_000 }))
    } finally {
      await da.close()
    }
  })
}

test('its head moves', () =>
  withDa(async (_, client) => {
    const first = await client.head()
    if (first.kind !== 'ok') throw new Error(first.kind)
    await until('a later head', async () => {
      const now = await client.head()
      return now.kind === 'ok' && now.value > first.value ? true : undefined
    })
  }))

test('a submitted header is at the reported height, valid, only in its namespace, and twice if it was sent twice', () =>
  withDa(async (da, client) => {
    const blobs = [
      { namespace, data },
      { namespace, data },
    ]
    const height = await submitBlobs(routeTo(da), blobs, never)
    const found = await until('the height', async () => {
      const answer = await client.headerBlobs(height, hex)
      return answer.kind === 'ok' ? answer.value : undefined
    })
    expect(found.map(({ header, validSignature }) => [header.height, validSignature])).toEqual([
      [1, true],
      [1, true],
    ])
    expect(await client.headerBlobs(height, namespaceHexOf('other'))).toEqual({ kind: 'ok', value: [] })
  }))

test('refuses an empty submission and a future height', () =>
  withDa(async (da, client) => {
    await expect(submitBlobs(routeTo(da), [], never)).rejects.toThrow('no blobs')
    expect(await client.headerBlobs(1_000_000, hex)).toMatchObject({
      kind: 'refused',
      message: expect.stringContaining('from the future'),
    })
  }))

test("with a window it refuses in Celestia's words, and a DA node that still syncs is not taken for the head", () =>
  withDa(async (da, client) => {
    await until('ten heights', () => da.head() > 10 || undefined)
    da.window = 5
    const old = await client.headerBlobs(1, hex)
    expect(old).toMatchObject({
      message: expect.stringMatching(/^requested header \(1\) is below Tail \(\d+\)$/),
    })
    expect([
      isPruned(old),
      isPruned(await client.headerBlobs(0, hex)),
      isPruned(await client.headerBlobs(1e9, hex)),
    ]).toEqual([true, true, false])
    da.behind = 1_000
    expect(isSyncing(await client.head())).toBe(true)
  }))
