import { connect } from 'node:net'
import { executionRpc } from '../../src/evnode/rpc/execution-rpc.ts'
import { nodeRpc } from '../../src/evnode/rpc/rpc.ts'
import { counters, holdMs, holdVariable, single } from '../../src/traffic/proxy-config.ts'
import type { StandInConfig, StandInTarget } from './config.ts'

/** Who produces, who is held, and the counters: what HAProxy keeps in its servers and variables. */
export class Routing {
  readonly config: StandInConfig
  readonly #variables = new Map<string, number>(counters.map((name) => [`proc.${name}`, 0]))
  readonly #producing = new Set<string>()
  readonly #underWay = new Map<string, number>()
  requests = 0

  constructor(config: StandInConfig) {
    this.config = config
  }

  /** The target for a request now; undefined while requests wait. */
  get target(): StandInTarget | undefined {
    return this.config.targets.find(({ name }) => this.#isOpen(name))
  }

  /** Asks every node for its role once. A known single sequencer is only asked whether it is alive. */
  async check(): Promise<void> {
    if (this.config.forWallets) return this.#checkClients()
    const [first, ...members] = this.config.targets
    await Promise.all(
      members.map(async ({ name, rpc }) => {
        const node = nodeRpc(async () => connect(rpc), { timeoutMs: 1_000 })
        const isSource = first?.rpc.host === rpc.host && first.rpc.port === rpc.port
        if (isSource && this.#producing.has(single) && (await node.netInfo()).kind === 'ok') return
        const role = await node.raftNode()
        this.#mark(name, role.kind === 'ok' && role.value.isLeader)
        if (isSource) this.#mark(single, role.kind === 'noRaft' && (await node.netInfo()).kind === 'ok')
      }),
    )
  }

  /** Counts a request that a target has, or with -1 its end. */
  underWay(name: string, by: 1 | -1): void {
    this.#underWay.set(name, (this.#underWay.get(name) ?? 0) + by)
  }

  count(name: (typeof counters)[number], next: (now: number) => number): void {
    this.#variables.set(`proc.${name}`, next(this.#variables.get(`proc.${name}`) ?? 0))
  }

  /** The answer to one command of HAProxy's socket. */
  answer(command: string): string {
    const [, variable = '', value] = /^[sg]et var (\S+)(?: (date\(0,ms\)|int\(0\)))?$/.exec(command) ?? []
    if (value !== undefined) this.#variables.set(variable, value === 'int(0)' ? 0 : Date.now())
    if (value !== undefined || /^(experimental-mode on|set server role-\S+ health down)$/.test(command))
      return ''
    if (variable === 'proc.digest') return `${variable}: type=str value=<${this.config.digest}>\n`
    if (variable !== '') return `${variable}: type=sint value=<${this.#variables.get(variable)}>\n`
    if (!command.startsWith('show stat')) return 'Unknown command\n'
    const rows = this.config.targets.map(
      ({ name }) => `chain,${name},${this.#underWay.get(name) ?? 0},${this.#isOpen(name) ? 'UP' : 'DOWN'}\n`,
    )
    return `# pxname,svname,scur,status\n${rows.join('')}chain,BACKEND,${this.requests},UP\n`
  }

  /** Takes any client near the head. Only the real proxy holds back an answer with an uncommitted block. */
  async #checkClients(): Promise<void> {
    const { targets } = this.config
    const answers = await Promise.all(
      targets.map(({ application: at }) =>
        executionRpc(async () => connect(at), { ...at, path: '/', tls: false }, { timeoutMs: 1_000 }).head(),
      ),
    )
    const heads = answers.map((one) => (one.kind === 'ok' ? one.value : Number.NEGATIVE_INFINITY))
    for (const [k, { name }] of targets.entries()) this.#mark(name, (heads[k] ?? 0) > Math.max(...heads) - 5)
  }

  #isOpen(name: string): boolean {
    return this.#producing.has(name) && Date.now() - (this.#variables.get(holdVariable(name)) ?? 0) >= holdMs
  }

  #mark(name: string, produces: boolean): void {
    if (produces) this.#producing.add(name)
    else this.#producing.delete(name)
  }
}
