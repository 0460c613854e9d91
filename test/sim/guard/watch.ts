import { heightOf } from '../chain.ts'
import type { SimHost } from '../host.ts'
import { SimNode } from '../node.ts'
import { storeUpTo } from '../node-disk.ts'
import type { Running } from '../programs.ts'
import { forget, isNoted, isSingle, note } from './notes.ts'

/** The real guard looks more often, and needs time for each look. */
const tickMs = 500
const staleMaxMs = 2_000
const shutdownMaxMs = 3_000

/** A model of the guard's filter, checkpoint and catch-up (src/evnode/guard), beside one process of the member. */
export class Watch implements Running {
  readonly pid: number
  readonly #host: SimHost
  readonly #exited: (code: number | null) => void
  #gone = false
  #checked = 0
  #ticks = 0
  #isAllowed = false
  #staleMs = 0
  #closedMs = 0

  constructor(host: SimHost, exited: (code: number | null) => void) {
    this.pid = host.nextPid()
    this.#host = host
    this.#exited = exited
    const node = host.systemd.service(host.spec.unit)?.process
    if (!(node instanceof SimNode) || isSingle(host)) {
      host.in(1, () => this.term())
      return
    }
    note(host, 'booted')
    note(host, 'filter')
    if (isNoted(host, 'catch-up')) node.isCutOff = true
    forget(host, 'catch-up')
    host.in(1, () => this.#look(node))
  }

  term(): void {
    this.#end(0)
  }

  kill(): void {
    this.#end(null)
  }

  vanish(): void {
    this.#gone = true
  }

  #end(code: number | null): void {
    if (this.#gone) return
    this.#gone = true
    this.#exited(code)
  }

  #look(node: SimNode): void {
    if (node.gone) this.term()
    if (this.#gone) return
    if (node.isCutOff) this.#catchUp(node)
    else if (node.answers) this.#compare(node)
    else if (this.#isAllowed) {
      this.#closedMs += tickMs
      if (this.#closedMs > shutdownMaxMs && this.#mayEnd(node, 'it hangs')) node.kill()
    }
    this.#host.in(tickMs, () => this.#look(node))
  }

  #compare(node: SimNode): void {
    const host = this.#host
    // The real guard syncs once a second.
    const stored = this.#ticks++ % 2 === 0 ? this.#checkpoint(node) : heightOf(node.store)
    const logged = node.raft?.height ?? 0
    if (!node.writes) this.#staleMs = 0
    if (!node.writes || this.#isAllowed) return
    if (stored >= logged) {
      this.#isAllowed = true
      note(host, 'led')
      forget(host, 'filter')
      forget(host, 'failures')
      return
    }
    this.#staleMs += tickMs
    if (this.#staleMs <= staleMaxMs) return
    if (logged > stored + 1 || isNoted(host, 'failures')) note(host, 'catch-up')
    note(host, 'failures')
    if (this.#mayEnd(node, `it leads with block ${stored} in its store and ${logged} in its log`)) node.term()
  }

  /** Raft may never have committed the last block, unless a barrier follows it or a peer has stored it. */
  #catchUp(node: SimNode): void {
    const { raft } = node
    if (raft === null || node.stopping) return
    const { chain, cluster } = this.#host.sim
    const isStored = [...cluster.members].some((peer) => heightOf(peer.store) >= raft.height)
    node.applyUpTo(storeUpTo(chain.store(raft.store), raft.height - (raft.endsInBarrier || isStored ? 0 : 1)))
    this.#host.sim.tell(
      `the guard reconnects ${node.name}: it has caught up to block ${this.#checkpoint(node)}`,
    )
    node.isCutOff = false
    cluster.joined(node)
  }

  #checkpoint(node: SimNode): number {
    const stored = heightOf(node.store)
    if (stored > this.#checked) note(this.#host, 'checkpoint', stored)
    this.#checked = stored
    return stored
  }

  /** A stop by systemd has its own limit. */
  #mayEnd(node: SimNode, why: string): boolean {
    const { systemd, spec, sim } = this.#host
    if (systemd.service(spec.unit)?.active !== 'active') return false
    sim.tell(`the guard ends ${node.name}: ${why}`)
    return true
  }
}
