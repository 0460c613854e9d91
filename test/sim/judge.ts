import { signerPath } from '../../src/host/systemd/unit-files.ts'
import { roundMaxMs } from '../../src/steps/migrate/cutover/round.ts'
import { weighs } from './approvals.ts'
import type { Signed } from './chain.ts'
import type { Evha } from './evha.ts'
import { followed } from './followed.ts'
import type { SimHost } from './host.ts'
import type { SimNode } from './node.ts'
import type { Sim } from './sim.ts'

/** The age limit of the measurements behind a decision, plus the time to write the decision. */
const roundMs = roundMaxMs + 500

/** Checks for violations at the moment they happen. */
export class Judge {
  readonly #sim: Sim
  /** One sentence for each violation. */
  readonly broken: string[] = []
  #decision = 'absent'
  #openedMs = 0

  constructor(sim: Sim) {
    this.#sim = sim
  }

  say(sentence: string): void {
    if (this.broken.includes(sentence)) return
    this.broken.push(sentence)
    this.#sim.tell(`BROKEN: ${sentence}`)
  }

  /** A block was signed. */
  signed(node: SimNode, block: Signed): void {
    const { chain } = this.#sim
    if ((chain.signed.get(block.height)?.length ?? 0) > 1) this.say(`height ${block.height} is signed twice`)
    if (!node.fitsItsStore) this.say(`${node.name} signs on application state that does not fit its store`)
    for (const other of this.#sim.nodes())
      if (other !== node && other.writes) this.say(`two write at once: ${node.name} and ${other.name}`)
  }

  /** A member joined the others. Before the decision fewer than a quorum may run. */
  joined(node: SimNode): void {
    const { cluster } = this.#sim
    if (cluster.quorums > 1) this.say(`two clusters may write at once, ${node.name} made the second`)
    if (this.#decision.startsWith('committed')) return
    // A new chain has no sequencer that could come back, so it may begin without the host of the decision.
    if (this.#sim.runbook.newChain !== null && !this.#sim.source.up) return
    if (cluster.members.size >= this.#sim.quorum)
      this.say(
        `${cluster.members.size} Raft processes run before the decision, ${node.name} is the last of them`,
      )
  }

  /** A unit is asked to stop. If it is the sequencer's, the fence must be up. */
  stops(host: SimHost, unit: string): void {
    if (host !== this.#sim.source || unit !== host.spec.unit || !this.#decision.startsWith('open')) return
    if (this.#permit('single')) this.say('the sequencer is stopped while its unit could still be started')
  }

  fileChanged(host: SimHost, path: string, content: string | null): void {
    if (host !== this.#sim.source) return
    if (path === `${host.spec.paths.evha}/decision`) this.#decided((content ?? '').trim())
    if (path.endsWith('/permits/single') && this.#decision !== 'absent') this.#unfenced()
  }

  /** The operator is asked. The question must rest on what this same process has measured. */
  asked(gate: string, evha: Evha): void {
    if (evha.dead) return
    const records = followed(this.#sim, evha.workstation.disk)?.records ?? []
    const since = records.slice(records.findLastIndex((record) => record.type === 'resumed') + 1)
    if (!since.some((record) => record.type === 'outcome' && record.ok && record.step === weighs[gate]))
      this.say(`the operator is asked at the gate ${gate} upon evidence that an earlier process weighed`)
  }

  /** A recovery was approved: it ends the cluster without the decision file. */
  recovers(): void {
    this.#recovers = true
  }

  #recovers = false

  #decided(now: string): void {
    const before = this.#decision
    if (this.#recovers && now === '') {
      this.#decision = 'absent'
      return
    }
    if (now === before) return
    this.#decision = now
    const [was = '', ...wasKey] = before.split(' ')
    const [is = '', ...isKey] = now.split(' ')
    // Compares run and attempt; the epoch rises when another workstation takes the run over.
    const same = wasKey.slice(0, 2).join(' ') === isKey.slice(0, 2).join(' ')
    const rises = Number(isKey[2]) >= Number(wasKey[2])
    const legal =
      (is === was && same && rises) ||
      (is === 'open' && (was === 'absent' || (was === 'returned' && !same))) ||
      (is === 'committed' &&
        (was === 'open' ? same : was === 'absent' && this.#sim.runbook.newChain !== null)) ||
      (is === 'returned' && was === 'open' && same) ||
      (is === 'returned' && was === 'committed' && same && this.#rollsBack)
    if (!legal) this.say(`the decision goes from "${before}" to "${now}"`)
    if (is === 'open') this.#openedMs = this.#sim.timeline.now
    if (is === 'committed') this.#committed()
  }

  #rollsBack = false

  /** A rollback was approved, so the decision may be taken back from now on. */
  rollsBack(): void {
    this.#rollsBack = true
  }

  /** The point of no return. Its conditions must hold, or have held a moment ago. */
  #committed(): void {
    const { source, cluster, timeline, runbook } = this.#sim
    // A new chain has no old sequencer.
    if (runbook.newChain !== null) return
    if (!source.wasLocked(`${source.spec.home}/data/${source.spec.db}`, roundMs))
      this.say('it is decided while nobody holds the store of the sequencer')
    if (timeline.now - source.bootedMs > roundMs && source.bootedMs > this.#openedMs)
      this.say('it is decided although the sequencer rebooted in the window')
    if (this.#permit('single')) this.say('it is decided while the unit of the sequencer could be started')
    if (source.files.exists(signerPath(source.spec)))
      this.say('it is decided while whatever is started past the unit of the sequencer finds its key')
    const warm = new Set([...cluster.members].map((node) => node.host.name))
    for (const [name, leftMs] of cluster.leftMs) if (timeline.now - leftMs <= roundMs) warm.add(name)
    if (warm.size < this.#sim.quorum - 1)
      this.say(`it is decided while ${warm.size} nodes are warm, not ${this.#sim.quorum - 1}`)
  }

  /** The single sequencer may start again, so no member may run that evha can reach. */
  #unfenced(): void {
    const { cluster, unreached, strays } = this.#sim
    const running = [...cluster.members].filter((node) => !unreached.has(node.host) && !strays.has(node))
    // The dead-man switches act independently, and fewer than a quorum produce nothing.
    const byHand = ['abort.unfence', 'rollback.start'].includes(this.#sim.lastState)
    if (running.length >= (byHand ? 1 : this.#sim.quorum))
      this.say(`the sequencer gets its permit back while ${running.map((node) => node.name).join(', ')} runs`)
  }

  #permit(mode: string): boolean {
    const { files, spec } = this.#sim.source
    return (
      files.exists(`${spec.paths.evha}/permits/${mode}`) || files.exists(`${spec.paths.run}/permits/${mode}`)
    )
  }
}
