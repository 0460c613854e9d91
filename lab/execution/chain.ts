import { spawnSync } from 'node:child_process'
import {
  appendFileSync,
  existsSync,
  fdatasyncSync,
  mkdirSync,
  openSync,
  readFileSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { writeAtomically } from '../../src/base/atomic-write.ts'
import { rethFiles } from '../../src/evnode/reth-network.ts'
import { type Block, blockHash } from './block.ts'

/** An embedded lab has no power cut, and its ten blocks a second cannot wait for the disk. */
const syncs = process.env['EVHA_CLIENT_SYNCS'] !== 'no'

/** The newest forkchoice. All values are hashes. */
export interface Forkchoice {
  readonly head: string
  readonly safe: string
  readonly finalized: string
}

/**
 * The blocks that a client knows, its chain by number, and its head. Everything is on the disk before the answer, so a
 * killed client comes back with its head. A flock on the directory allows one process at a time.
 */
export class Chain {
  readonly genesis: Block
  readonly #blocks = new Map<string, Block>()
  readonly #numbered: string[] = []
  /** The number of the block in which a transaction was last seen. */
  readonly #included = new Map<string, number>()
  readonly #files: { blocks: string; choice: string }
  readonly #written: number
  readonly #keeps: number
  #choice: Forkchoice

  /**
   * `keeps`: like a pruned client, it only has the genesis and this many blocks up to its head, and cannot go back to
   * any other.
   */
  constructor(datadir: string, genesis: Block, keeps = Number.POSITIVE_INFINITY) {
    const db = join(datadir, 'db')
    mkdirSync(db, { recursive: true, mode: 0o750 })
    hold(db)
    openSync(join(datadir, rethFiles.open), 'a', 0o600)
    this.genesis = genesis
    this.#keeps = keeps
    this.#files = { blocks: join(db, 'blocks.jsonl'), choice: join(db, 'forkchoice.json') }
    const first = blockHash(genesis)
    this.#blocks.set(first, genesis)
    this.#choice = { head: first, safe: first, finalized: first }
    for (const block of readBlocks(this.#files.blocks)) this.#blocks.set(blockHash(block), block)
    // Open while the client runs, like a database.
    this.#written = openSync(this.#files.blocks, 'a', 0o600)
    this.#choice = this.#readChoice()
    this.#number(this.head)
  }

  get head(): Block {
    return this.block(this.#choice.head) ?? this.genesis
  }

  get choice(): Forkchoice {
    return this.#choice
  }

  /** Any block the client knows, by its hash. */
  block(hash: string): Block | undefined {
    return this.#blocks.get(hash.toLowerCase())
  }

  /** A block of its chain, up to the head. */
  at(number: number): Block | undefined {
    const hash = this.#numbered[number]
    const block = hash === undefined ? undefined : this.#blocks.get(hash)
    return block !== undefined && this.isPruned(block) ? undefined : block
  }

  /** A block that the client has pruned: it neither returns it nor goes back to it. */
  isPruned({ number }: Block): boolean {
    return Number(number) > 0 && Number(number) <= Number(this.head.number) - this.#keeps
  }

  /** Whether a block of its chain has the transaction; a real client knows that by the sender's nonce. */
  hasSpent(transaction: string): boolean {
    const number = this.#included.get(transaction) ?? Number.POSITIVE_INFINITY
    return this.block(this.#numbered[number] ?? '')?.transactions.includes(transaction) === true
  }

  /** Adds a block, which joins the chain only through a forkchoice. */
  add(block: Block): void {
    const hash = blockHash(block)
    if (this.#blocks.has(hash)) return
    appendFileSync(this.#written, `${JSON.stringify(block)}\n`)
    // Else a power cut could leave a head without its block, which a real client's database rules out.
    if (syncs) fdatasyncSync(this.#written)
    this.#blocks.set(hash, block)
  }

  /**
   * Makes a known block the head: a later one, an earlier one, or one of another branch. This is how a node takes its
   * client back.
   */
  choose(choice: Forkchoice): void {
    const head = this.block(choice.head)
    if (head === undefined) throw new Error(`unknown head ${choice.head}`)
    writeAtomically(this.#files.choice, JSON.stringify(choice), { sync: false })
    this.#choice = choice
    this.#number(head)
  }

  #number(head: Block): void {
    this.#numbered.length = Number(head.number) + 1
    for (let block: Block | undefined = head; block !== undefined; block = this.block(block.parentHash)) {
      const hash = blockHash(block)
      if (this.#numbered[Number(block.number)] === hash) break
      this.#numbered[Number(block.number)] = hash
      for (const transaction of block.transactions) this.#included.set(transaction, Number(block.number))
    }
  }

  #readChoice(): Forkchoice {
    if (!existsSync(this.#files.choice)) return this.#choice
    const choice = JSON.parse(readFileSync(this.#files.choice, 'utf8')) as Forkchoice
    // Happens to files that were copied one after the other while a client wrote to both.
    if (this.block(choice.head) === undefined)
      throw new Error(`the database is corrupt: its head ${choice.head} is not among its blocks`)
    if (!this.#leadsToGenesis(choice.head)) throw new Error('the database was made with another genesis')
    return choice
  }

  #leadsToGenesis(head: string): boolean {
    let block = this.block(head)
    while (block !== undefined && Number(block.number) > 0) block = this.block(block.parentHash)
    return block === this.genesis
  }
}

/** A killed process may leave an incomplete last line, which was never acknowledged. */
function readBlocks(file: string): Block[] {
  if (!existsSync(file)) return []
  const text = readFileSync(file, 'utf8')
  const end = text.lastIndexOf('\n') + 1
  if (end < text.length) truncateSync(file, Buffer.byteLength(text.slice(0, end)))
  return text
    .slice(0, end)
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => JSON.parse(line) as Block)
}

/**
 * A child takes the flock on this process's descriptor of the directory, so it ends with this process, even after
 * SIGKILL.
 */
function hold(db: string): void {
  const fd = openSync(db, 'r')
  const taken = spawnSync('flock', ['-n', '3'], {
    stdio: ['ignore', 'ignore', 'ignore', fd],
    timeout: 10_000,
  })
  if (taken.status !== 0)
    throw new Error(
      `failed to open the database: storage directory is currently in use as read-write by another process: ${db}`,
    )
  writeFileSync(join(db, 'lock'), `${process.pid}\n`, { mode: 0o600 })
}
