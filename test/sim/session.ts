import type { Gate } from '../../src/base/names.ts'
import { leftOutIn } from '../../src/run/state/lost-hosts.ts'
import type { Workstation } from './evha.ts'
import { type Faults, type WorldKind, worldKinds } from './faults.ts'
import { followed } from './followed.ts'
import { finalState } from './judge-end.ts'
import { givenUp, type Later, laterIn, type shrinks } from './later.ts'
import type { Came, Operator, Verb, Wish } from './operator.ts'
import type { Random } from './random.ts'
import type { Sim } from './sim.ts'

/** The operator's choice when a rollback cannot see everything; the gate names all three. */
export type Choice = 'wait' | 'forward' | 'unseen'

/** The operator's aim. */
export type Goal =
  | 'migrate'
  | 'migrate and stay'
  | 'answer at the terminal'
  | 'abort'
  | 'abort in the window'
  | 'roll back'
  | 'two terminals'
  | typeof givenUp
  | typeof shrinks
  | Later

const turnsMax = 14
/** From this command on there are no faults, so a final state must be reached. */
const calmTurn = 6

interface Parts {
  readonly sim: Sim
  readonly operator: Operator
  readonly faults: Faults
  readonly laptop: Workstation
  /** The workstation that continues the run after the first command; by default the laptop. */
  readonly desk?: Workstation
  readonly goal: Goal
  readonly random: Random
  /** Only the planned faults happen. */
  readonly quiet: boolean
  /** The choice when a rollback cannot see everything; undefined when no choice is expected. */
  readonly choice?: Choice
  /** The event whenever the operator thinks; random by default. */
  readonly whileThinking?: WorldKind
}

/** The operator's commands, one after the other, until the run ends. */
export class Session {
  readonly #sim: Sim
  readonly #operator: Operator
  readonly #faults: Faults
  readonly #laptop: Workstation
  readonly #desk: Workstation | null
  /** The workstation that drives the run. */
  at: Workstation
  /** True when no host has the run, because the first workstation changed nothing. */
  #unknown = false
  readonly #goal: Goal
  /** The command after or instead of a migration. */
  readonly #later: Later | null
  readonly #random: Random
  readonly #quiet: boolean
  readonly #choice: Choice
  /** A rollback was refused while the cluster produced. */
  #wasRefused = false
  #isCalm = false
  commands = 0
  /** True when the run asked for a person at some time; the operator looked, and typed the named command. */
  human = false

