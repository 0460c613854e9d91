// A member's host in a temporary directory. It runs the guard's verbs as systemd would, and `watch` one round at a time.
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Duplex } from 'node:stream'
import { guardFiles } from '../../../../src/host/guard/member-guard.ts'
import type { NodeSpec } from '../../../../src/runbook/node-spec.ts'
import { type Ended, outputOf } from '../../../output-of.ts'
import { filterIn, nodeUser } from './filter.ts'
import { type Change, guardFor } from './program.ts'
import { ScriptedNode } from './scripted-node.ts'

export type PacketName = keyof ScriptedNode['packets']

const faked = [
  ...['systemctl', 'systemd-run', 'journalctl', 'logger', 'runuser', 'renice', 'docker'],
  ...['iptables', 'ip6tables'].flatMap((name) =>
    ['', '-legacy'].flatMap((backend) => ['', '-restore', '-save'].map((end) => name + backend + end)),
  ),
]
/** A leader executes and signs when a quorum has its second barrier (node.md: Raft log). */
const signing: readonly PacketName[] = ['secondBarrier', 'block', 'endOfBlock']
const roundsMax = 40
const bashErrors = /unbound variable|syntax error|command not found|bad substitution|^test: /m

interface Verb {
  readonly child: ChildProcess
  readonly ended: Promise<Ended>
  /** The seconds of each sleep that the guard asks for. */
  readonly sleeps: AsyncIterator<string>
  readonly wake: () => void
}

export class GuardedHost {
  readonly node = new ScriptedNode()
  /** The packets that may lead to a signature, if they could leave after any round since `elect`. */
  readonly leaked = new Set<PacketName>()
  /** How `watch` has ended; null while it runs. */
  guardCode: number | null = null
  readonly #dir = realpathSync(mkdtempSync(join(tmpdir(), 'evha-loop-')))
  readonly #running = new Set<Verb>()
  #guard: Verb | undefined
  #member: { readonly child: ChildProcess; readonly ended: Promise<unknown> } | undefined
  #starts = 0
  #centiseconds = 100_000
  #sleep = 0
  /** The time of the boot by the host's clock, in seconds since the epoch. */
  bootedAt = 1_800_000_000

  /** Runs a scenario on a new host, and leaves nothing behind. */
  static async run(scenario: (host: GuardedHost) => Promise<void>, change: Change = (same) => same) {
    const host = new GuardedHost()
    try {
      await host.#install(change)
      await scenario(host)
    } finally {
      await host.#remove()
    }
  }

  // Paths are relative to the host's directory. The guard's files are in `run/guard` and `lib/guard`.

