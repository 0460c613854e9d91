// A DA and a member's RPC for the guard's own functions, with blobs that the real node wrote.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo, Server } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { onTestFinished } from 'vitest'
import { withLibraries } from '../../../src/base/shell-files.ts'
import { outputOf } from '../../output-of.ts'

export const recorded = (name: string) =>
  readFileSync(join(import.meta.dirname, '..', '..', 'fixtures', 'evnode', 'da', `${name}.json`), 'utf8')
export interface Blob {
  readonly namespace?: string
  readonly data: string
}
const blobsOf = (name: string) => (JSON.parse(recorded(name)) as { result: Blob[] }).result

/** Of the blocks 1 to 5. Only block 3 has transactions. */
export const headers = blobsOf('GetAll-8')
export const dataOf3 = blobsOf('GetAll-9').slice(0, 1)
export const chainId = /"chainId":"([^"]+)/.exec(recorded('block-2'))?.[1] ?? ''
/** The same blob with one byte of its content changed. */
export const forge = (blob: Blob): Blob => ({
  ...blob,
  data: Buffer.from(blob.data, 'base64').fill(7, 20, 21).toString('base64'),
})
export const refusal = (message: string) => ({ error: { code: 1, message } })

/** The member's last block is block 2. DA makes a block each second, and had height 150 at that time. */
const lastBlockSeconds = Number(/"time":"(\d{10})/.exec(recorded('block-2'))?.[1])

export interface Da {
  /** Answers of `blob.GetAll` by height. */
  readonly blobs: Readonly<Record<number, object>>
  /** Its network's head rises with each question, from 300 on, unless it is frozen. */
  readonly isFrozen?: boolean
  readonly localHead?: number
  readonly perSecondMax?: number
  /** Its answer to a submission. */
  readonly onSubmit?: object
  /** Its answer to a submission without blobs. */
  readonly onProbe?: object
  /** A proxy closes the connection of a larger POST. */
  readonly postMax?: number
  /** The transactions of the member's blocks, as base64 by height. */
  readonly txs?: Readonly<Record<number, string>>
  /** By account; '' is its own. */
  readonly balances?: Readonly<Record<string, number>>
  /** The member's counters. */
  readonly counters?: Readonly<Record<string, number>>
}

export async function listening(server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  return (server.address() as AddressInfo).port
}

export class FakeDa {
  /** The heights that were read, and what was submitted. */
  readonly read: number[] = []
  readonly submitted: unknown[][] = []
  readonly dir = mkdtempSync(join(tmpdir(), 'evha-guard-'))
  da: Da
  #head = 300
  #counted = { second: 0, requests: 0 }

  constructor(da: Da) {
    this.da = da
    mkdirSync(join(this.dir, 'config'))
    writeFileSync(join(this.dir, 'config', 'evnode.yaml'), '')
    onTestFinished(() => rmSync(this.dir, { recursive: true }))
  }

  readonly serve: RequestListener = async (request, response) => {
    if (Number(request.headers['content-length']) > (this.da.postMax ?? Infinity))
      return void request.socket.destroy()
    const body = (await json(request)) as { method: string; params: unknown[]; key: string; height: number }
    const tx = this.da.txs?.[body.height]
    if (tx !== undefined) return void response.end(JSON.stringify({ block: { data: { txs: [tx] } } }))
    const second = Math.floor(performance.now() / 1_000)
    if (request.url?.startsWith('/evnode')) return void response.end(this.#node(request.url, body.key))
    this.#counted = { second, requests: second === this.#counted.second ? this.#counted.requests + 1 : 1 }
    if (request.headers.authorization !== 'Bearer right') response.writeHead(401).end()
    else if (this.#counted.requests > (this.da.perSecondMax ?? Infinity)) response.writeHead(429).end()
    else response.end(JSON.stringify(this.#answer(body.method, body.params)))
  }

  #node(url: string, key: string): string {
    const namespace = `0x${Buffer.from(headers[0]?.namespace ?? '', 'base64').toString('hex')}`
    if (url.endsWith('GetBlock')) return recorded('block-2')
    if (url.endsWith('GetNamespace'))
      return JSON.stringify({ headerNamespace: namespace, dataNamespace: namespace })
    const counter = this.da.counters?.[key]
    if (counter === undefined) return 'datastore: key not found'
    const value = Buffer.alloc(8)
    value.writeBigUInt64LE(BigInt(counter))
    return JSON.stringify({ value: value.toString('base64') })
  }

  #answer(method: string, params: unknown[]): object {
    const [first] = params
    if (method === 'blob.Submit') {
      if (Array.isArray(first) && first.length === 0)
        return this.da.onProbe ?? refusal('state: no blobs provided')
      this.submitted.push(params)
      return this.da.onSubmit ?? { result: 400 }
    }
    if (method.startsWith('state.Balance')) {
      const amount = this.da.balances?.[String(first ?? '')]
      return amount === undefined
        ? refusal('not found')
        : { result: { denom: 'utia', amount: String(amount) } }
    }
    if (method === 'blob.GetAll') {
      this.read.push(Number(first))
      return this.da.blobs[Number(first)] ?? refusal('blob: not found')
    }
    if (method === 'header.NetworkHead' && this.da.isFrozen !== true) this.#head += 1
    const height = Number(
      first ?? (method === 'header.LocalHead' ? (this.da.localHead ?? this.#head) : this.#head),
    )
    const time = new Date((lastBlockSeconds + height - 150) * 1_000)
    return { result: { header: { height: String(height), time } } }
  }

  /** Runs commands of the guard, in a process that stands for the node too. */
  async run(commands: string, daUrl?: string, env: Readonly<Record<string, string>> = {}): Promise<string> {
    const port = await listening(createServer(this.serve))
    const program = withLibraries(`unit=u raftHost=127.0.0.1 raftPort=1
. guard-notes.sh
. guard-decide.sh
. guard-node.sh
. guard-compare.sh
. guard-republish.sh
. guard-access.sh
declare -A setting=([da.address]=${daUrl ?? `ws://127.0.0.1:${port}`} [da.auth_token]=right)
pid=$$ binary=/bin/true rpcHost=127.0.0.1 rpcPort=${port} daBlock=0 volatile=$0 home=$0 kept=$0/guard
now=1 role=follower askedTerm=2 budgetTerm=2 explained=0
say() { echo "$1"; }
log_for_member() { echo "$1"; }
${commands}`)
    const bash = spawn('bash', ['--norc', '-u', '-c', program, this.dir], {
      env: { PATH: process.env['PATH'], ...env },
    })
    const { stdout, stderr } = await outputOf(bash)
    return (stdout + stderr).trim()
  }
}
