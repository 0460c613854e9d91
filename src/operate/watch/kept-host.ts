import { type Command, reads, script } from '../../base/command.ts'
import { blocked, type EvhaError, failureOf, rethrowUnless } from '../../base/errors.ts'
import { hourMs } from '../../base/time-words.ts'
import { ageMs } from '../../check/watch/readings.ts'
import type { Outcome, Remote } from '../../remote/remote.ts'
import { SudoRefusal } from '../../remote/ssh/refusals.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { whyIn } from '../../step-kit/run-command.ts'
import type { Host } from '../../step-kit/step.ts'

/** A host may ban an address that is refused often, so the pause after a refusal doubles. */
const [pauseMinMs, pauseMaxMs] = [5_000, 300_000]

/** A script would take a file that it may not see for a missing one. These answer every user truly. */
const worksWithoutSudo = ({ argv: [program, verb] }: Command) =>
  program === 'true' || (program === 'systemctl' && verb === 'show')

const beatMs = 10_000
/** A lost host ends a heartbeat too, but the next question reports that host. */
const failedBeatsMax = 3

/** An sshd that sends nothing keeps the processes of a lost connection for two hours. */
const heartbeat = reads(
  'keep the host sending',
  script(
    'while sleep "$1" > /dev/null 2>&1 && echo; do :; done &\ncat > /dev/null\nkill "$!"',
    String(beatMs / 1_000),
  ),
  { timeoutMs: 24 * hourMs },
)

interface Logins {
  /** Reads the operator's ssh configuration again, so it finds a renewed certificate. */
  open(spec: NodeSpec): Promise<Remote>
  readonly needsSudo: boolean
  now(): number
  tell(text: string): void
}

/**
 * A host for weeks of watching. While its login fails, every question fails at once with that error, so a lost host
 * holds up no inspection. Only `tend` logs in again.
 */
export class KeptHost {
  readonly host: Host
  readonly #logins: Logins
  #remote: Remote
  #lost: EvhaError | null = null
  #hasSudo = true
  #pauseMs = 0
  #triedMs = 0
  /** When the last heartbeat ended; null while one runs. */
  #beatEndedMs: number | null = 0
  #failedBeats = 0

  constructor({ spec, remote }: Host, logins: Logins) {
    this.#remote = remote
    this.#logins = logins
    const current = () => this.#remote
    this.host = {
      spec,
      remote: {
        name: spec.name,
        get login() {
          return current().login
        },
        run: (command, signal) => this.#run(command, signal),
        stream: async (command, signal) => this.#usable(command).stream(command, signal),
        send: async (file, path, signal) => this.#usable().send(file, path, signal),
        tunnel: async (to) => this.#usable().tunnel(to),
        sshd: async () => this.#usable().sshd(),
        ready: (commands) => current().ready(commands),
        close: () => current().close(),
      },
    }
  }

  get access(): 'lost' | 'root' | 'without sudo' {
    if (this.#lost !== null) return 'lost'
    return this.#hasSudo ? 'root' : 'without sudo'
  }

  /** Logs in, if that is due. */
  async tend(signal: AbortSignal): Promise<void> {
    if (this.#triedMs !== 0 && this.#lost === null) void this.#beat()
    const dueMs = { lost: this.#pauseMs, 'without sudo': hourMs, root: this.#triedMs === 0 ? 0 : Infinity }
    if (ageMs(this.#triedMs, this.#logins.now()) < dueMs[this.access]) return
    const isSameLogin = this.access === 'root' || this.#lost?.kind === 'unreachable'
    let error = await this.#logIn(isSameLogin ? null : 'with sudo', signal)
    if (error instanceof SudoRefusal && !this.#logins.needsSudo && this.access !== 'without sudo')
      error = await this.#logIn('without sudo', signal)
    // A connection without sudo that still works outlives a login that has expired.
    if (error === null || this.access !== 'without sudo') this.#lost = error
    this.#triedMs = this.#logins.now()
    const isRefused = error !== null && error.kind !== 'unreachable'
    this.#pauseMs = isRefused ? Math.min(pauseMaxMs, 2 * Math.max(pauseMinMs, this.#pauseMs)) : pauseMinMs
  }

  async #beat(): Promise<void> {
    const { now } = this.#logins
    if (this.#remote.login === undefined || this.#beatEndedMs === null) return
    if (ageMs(this.#beatEndedMs, now()) < beatMs) return
    this.#beatEndedMs = null
    const why = await this.#remote
      .stream(heartbeat)
      .then(async ({ stdout, done }) => {
        stdout.on('data', () => {
          this.#failedBeats = 0
        })
        const end = await done
        return end.kind === 'finished' ? whyIn(end.stderr) || `exit ${end.exitCode}` : end.message
      })
      .catch((thrown: unknown) => failureOf(thrown).message)
    this.#beatEndedMs = now()
    if (++this.#failedBeats === failedBeatsMax)
      this.#logins.tell(
        `${this.host.spec.name}: the watcher's heartbeat does not start (${why}); after a lost connection its processes stay there for two hours`,
      )
  }

  /** With `fresh` a new connection takes the place of the old one, if it works. */
  async #logIn(fresh: 'with sudo' | 'without sudo' | null, signal: AbortSignal): Promise<EvhaError | null> {
    const { spec } = this.host
    const old = this.#remote
    let remote = old
    try {
      if (fresh !== null)
        remote = await this.#logins.open(
          fresh === 'with sudo' ? spec : { ...spec, ssh: { ...spec.ssh, sudo: false } },
        )
      await remote.run(reads('log in', ['true']), signal)
      this.#remote = remote
      if (fresh !== null) this.#hasSudo = fresh === 'with sudo'
      return null
    } catch (thrown) {
      rethrowUnless(thrown)
      return thrown
    } finally {
      if (remote !== old) await (this.#remote === old ? remote : old).close()
    }
  }

  async #run(command: Command, signal?: AbortSignal): Promise<Outcome> {
    const remote = this.#usable(command)
    try {
      return await remote.run(command, signal)
    } catch (thrown) {
      rethrowUnless(thrown, 'unreachable', 'refused', 'hostKey')
      if (remote === this.#remote) this.#lost = thrown
      throw thrown
    }
  }

  #usable(command?: Command): Remote {
    if (this.#lost !== null) throw this.#lost
    if (this.#hasSudo || command === undefined || worksWithoutSudo(command)) return this.#remote
    const { name } = this.host.spec
    throw blocked(`${name}: the login has no sudo`, `give the login on ${name} sudo`)
  }
}
