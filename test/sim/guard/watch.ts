import type { SimHost } from '../host.ts'
import type { Running } from '../programs.ts'

/** The verb `watch` of the guard: it runs beside one process of the member. */
export class Watch implements Running {
  readonly pid: number
  readonly #exited: (code: number | null) => void
  #gone = false

  constructor(host: SimHost, exited: (code: number | null) => void) {
    this.pid = host.nextPid()
    this.#exited = exited
    const node = host.systemd.service(host.spec.unit)?.process ?? null
    const isSingle = host.files.exists(`${host.spec.paths.evha}/permits/single`)
    if (node === null || isSingle) host.in(1, () => this.term())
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
}
