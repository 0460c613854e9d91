import { spawn } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { built } from '../../cli/built.ts'
import { type Ended, outputOf } from '../../output-of.ts'
import { copyChain } from './copy-chain.ts'
import { briefFlush } from './place.ts'
import { lastLine, RunningNode } from './running-node.ts'
import { patienceMs } from './until.ts'

/** The built stand-in. */
export const standinMain = resolve(import.meta.dirname, '..', '..', '..', 'dist', 'lab', 'standin', 'main.js')
/** The same for the application with an execution client. */
export const evmMain = join(dirname(standinMain), 'evm.js')
/** The lines of each node in a failure. */
const toldLines = 25

/** Removes all processes and files of a stand-in test at its end. */
export async function withScratch(
  work: (scratch: Scratch) => Promise<void>,
  main = standinMain,
): Promise<void> {
  await built()
  const dir = mkdtempSync(join(tmpdir(), 'evha-standin-'))
  const scratch = new Scratch(dir, main)
  try {
    await work(scratch)
  } catch (thrown) {
    // On CI nobody can look at the nodes afterwards.
    if (thrown instanceof Error) thrown.message = `${thrown.message}\n\n${scratch.told()}`
    throw thrown
  } finally {
    await scratch.end()
    rmSync(dir, { recursive: true, force: true })
  }
}

/** npm sets the variable NODE, which hides a section of the node's configuration (node.md: Environment). */
const clean = { PATH: process.env['PATH'] ?? '', HOME: tmpdir(), LC_ALL: 'C' }

export type Env = Readonly<Record<string, string>>

export class Scratch {
  readonly dir: string
  readonly passphraseFile: string
  readonly #main: string
  readonly #running: RunningNode[] = []

  constructor(dir: string, main: string) {
    this.dir = dir
    this.#main = main
    this.passphraseFile = join(dir, 'passphrase')
    writeFileSync(this.passphraseFile, 'a passphrase\n', { mode: 0o600 })
  }

  /** A home with its own chain: a block each 100 ms, and DA at an address without a listener. */
  async newHome(name: string, ...flags: string[]): Promise<string> {
    const home = join(this.dir, name)
    const ended = await this.run(
      'init',
      '--home',
      home,
      '--chain_id',
      'test-chain',
      '--evnode.node.aggregator=true',
      '--evnode.signer.passphrase_file',
      this.passphraseFile,
      '--evnode.da.address',
      'http://127.0.0.1:9',
      '--evnode.da.namespace',
      'test-ns',
      ...flags,
    )
    if (ended.code !== 0) throw new Error(ended.stderr)
    return home
  }

  /** Another node of the same chain: its data, genesis and signer, but its own node key. */
  async peerOf(home: string, name: string, { data = true } = {}): Promise<string> {
    const other = await this.newHome(name)
    copyChain(home, other, { data })
    return other
  }

  /** Runs a command to its end. */
  async run(...args: string[]): Promise<Ended> {
    const child = spawn(process.execPath, [this.#main, ...args], {
      env: clean,
      timeout: patienceMs,
      killSignal: 'SIGKILL',
    })
    return outputOf(child)
  }

  /** Starts a node; `env` may set the stand-in's own switches. */
  start(home: string, flags: readonly string[], env: Env = {}): RunningNode {
    const child = spawn(
      process.execPath,
      [
        this.#main,
        'start',
        '--home',
        home,
        '--evnode.signer.passphrase_file',
        this.passphraseFile,
        '--evnode.signer.signer_path',
        join(home, 'config'),
        '--evnode.log.format',
        'json',
        ...briefFlush,
        ...flags,
      ],
      {
        env: { ...clean, EVHA_STANDIN_SPEED: '10', ...env },
      },
    )
    const node = new RunningNode(child)
    this.#running.push(node)
    return node
  }

  /** The height of a stopped store, from the rollback that must fail. */
  async offline(home: string): Promise<{ code: number | null; last: string }> {
    const { code, stderr } = await this.run('rollback', '--home', home, '--height', '18446744073709551615')
    return { code, last: lastLine(stderr) }
  }

  /** The last lines of every started node. */
  told(): string {
    const nodes = this.#running.map((node, k) => {
      const lines = node.stderr.trimEnd().split('\n').slice(-toldLines)
      return `--- process ${k}, ${node.isUp ? 'up' : 'ended'}\n${lines.map((line) => line.slice(0, 300)).join('\n')}`
    })
    return nodes.join('\n')
  }

  async end(): Promise<void> {
    await Promise.all(this.#running.map((node) => node.kill()))
  }
}
