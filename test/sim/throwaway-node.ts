import { homeOfStart } from '../../src/evnode/unit/unit.ts'
import type { SimHost } from './host.ts'
import type { Running, Spawn } from './programs.ts'

/** A binary with this text waits for DA at its stop, as v1.5.0 does. Its store takes no marks from evha. */
export const waitsForDa = 'waits for DA'

/** A binary with this text has other words for `reaper stopped`, and its store takes marks. */
export const rewordsItsStop = 'rewords its stop'

export const isThrowawayHome = (home: string): boolean => home.endsWith('/evha-trial/key')

/** The sequencer of a trial's throwaway chain. Its blocks are only numbers, because nobody else may see them. */
export class ThrowawayNode implements Running {
  readonly pid: number
  readonly #host: SimHost
  readonly #spawn: Spawn
  #height = 0
  #isStopping = false
  #isGone = false

  constructor(host: SimHost, spawn: Spawn) {
    this.pid = host.nextPid()
    this.#host = host
    this.#spawn = spawn
    host.in(100, () => this.#produce())
  }

  term(): void {
    if (this.#isStopping) return
    this.#isStopping = true
    const build = this.#host.files.read(this.#spawn.argv[0] ?? '') ?? ''
    const waits = build.includes(waitsForDa)
    this.#host.in(waits ? 10_000 : 100, () => {
      // So late that no stop of a good build is ended by a kill.
      if (!build.includes(rewordsItsStop)) this.#log('{"level":"info","message":"reaper stopped"}')
      this.#log(
        waits
          ? 'Error: shutdown timeout exceeded'
          : '{"level":"info","message":"full node halted successfully"}',
      )
      this.#end(waits ? 1 : 0)
    })
  }

  kill(): void {
    this.#end(null)
  }

  vanish(): void {
    this.#isGone = true
  }

  #produce(): void {
    if (this.#isStopping || this.#isGone) return
    const store = `${homeOfStart(this.#spawn.argv, '/')}/data/testapp`
    this.#host.files.makeDirs(store)
    this.#host.files.write(`${store}/height`, String(++this.#height))
    this.#log(`{"level":"info","height":"${this.#height}","txs":"0","message":"produced block"}`)
    this.#host.in(100, () => this.#produce())
  }

  #log(line: string): void {
    if (!this.#isGone) this.#host.log(this.#spawn.invocation, `testapp[${this.pid}]: ${line}`)
  }

  #end(code: number | null): void {
    if (this.#isGone) return
    this.#isGone = true
    this.#spawn.exited(code)
  }
}
