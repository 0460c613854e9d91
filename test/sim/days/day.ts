import { expect } from 'vitest'
import { parseDocument, type YAMLSeq } from 'yaml'
import type { CheckReport, Report } from '../../../src/run/api.ts'
import { runbookFromText } from '../../../src/runbook/load.ts'
import { heldToSchema } from '../../json-held.ts'
import type { Ended } from '../../output-of.ts'
import { discard, mount, unwatched } from '../disk.ts'
import { Evha, type Workstation } from '../evha.ts'
import type { SimHost } from '../host.ts'
import type { SimNode } from '../node.ts'
import { execute } from '../remote.ts'
import type { Sim } from '../sim.ts'
import { workstation } from '../simulate.ts'
import { atEnd, atStart, install, type Part, type Parts } from './parts.ts'
import { Terminal } from './terminal.ts'

/** `said` has both outputs, without the line breaks that depend on the terminal. */
export type Typed = Ended & { readonly said: string }

export const unit = 'ev-node.service'
export const confirm = (...gates: string[]): string =>
  gates.map((gate) => `--confirm ${gate}=sim-chain`).join(' ')
export const toFinishGate = confirm('cutover', 'commit')
export const toTheEnd = confirm('cutover', 'commit', 'finish')

const lookMs = 100

/** An operator's day in a simulated world: the commands as they are typed, and what the hosts then do. */
export class Day {
  readonly sim: Sim
  /** The path that `RUNBOOK` stands for in a command. */
  readonly runbook: string
  /** The workstation at which the operator types. */
  at: Workstation
  readonly #first: Workstation
  readonly #workstations: Workstation[]
  readonly #terminal = new Terminal()
  readonly #begun: Evha[] = []

  constructor(sim: Sim) {
    this.sim = sim
    this.#first = workstation(sim, 'laptop')
    this.#workstations = [this.#first]
    this.at = this.#first
    this.runbook = `${mount(this.#first.disk, unwatched).path}/runbook.yaml`
    sim.unreached = this.at.cutFrom
  }

  /** Types a command to its end, with these parts in place of the real ones. */
  async type(line: string, parts: Parts = {}): Promise<Typed> {
    const evha = new Evha(this.sim, this.at, () => null)
    this.#begun.push(evha)
    // Each process has its own view of the state directory, so a printed one is out of date.
    const words = line.replace(/^evha | --state-dir \S+/g, '').split(' ')
    const args = [
      ...words.map((word) => (word === 'RUNBOOK' ? this.runbook : word)),
      '--state-dir',
      evha.stateDir,
    ]
    this.sim.tell(`${this.at.name} $ evha ${line}`)
    const restore = install(parts)
    const ended = await this.#terminal.run(evha, args).finally(restore)
    if (ended.code !== null) heldToSchema(args, ended.stdout)
    return { ...ended, said: `${ended.stdout} ${ended.stderr}`.replace(/\s+/g, ' ') }
  }

  /** The same for a command that must end with this exit code. */
  async expectExit(code: number, line: string, parts: Parts = {}): Promise<Typed> {
    const typed = await this.type(line, parts)
    expect(typed.code, `evha ${line}\n${typed.stdout.slice(0, 600)}\n${typed.stderr.slice(-1_500)}`).toBe(
      code,
    )
    return typed
  }

  /** The same with `--json`, for a command that prints the report of a run. */
  async run(code: number, line: string, parts: Parts = {}): Promise<Report & Pick<Typed, 'said'>> {
    const { stdout, said } = await this.expectExit(code, `${line} --json`, parts)
    return { ...(JSON.parse(stdout) as Report), said }
  }

  async check(code: number): Promise<CheckReport & { readonly blockers: CheckReport['findings'] }> {
    const typed = await this.type('check RUNBOOK --json')
    const report = JSON.parse(typed.stdout) as CheckReport
    const blockers = report.findings.filter(({ level }) => level === 'blocks')
    expect(typed.code, blockers.map(({ host, what }) => `${host}: ${what}`).join('\n')).toBe(code)
    return { ...report, blockers }
  }

  /** Types a command, and kills evha before a step or after it. */
  async killed(when: 'before' | 'after', step: string, line: string): Promise<void> {
    const part: Part = (when === 'before' ? atStart : atEnd)(() => this.kill())
    const { code, stderr } = await this.type(line, { [step]: part })
    expect(code, `evha ${line} did not come to ${step}\n${stderr}`).toBeNull()
  }

  /** SIGKILL for the command at work. The caller is part of that process, and so never continues. */
  kill(): Promise<never> {
    this.#begun.at(-1)?.kill()
    return new Promise(() => undefined)
  }

  pressCtrlC(): void {
    this.#terminal.send('SIGINT')
  }

  closesTerminal(): void {
    this.#terminal.send('SIGHUP')
  }