  path(file: string): string {
    return join(this.#dir, file)
  }

  has(file: string): boolean {
    return existsSync(this.path(file))
  }

  read(file: string): string {
    return this.has(file) ? readFileSync(this.path(file), 'utf8').trim() : ''
  }

  write(file: string, content: string | number | Buffer = ''): void {
    mkdirSync(dirname(this.path(file)), { recursive: true })
    writeFileSync(this.path(file), Buffer.isBuffer(content) ? content : `${content}\n`)
  }

  delete(file: string): void {
    rmSync(this.path(file), { recursive: true, force: true })
  }

  /** Puts programs.sh on the PATH under this name. */
  fake(program: string): void {
    symlinkSync(join(import.meta.dirname, 'programs.sh'), this.path(`bin/${program}`))
  }

  /** A line of the member's present process. */
  log(line: string): void {
    appendFileSync(this.path(`journal/${this.#starts}`), `${line}\n`)
  }

  flushTables(): void {
    this.delete('tables')
    mkdirSync(this.path('tables'))
  }

  get uptime(): number {
    return Math.floor(this.#centiseconds / 100)
  }

  /** The packets that the host's filter lets pass now. */
  get passing(): PacketName[] {
    const passes = filterIn(this.path('tables'))
    return Object.entries(this.node.packets).flatMap(([name, one]) =>
      passes(one) ? [name as PacketName] : [],
    )
  }

  /** Why the member stays out of elections, as `check` reads it. */
  get absence(): string | undefined {
    return this.read('run/guard/status').split(' ')[2]
  }

  /** Runs a verb that ends by itself. */
  async verb(verb: 'before' | 'after' | 'try'): Promise<Ended> {
    const { ended } = this.#spawn(verb)
    return unlessBroken(await ended)
  }

  /** A process with the member's flags, which only a signal ends. */
  async startMember(): Promise<void> {
    await this.#endMember()
    const child = spawn('sh', ['-c', 'read -r _', 'node', ...this.node.flags], {
      stdio: ['pipe', 'ignore', 'ignore'],
    })
    this.#member = { child, ended: once(child, 'exit') }
    this.#starts += 1
    this.write('main-process', `MainPID=${child.pid}\nInvocationID=${this.#starts}`)
    this.write(`journal/${this.#starts}`)
  }

  /** Ends the member's process, if the guard has not. Returns the guard's signal, or null. */
  async signalOfGuard(): Promise<string | null> {
    await this.#endMember()
    return this.#member?.child.signalCode ?? null
  }

  /** Starts `watch`, and lets it make its first round. */
  async watch(): Promise<void> {
    this.#guard = this.#spawn('watch')
    this.guardCode = null
    await this.#awaitSleep()
    await this.rounds(1)
  }

  async stopGuard(): Promise<void> {
    if (this.#guard !== undefined) await this.#kill(this.#guard)
    this.#guard = undefined
  }

  /** The member wins an election, and `leaked` begins anew. */
  async elect(options?: { readonly leads: boolean }): Promise<void> {
    await this.node.win(options)
    this.leaked.clear()
  }

  /** Each round takes as long as the guard has asked to sleep. */
  async rounds(count: number): Promise<void> {
    for (let k = 0; k < count && this.guardCode === null; k++) {
      this.#setClock(this.#centiseconds + this.#sleep)
      this.#guard?.wake()
      await this.#awaitSleep()
    }
  }

  /** One round, at the beginning of a later second. */
  async later(seconds: number): Promise<void> {
    this.#setClock(100 * (this.uptime + seconds))
    this.#sleep = 0
    await this.rounds(1)
  }

  /** Rounds at the guard's own pace until it exits. The scenario then asserts how it has. */
  async toTheEnd(): Promise<void> {
    await this.rounds(roundsMax)
  }

  async #awaitSleep(): Promise<void> {
    if (this.#guard === undefined) throw new Error('no guard runs')
    const { done, value } = await this.#guard.sleeps.next()
    if (done === true) this.guardCode = unlessBroken(await this.#guard.ended).code ?? -1
    else this.#sleep = Math.round(100 * Number(value))
    for (const name of this.passing) if (signing.includes(name)) this.leaked.add(name)
  }

  #setClock(centiseconds: number): void {
    this.#centiseconds = centiseconds
    this.write('uptime', `${(centiseconds / 100).toFixed(2)} 0.00`)
    this.write('wall', this.bootedAt + this.uptime)
  }

  get #spec(): NodeSpec {
    const { raft, rpcPort } = this.node
    return {
      name: 'node-1',
      ssh: { host: raft.host },
      address: raft.host,
      binary: '/bin/false',
      home: this.path('home'),
      unit: 'evha-loop-test.service',
      db: 'testapp',
      rpc: { host: raft.host, port: rpcPort },
      raftDir: this.path('home/raft'),
      raftPort: raft.port,
      paths: { units: this.path('units'), evha: this.path('lib'), run: this.path('run') },
    }
  }

  get dropIn(): string {
    return guardFiles(this.#spec).dropIn.slice(this.#dir.length + 1)
  }

  async #install(change: Change): Promise<void> {
    await this.node.listen()
    for (const dir of ['bin', 'tables', 'journal', 'home/raft', 'home/data'])
      mkdirSync(this.path(dir), { recursive: true })
    for (const program of faked) this.fake(program)
    this.write(this.dropIn)
    this.write('node-user', `User=${nodeUser}\nUID=[not set]`)
    const [files, texts] = [guardFiles(this.#spec), guardFor(this.#spec, change)]
    mkdirSync(dirname(files.program), { recursive: true })
    writeFileSync(files.program, texts.program)
    writeFileSync(files.values, `${texts.values}\n`)
    // `before` and `after` have no process whose flags they could read.
    this.write('home/config/evnode.yaml', `raft:\n  peers: ${this.node.flags[0]?.split('=')[1]}`)
    this.node.openLog(this.path('home/raft/raft-log.db'))
    this.#setClock(this.#centiseconds)
  }

  #spawn(name: string): Verb {
    const child = spawn('bash', [guardFiles(this.#spec).program, name], {
      // Each job of the guard inherits the last one, so it closes when all of them have ended.
      stdio: ['ignore', 'pipe', 'pipe', 'ignore', 'ignore', 'pipe'],
      detached: true,
      env: {
        PATH: `${this.path('bin')}:${process.env['PATH']}`,
        HOST: this.#dir,
        LOG_IS_READ: `http://127.0.0.1:${this.node.rpcPort}/log-is-read`,
      },
    })
    const clock = (child.stdio as unknown as Duplex[])[5]?.on('error', () => {})
    if (clock === undefined) throw new Error('the guard has no clock')
    const verb: Verb = {
      child,
      ended: outputOf(child).finally(() => this.#running.delete(verb)),
      sleeps: createInterface(clock)[Symbol.asyncIterator](),
      wake: () => clock.write('\n'),
    }
    this.#running.add(verb)
    return verb
  }

  async #kill(verb: Verb): Promise<void> {
    try {
      if (this.#running.has(verb) && verb.child.pid !== undefined) process.kill(-verb.child.pid, 'SIGKILL')
    } catch {
      // Its last process has just ended.
    }
    unlessBroken(await verb.ended)
  }

  async #endMember(): Promise<void> {
    this.#member?.child.stdin?.destroy()
    await this.#member?.ended
  }

  /** The directory goes last: without it a job of the guard would find the machine's real programs. */
  async #remove(): Promise<void> {
    const ends = await Promise.allSettled([...this.#running].map((verb) => this.#kill(verb)))
    await this.#endMember()
    this.node.close()
    rmSync(this.#dir, { recursive: true })
    for (const end of ends) if (end.status === 'rejected') throw end.reason
  }
}

/** An error of Bash is no failed assertion, so it kills no mutant. */
function unlessBroken(ended: Ended): Ended {
  if (bashErrors.test(ended.stderr)) throw new Error(`the guard is broken: ${ended.stderr}`)
  return ended
}
