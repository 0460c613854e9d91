// The guard's reader of DA, on blobs that the real node wrote.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { expect, onTestFinished, test } from 'vitest'
import { withLibraries } from '../../../src/base/shell-files.ts'
import { outputOf } from '../../output-of.ts'

const recorded = (name: string) =>
  readFileSync(join(import.meta.dirname, '..', '..', 'fixtures', 'evnode', 'da', `${name}.json`), 'utf8')
const blobsOf = (name: string) => (JSON.parse(recorded(name)) as { result: { data: string }[] }).result
/** Of the blocks 1 to 5. */
const headers = blobsOf('GetAll-8')
const key = /"pubKey":"([^"]+)"/.exec(recorded('block-1'))?.[1]
const forged = Buffer.from(headers[0]?.data ?? '', 'base64').fill(99, 5, 6)
const refusal = (message: string) => ({ error: { code: 1, message } })

/** DA has 300 heights, one a second. The member's last block is block 2, from the time of height 150. */
async function highestOnDa(answers: Readonly<Record<number, object>>, token = 'right'): Promise<string> {
  const server = createServer(async (request, response) => {
    const { method, params } = (await json(request)) as { method: string; params: number[] }
    const [height = 300] = params
    const header = { result: { header: { height: String(height), time: new Date(height * 1_000) } } }
    const answer = method === 'blob.GetAll' ? (answers[height] ?? refusal('blob: not found')) : header
    if (request.headers.authorization === 'Bearer right') response.end(JSON.stringify(answer))
    else response.writeHead(401).end()
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const volatile = mkdtempSync(join(tmpdir(), 'evha-guard-'))
  onTestFinished(() => {
    server.close()
    rmSync(volatile, { recursive: true })
  })
  const program = withLibraries(`. guard-da.sh
declare -A setting=([da.address]=ws://127.0.0.1:${(server.address() as AddressInfo).port} [da.auth_token]=${token})
highest_on_da 2 150 AAAA ${key} || echo unknown`)
  const env = { PATH: process.env['PATH'], volatile }
  return (await outputOf(spawn('bash', ['--norc', '-u', '-c', program], { env }))).stdout.trim()
}

test.each<[string, Record<number, object>, string]>([
  ['nothing is lost', { 151: { result: headers.slice(0, 2) }, 152: { result: null } }, '0'],
  ['the chain had been further', { 155: { result: headers } }, '5'],
  [
    'old headers were submitted again since',
    { 155: { result: headers }, 299: { result: headers.slice(0, 2) } },
    '5',
  ],
  ['the namespace has data too', { 200: { result: blobsOf('GetAll-9') } }, '0'],
  [
    'somebody has forged a header',
    { 200: { result: [{ data: forged.toString('base64') }, ...headers, { data: '' }] } },
    '5',
  ],
  ['a height cannot be read', { 200: refusal('header: syncing in progress') }, 'unknown'],
  ['that height is older than the last block', { 10: refusal('header: syncing in progress') }, '0'],
  ['a height is pruned', { 160: refusal('requested header (160) is below Tail (161)') }, '0'],
])('%s', async (_, answers, expected) => {
  expect(await highestOnDa(answers)).toBe(expected)
})

test('a DA that refuses the token is unknown, and not empty', async () => {
  expect(await highestOnDa({}, 'wrong')).toBe('unknown')
})
