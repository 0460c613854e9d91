import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { type AddressInfo, connect } from 'node:net'
import { tmpdir } from 'node:os'
import { json } from 'node:stream/consumers'
import { Transaction } from 'ethers'
import { expect, onTestFinished, test } from 'vitest'
import { newWallets } from '../../../../src/operate/rehearse/wallets.ts'
import { fundAccounts } from '../../../../src/steps/migrate/rehearse/like-production.ts'

test.each(['{}', '\n{\n }', '{\n"0xaa": { "balance": "0x1" } }'])(
  'a genesis with the accounts %j gets more',
  (alloc) => {
    const dir = mkdtempSync(`${tmpdir()}/evha-genesis-`)
    onTestFinished(() => rmSync(dir, { recursive: true }))
    const [file, exact] = [`${dir}/chain.json`, '"difficulty": 58750000000000000000001']
    writeFileSync(file, `{ ${exact},\n"alloc" : ${alloc} }`)
    const [program, ...words] = fundAccounts(file, ['0x01', '0x02']).argv
    execFileSync(program, words)
    const text = readFileSync(file, 'utf8')
    expect(text).toContain(exact)
    expect(Object.keys(JSON.parse(text).alloc)).toEqual(['0x01', '0x02', ...Object.keys(JSON.parse(alloc))])
  },
)

test('a funded account signs each transfer, and only a good receipt counts', async () => {
  const sent: Transaction[] = []
  const answers: Record<string, object> = { eth_chainId: { result: '0x4d2' } }
  const server = createServer(async (request, response) => {
    const { method, params } = (await json(request)) as { method: string; params: string[] }
    if (method === 'eth_sendRawTransaction') sent.push(Transaction.from(params[0]))
    response.end(JSON.stringify(answers[method] ?? { result: null }))
  }).listen(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  const { addresses, usersAt } = await newWallets()
  const users = usersAt(async () => connect((server.address() as AddressInfo).port, '127.0.0.1'))
  const limits = { timeoutMs: 10_000, signal: new AbortController().signal }
  const hash = String(await users.send(limits))
  expect([sent[0]?.hash, sent[0]?.from, sent[0]?.chainId]).toEqual([hash, addresses[0], 1234n])
  for (const result of [null, { status: '0x0' }, { status: '0x1' }]) {
    answers['eth_getTransactionReceipt'] = { result }
    expect(await users.has(hash, limits)).toBe(result?.status === '0x1')
  }
  answers['eth_sendRawTransaction'] = { error: { message: 'txpool is full' } }
  for (const _ of addresses) expect(await users.send(limits)).toBeNull()
  answers['eth_sendRawTransaction'] = { error: { message: 'already known' } }
  expect(await users.send(limits)).toBe(sent[1]?.hash)
  expect(sent[addresses.length]?.nonce).toBe(1)
})