  /** The operator continues at a workstation that has only the runbook. Returns the one that was left. */
  movesOn(): Workstation {
    const left = this.at
    this.at = workstation(this.sim, 'desk')
    this.#workstations.push(this.at)
    this.sim.unreached = this.at.cutFrom
    return left
  }

  get runbookText(): string {
    return this.#first.disk.text('/runbook.yaml') ?? ''
  }

  /** Sets a key of the runbook, such as `window.budgetSeconds`. */
  set(key: string, value: unknown): void {
    const runbook = parseDocument(this.runbookText)
    runbook.setIn(key.split('.'), value)
    this.#first.disk.write('/runbook.yaml', String(runbook))
  }

  /** Lets the runbook name only these hosts, the first as the source. */
  names(...numbers: number[]): void {
    const all = parseDocument(this.sim.runbook.text).get('nodes') as YAMLSeq
    this.set(
      'nodes',
      numbers.map((k) => all.items[k - 1]),
    )
    this.set('source', `node-${numbers[0]}`)
    this.sim.quorum = runbookFromText(this.runbookText, this.runbook).quorum
  }

  host(name: string): SimHost {
    return this.sim.hosts.find((host) => host.name === name) ?? expect.fail(`there is no ${name}`)
  }

  node(name: string): SimNode {
    return this.sim.nodeOn(this.host(name)) ?? expect.fail(`no node runs on ${name}`)
  }

  /** The host whose node may sign now; '' for none. */
  get writer(): string {
    return this.sim.nodes().find(({ writes }) => writes)?.host.name ?? ''
  }

  /** Runs a command as root on a host. */
  on(name: string, script: string): Promise<Ended> {
    this.sim.tell(`${name} # ${script}`)
    return new Promise((resolve) => {
      execute(this.host(name), { argv: ['sh', '-c', script], says: script }, '', (code, stdout, stderr) =>
        this.sim.timeline.in(0, () => resolve({ code, stdout, stderr })),
      )
    })
  }

  /** The same for a command that must succeed. */
  async runOnHost(name: string, script: string): Promise<void> {
    const { code, stderr } = await this.on(name, script)
    if (code !== 0) throw new Error(`${name}: ${script}: exit ${code}: ${stderr}`)
  }

  isUp(name: string): boolean {
    return this.host(name).systemd.service(unit)?.isUp === true
  }

  /** Changes with each start of the host's node. */
  invocationOn(name: string): string {
    return this.host(name).systemd.service(unit)?.invocation ?? ''
  }

  get decision(): string {
    return this.sim.source.files.read(`${this.sim.source.spec.paths.evha}/decision`) ?? ''
  }

  /** The workstation no longer reaches these hosts; they still reach each other. */
  cutOff(...names: string[]): void {
    for (const name of names) this.at.cutFrom.add(this.host(name))
  }

  reconnect(): void {
    this.at.cutFrom.clear()
  }

  wait(ms: number): Promise<void> {
    return this.sim.timeline.wait(ms)
  }

  /** Fails the test unless the condition holds within this time. */
  async until(what: string, holds: () => boolean, withinMs = 30_000): Promise<void> {
    for (let ms = 0; ms < withinMs && !holds(); ms += lookMs) await this.wait(lookMs)
    expect(holds(), `${what} within ${withinMs} ms`).toBe(true)
  }

  get head(): number {
    return Math.max(0, ...this.sim.chain.signed.keys())
  }

  /** Waits for a new block. Returns who signed it. */
  async nextBlock(withinMs = 30_000): Promise<'the cluster' | `${string} alone`> {
    const { head } = this
    await this.until('a new block', () => this.head > head, withinMs)
    return this.node(this.writer).isSingle ? `${this.writer} alone` : 'the cluster'
  }

  async makesNoBlock(forMs: number): Promise<void> {
    const { head } = this
    await this.wait(forMs)
    expect(this.head, 'the head of the chain').toBe(head)
  }

  /** A migration without a fault, to its end or to the finish gate. */
  async migrated(to: 'finished' | 'at the finish gate' = 'finished'): Promise<Report> {
    const [code, gates] = to === 'finished' ? [0, toTheEnd] : [4, toFinishGate]
    return this.run(code, `migrate RUNBOOK ${gates}`)
  }

  /** `resume` brings the migration to its end, with every node in. */
  async resumedToTheEnd(): Promise<Report> {
    const report = await this.run(0, `resume ${toTheEnd}`)
    const nodesVoting = this.sim.hosts.length
    expect(report).toMatchObject({ outcome: 'migrated', nodesVoting, hashContinuity: true, forks: [] })
    expect(await this.nextBlock()).toBe('the cluster')
    return report
  }

  /** Frees what the simulation holds in this process. */
  end(): void {
    for (const evha of this.#begun) evha.forget()
    for (const { disk } of this.#workstations) discard(disk)
  }
}