  constructor({ sim, operator, faults, laptop, desk, goal, random, quiet, choice, whileThinking }: Parts) {
    this.#sim = sim
    this.#operator = operator
    this.#faults = faults
    this.#laptop = laptop
    this.#desk = desk ?? null
    this.at = laptop
    this.#goal = goal
    this.#later = laterIn(goal)
    this.#random = random
    this.#quiet = quiet
    this.#choice = choice ?? 'wait'
    faults.second = () => this.#second(random.pick(['pause', 'abort', 'resume', 'abort here']))
    if (quiet) return
    // The world continues while a person thinks.
    operator.thinks = (ms) => {
      if (whileThinking !== undefined || random.chance(0.3))
        sim.timeline.in(random.between(0, ms), () => this.#byItself(whileThinking))
    }
  }

  async work(): Promise<void> {
    const sim = this.#sim
    await sim.timeline.wait(2_500)
    let returns = 0
    if (!this.#quiet) this.#meanwhile()
    for (let turn = 0; turn < turnsMax; turn++) {
      if (turn === calmTurn) this.#calm()
      const verb = this.#verb(this.#standing.path, turn)
      const came = await this.#type(verb, turn)
      const { path: now, final } = this.#standing
      if (final) return this.#cleansLater().then(() => this.#wakesUp())
      this.#movesOn(verb, came)
      this.#wasRefused = came.kind === 'ended' && came.end.exitCode === 3
      if (now === 'needsHuman') this.human = true
      // After another workstation has continued past the commit, an abort is too late.
      if (
        now === 'gate.finish' &&
        (this.#goal === 'migrate and stay' || this.#goal === 'abort in the window')
      )
        return
      if (now === 'window.returned' && ++returns > 2) return
      await sim.timeline.wait(this.#pause(came))
    }
    const { path, says } = this.#standing
    sim.judge.say(`no final state is reached after ${turnsMax} commands: ${path}: ${says}`)
  }

  /** An abort names the hosts that it left out, and the command for the time when they are back. */
  async #cleansLater(): Promise<void> {
    const leftOut = leftOutIn(followed(this.#sim, this.at.disk)?.records ?? [])
    if (leftOut === null || leftOut.hosts.length === 0) return
    this.#calm()
    await this.#sim.timeline.wait(30_000)
    await this.#operator.type('abort', this.at, { confirms: [], answers: 'later', answersAfterMs: 100 })
  }

  /** Leaves the laptop as it is, whatever the result of its command. */
  #movesOn(verb: Verb, came: Came): void {
    const isRefused = came.kind === 'refused' && came.error.message.startsWith('no host of')
    // Hosts that only know the migration return that one.
    const isEarlier = this.#later !== null && came.kind !== 'killed' && this.#standing.path === 'nothing'
    if (verb === 'adopt' && (isRefused || isEarlier)) this.#unknown = true
    if (this.#desk === null || this.at === this.#desk) return
    this.at = this.#desk
    this.#sim.unreached = this.at.cutFrom
  }

  /** After the end the abandoned laptop wakes up, and must change nothing. */
  async #wakesUp(): Promise<void> {
    if (this.at === this.#laptop) return
    // A run that no host ever knew may begin when the hosts have no other one, and a cluster may be restarted at any
    // time.
    if (this.#unknown && (this.#later !== null || this.#decision === null)) return
    await this.#sim.timeline.wait(5_000)
    const { path } = finalState(this.#sim, this.#laptop)
    if (path === 'nothing') return
    // After a rollback, a run that has not finished its check inspects the hosts as a new migration would.
    if (this.#unknown && path === 'check' && !this.#committed) return
    const before = startsBy(this.#sim)
    const confirms = ['cutover', 'commit', 'finish', ...(this.#later === null ? [] : [this.#later])]
    await this.#operator.type('resume', this.#laptop, { confirms, answers: 'later', answersAfterMs: 100 })
    if (startsBy(this.#sim) !== before)
      this.#sim.judge.say('a laptop that was given up changed units or configs when all was over')
  }

  /** The tested run; the migration before it does not count. */
  get #standing(): Pick<ReturnType<typeof finalState>, 'path' | 'says' | 'final'> {
    const found = finalState(this.#sim, this.at)
    return found.procedure === (this.#later ?? 'migrate')
      ? found
      : { path: 'nothing', says: 'no run was begun', final: false }
  }

  #verb(path: string, turn: number): Verb {
    if (this.#later !== null) {
      if (path === 'nothing') return this.at === this.#laptop || this.#unknown ? this.#later : 'adopt'
      return path === 'needsHuman' || this.#goal === givenUp ? 'abort' : 'resume'
    }
    if (path === 'nothing') return this.at === this.#laptop || this.#unknown ? 'migrate' : 'adopt'
    // After a slow trial start the predicted window does not fit, and only a new run helps.
    if (path === 'gate.cutover' && turn > calmTurn + 2) return 'abort'
    if (path === 'needsHuman') return this.#committed ? 'rollback' : 'abort'
    const after = [
      'commit.start',
      'commit.rest',
      'verifyElection',
      'soak',
      'gate.finish',
      'gate.rollback',
      'finish',
    ]
    if (this.#goal === 'roll back' && (after.includes(path) || path.startsWith('rollback')))
      return path.startsWith('rollback') && turn % 2 === 0 ? 'resume' : 'rollback'
    if (this.#goal.startsWith('abort') && turn > 0 && !after.includes(path)) return 'abort'
    return 'resume'
  }

  async #type(verb: Verb, turn: number): Promise<Came> {
    this.commands++
    const random = this.#random
    if (this.#later !== null)
      return this.#operator.type(verb, this.at, {
        confirms: this.#goal === givenUp ? [] : [this.#later],
        answers: 'later',
        answersAfterMs: 100,
      })
    const all: Gate[] = ['cutover', 'commit', 'finish', 'rollback']
    const without = (...gates: Gate[]): Gate[] => all.filter((gate) => !gates.includes(gate))
    let confirms = without('rollback')
    let answers: Wish['answers'] = 'later'
    if (this.#goal === 'migrate and stay') confirms = without('finish', 'rollback')
    if (this.#goal === 'roll back') confirms = without('finish')
    if (this.#goal === 'abort in the window') {
      confirms = ['cutover']
      answers = 'declined'
    }
    if (this.#goal === 'answer at the terminal') {
      confirms = []
      answers = turn >= calmTurn ? 'approved' : random.pick(['approved', 'approved', 'declined', 'later'])
    }
    return this.#operator.type(verb, this.at, {
      // A fault may have stopped every member, and the judge does not look at finality.
      confirms: [...confirms, ...(confirms.includes('rollback') ? ['finality'] : []), ...this.#chosen()],
      answers,
      answersAfterMs: random.between(200, 12_000),
    })
  }

  /** The choice from the gate that cannot see everything, or from a refused rollback while the cluster runs. */
  #chosen(): string[] {
    if (this.#wasRefused && this.#choice !== 'wait') return ['unseen']
    const isAsked = finalState(this.#sim, this.at).path === 'gate.unseen'
    return isAsked && this.#choice !== 'wait' ? [this.#choice] : []
  }

  /** Events beside the first terminal. */
  #meanwhile(): void {
    const { timeline } = this.#sim
    const random = this.#random
    if (random.chance(0.5)) timeline.in(random.between(500, 30_000), () => this.#byItself())
    const times = this.#goal === 'two terminals' ? random.between(1, 3) : this.#goal === 'abort' ? 1 : 0
    for (let i = 0; i < times; i++)
      timeline.in(random.between(500, 14_000), () =>
        this.#second(
          this.#goal === 'abort' ? 'abort' : random.pick(['pause', 'abort', 'resume', 'abort here']),
        ),
      )
  }

  /** Another terminal on the same workstation, or another operator at the second workstation if there is one. */
  #second(what: 'pause' | 'abort' | 'resume' | 'abort here'): void {
    if (this.#desk !== null) {
      const wish: Wish = { confirms: ['cutover', 'commit'], answers: 'later', answersAfterMs: 100 }
      this.#operator
        .type('adopt', this.#desk, wish)
        .catch((thrown: unknown) => this.#sim.judge.say(`a second workstation fails: ${String(thrown)}`))
      return
    }
    if (what === 'pause' || what === 'abort') {
      this.#operator.asks(this.#laptop, what)
      return
    }
    const wish: Wish = { confirms: ['cutover', 'commit'], answers: 'later', answersAfterMs: 100 }
    this.#operator
      .type(what === 'resume' ? 'resume' : 'abort', this.#laptop, wish)
      .catch((thrown: unknown) => this.#sim.judge.say(`a second terminal fails: ${String(thrown)}`))
  }

  get #decision(): string | null {
    const { source } = this.#sim
    return source.files.read(`${source.spec.paths.evha}/decision`)
  }

  get #committed(): boolean {
    return this.#decision?.startsWith('committed') === true
  }

  #byItself(kind: WorldKind = this.#random.pick(worldKinds)): void {
    const { current } = this.#operator
    if (current !== null && !this.#isCalm) this.#faults.byItself(kind, current)
  }

  #pause(came: Came): number {
    const random = this.#random
    if (came.kind === 'killed') return random.pick([100, 1_000, 5_000, 20_000, 60_000])
    return random.between(500, 20_000)
  }

  /** Repairs links, hosts and disks for good. */
  #calm(): void {
    const sim = this.#sim
    sim.tell('from here on nothing goes wrong any more')
    this.#isCalm = true
    this.#faults.calm()
    for (const one of [this.#laptop, ...(this.#desk === null ? [] : [this.#desk])]) {
      one.cutFrom.clear()
      one.diskFull = false
    }
    for (const stray of sim.strays) stray.kill()
    for (const host of sim.hosts) {
      host.cutFrom.clear()
      host.slowness = 1
      host.diskLies = false
    }
    sim.cluster.changed({ host: sim.source })
  }
}

/** Everything that decides what a start runs: units, drop-ins and configs of all hosts. */
const startsBy = ({ hosts }: Sim): string =>
  hosts
    .flatMap(({ name, files, spec }) =>
      ['/etc', `${spec.home}/config`]
        .flatMap((dir) => files.below(dir))
        .map((path) => `${name} ${path} ${files.read(path)}`),
    )
    .join('\n')
