import { spawn } from 'node:child_process'
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { homedir, tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { exchange } from '../../src/evnode/rpc/exchange.ts'
import { offlineHeightArgv } from '../../src/evnode/store/store.ts'
import { copyChain, copyData } from '../lab/standin/copy-chain.ts'
import { briefFlush, memberFlags, type Place, placeFor, reaches, singleFlags } from '../lab/standin/place.ts'
import { lastLine, RunningNode } from '../lab/standin/running-node.ts'
import { until } from '../lab/standin/until.ts'
import { type Ended, outputOf } from '../output-of.ts'
import type { Case } from './case.ts'
import { NotReachable, type Outcome } from './observation.ts'
import type { RunningDa, Subject } from './subject.ts'

const patienceMs = 60_000
/** A port without a listener. */
const nobody = 'http://127.0.0.1:9'

type Env = Readonly<Record<string, string>>

/** Variables that change a node's configuration; the environment of the tests may have some of them. */
const misread = ['DA', 'DB_PATH', 'CLEAR_CACHE', 'NODE', 'RAFT', 'P2P', 'LOG', 'RPC', 'SIGNER', 'NO_COLOR']

function environment(subject: Subject, env: Env): NodeJS.ProcessEnv {
  const own = Object.entries(process.env).filter(([name]) => !misread.includes(name))
  return { ...Object.fromEntries(own), ...subject.env, ...env }
}

/**
 * A short-lived process of the real node leaves an empty memtable by chance, and the next start then fails
 * (node.md: Database files). Chance is no case.
 */
function removeEmptyMemtables(home: string): void {
  const dir = join(home, 'data', 'executor')
  if (!existsSync(join(dir, 'MANIFEST'))) return
  for (const name of readdirSync(dir).filter((one) => one.endsWith('.mem')))
    if (statSync(join(dir, name), { throwIfNoEntry: false })?.size === 0)
      rmSync(join(dir, name), { force: true })
}

/** The differences of a start from the usual one. */
export interface How {
  readonly env?: Env
  /** Another name of the command. */
  readonly alias?: string
  /** DA's address is only in the file. */
  readonly withoutDaFlag?: boolean
}

/** The ground for one case: scratch homes, processes of one kind of node, and DA. Everything is removed at its end. */
export class Ground {
  readonly subject: Subject
  readonly dir: string
  readonly passphraseFile: string
  readonly #running: RunningNode[] = []
  readonly #das: RunningDa[] = []
  readonly #words: [string, string][] = []
  #daAddress = nobody

  constructor(subject: Subject, dir: string) {
    this.subject = subject
    this.dir = dir
    this.passphraseFile = join(dir, 'passphrase')
    writeFileSync(this.passphraseFile, 'a passphrase\n', { mode: 0o600 })
  }

  /** Gives a working DA to all nodes that start later. */
  async withDa(): Promise<RunningDa> {
    return this.using(await this.subject.startDa(this.dir))
  }

  using<Da extends RunningDa>(da: Da): Da {
    this.#das.push(da)
    this.#daAddress = `http://127.0.0.1:${da.port}`
    return da
  }

  /** Runs a command of the node to its end. */
  async run(args: readonly string[], env: Env = {}): Promise<Ended> {
    const [binary, ...first] = this.subject.argv
    const child = spawn(binary, [...first, ...args], {
      cwd: this.dir,
      env: environment(this.subject, env),
      timeout: patienceMs,
      killSignal: 'SIGKILL',
    })
    return outputOf(child)
  }

  /** A home with its own chain and a block each 100 ms. */
  async newHome(name: string, ...flags: string[]): Promise<string> {
    const home = join(this.dir, name)
    const args = ['--home', home, '--chain_id', 'test-chain', '--evnode.node.aggregator=true']
    const rest = ['--evnode.signer.passphrase_file', this.passphraseFile, '--evnode.da.namespace', 'test-ns']
    const ended = await this.run(['init', ...args, ...rest, '--evnode.da.address', this.#daAddress, ...flags])
    if (ended.code !== 0) throw new Error(`init ended with ${ended.code}: ${lastLine(ended.stderr)}`)
    return home
  }

  /** Another node of the same chain: its genesis and signer, its data if requested, and its own node key. */
  async peerOf(home: string, name: string, { data = true } = {}): Promise<string> {
    const other = await this.newHome(name)
    copyChain(home, other, { data })
    return other
  }

  async place(home: string, name: string): Promise<Place> {
    const place = await placeFor(home, name)
    for (const [port, use] of [
      [place.rpcPort, 'rpc'],
      [place.p2pPort, 'p2p'],
      [place.raftPort, 'raft'],
    ] as const)
      this.#words.push([`${place.address}:${port}`, `<${name} ${use}>`])
    return place
  }

  start(home: string, flags: readonly string[], how: How = {}): RunningNode {
    const { env = {}, alias = 'start', withoutDaFlag = false } = how
    removeEmptyMemtables(home)
    const [binary, ...first] = this.subject.argv
    const args = [alias, '--home', home, '--evnode.signer.passphrase_file', this.passphraseFile]
    const da = withoutDaFlag ? [] : ['--evnode.da.address', this.#daAddress]
    const child = spawn(
      binary,
      [...first, ...args, ...da, ...briefFlush, '--evnode.log.format', 'json', ...flags],
      {
        cwd: this.dir,
        env: environment(this.subject, env),
      },
    )
    child.stdout.resume()
    const node = new RunningNode(child)
    this.#running.push(node)
    return node
  }

  /** A single sequencer at a place. */
  single(place: Place, ...flags: string[]): RunningNode {
    return this.start(place.home, [...singleFlags(place), ...flags])
  }

  /** The same with the node's usual flush, and a stand-in keeps all faults of the real node. */
  strictSingle(place: Place, ...flags: string[]): RunningNode {
    const all = [...singleFlags(place), '--evnode.da.max_submit_attempts', '30', ...flags]
    return this.start(place.home, all, { env: { EVHA_STANDIN_STRICT: '1' } })
  }

  /** A member of a cluster. */
  member(place: Place, members: readonly Place[], ...flags: string[]): RunningNode {
    return this.start(place.home, [...memberFlags(place, members), ...flags])
  }

  /** A chain from a single sequencer that was stopped cleanly, and places for members with equal stores. */
  async chain(
    count: number,
    height = 4,
    genesis: object = {},
  ): Promise<{ places: Place[]; last: number; lastHash: string }> {
    const home = await this.newHome('node-1')
    const file = join(home, 'config', 'genesis.json')
    writeFileSync(file, JSON.stringify({ ...JSON.parse(readFileSync(file, 'utf8')), ...genesis }))
    const first = await this.place(home, 'node-1')
    const single = this.single(first)
    await reaches(first, height)
    const code = await single.stop()
    if (code !== 0) throw new Error(`the single sequencer ended with ${code}: ${single.last}`)
    const places = [first]
    for (let k = 2; k <= count; k += 1)
      places.push(await this.place(await this.peerOf(home, `node-${k}`), `node-${k}`))
    return { places, last: single.produced.at(-1) ?? 0, lastHash: '' }
  }

  /** Replaces one stopped node's data with another's. */
  takeData(from: Place, to: Place): void {
    copyData(from.home, to.home)
  }

  /** Bootstraps the Raft directories one after the other, so that no two nodes ever meet. */
  async bootstrap(places: readonly Place[]): Promise<(number | null)[]> {
    const codes: (number | null)[] = []
    for (const place of places) {
      const node = this.member(place, places)
      await node.until('bootstrapped')
      codes.push(await node.stop())
    }
    return codes
  }

  /** The exit code of a node that exits by itself; rejects when it does not. */
  async ended(node: RunningNode): Promise<number | null> {
    await until('the end of a node', () => (node.isUp ? undefined : true))
    return node.ended()
  }

  /** Asks a stopped store for its height, as evha does. */
  offline(home: string): Promise<Ended> {
    removeEmptyMemtables(home)
    const [, ...args] = offlineHeightArgv({ binary: 'testapp', home })
    return this.run(args)
  }

  /** One raw question to a node's HTTP port. */
  async ask(place: Place, path: string, body?: unknown): Promise<{ status: number; text: string } | string> {
    const open = () =>
      new Promise<ReturnType<typeof connect>>((done, fail) => {
        const socket = connect(place.rpcPort, place.address, () => done(socket))
        socket.once('error', fail)
      })
    const answer = await exchange(open, {
      method: body === undefined ? 'GET' : 'POST',
      path,
      headers: { 'content-type': 'application/json' },
      ...(body === undefined ? {} : { body: JSON.stringify(body) }),
      timeoutMs: 20_000,
    })
    return answer.kind === 'answer' ? { status: answer.status, text: answer.body } : answer.kind
  }

  file(home: string, ...path: string[]): string {
    return readFileSync(join(home, ...path), 'utf8')
  }

  /** Removes everything that differs between runs: directories, addresses, ports. */
  plain(text: string): string {
    let said = text.replaceAll(this.dir, '<dir>').replaceAll(homedir(), '<user home>')
    for (const [word, stands] of this.#words) said = said.replaceAll(word, stands)
    said = said.replace(/localhost:\d+/g, 'localhost:<port>')
    return said
  }

  /**
   * Saves the processes' output in the directory of EVHA_CONFORMANCE_LOGS, because the scratch directory is removed.
   */
  keepLogs(thrown: unknown): void {
    const into = process.env['EVHA_CONFORMANCE_LOGS']
    if (into === undefined || into === '') return
    const told = this.#running.map(({ stderr }, k) => `--- process ${k}\n${stderr}`)
    writeFileSync(join(into, `${basename(this.dir)}.log`), `${String(thrown)}\n${told.join('\n')}`)
  }

  async end(): Promise<void> {
    await Promise.all(this.#running.map((node) => node.kill()))
    await Promise.all(this.#das.map((da) => da.close()))
  }
}

/** A ground for one case. */
export async function onGround<T>(subject: Subject, work: (ground: Ground) => Promise<T>): Promise<T> {
  const ground = new Ground(subject, mkdtempSync(join(tmpdir(), 'evha-conformance-')))
  try {
    return await work(ground)
  } catch (thrown) {
    ground.keepLogs(thrown)
    throw thrown
  } finally {
    await ground.end()
    rmSync(ground.dir, { recursive: true, force: true })
  }
}

export function outcomeOf(subject: Subject, { see }: Case): Promise<Outcome> {
  return onGround(subject, see).then(
    (observation) => ({ kind: 'seen', observation }),
    (thrown: unknown) => {
      const why = thrown instanceof Error ? thrown.message : String(thrown)
      return { kind: thrown instanceof NotReachable ? 'notReachable' : 'failed', why }
    },
  )
}

/** A place that must exist. */
export function at(places: readonly Place[], index: number): Place {
  const place = places[index]
  if (place === undefined) throw new Error(`there is no place ${index}`)
  return place
}
