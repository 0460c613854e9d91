import { homeOfStart } from '../../src/evnode/unit/unit.ts'
import { guardFiles } from '../../src/host/guard/member-guard.ts'
import { HostGround } from './ground.ts'
import { Watch } from './guard/watch.ts'
import type { SimHost } from './host.ts'
import { SimNode } from './node.ts'
import { Text } from './shell/ground.ts'
import { Shell } from './shell/run.ts'
import { isThrowawayHome, ThrowawayNode } from './throwaway-node.ts'

/** A supervised process. */
export interface Running {
  readonly pid: number
  /** SIGTERM. */
  term(): void
  /** SIGKILL. */
  kill(): void
  /** The host goes down. */
  vanish(): void
}

export interface Spawn {
  readonly argv: readonly string[]
  readonly invocation: string
  readonly isolated: boolean
  readonly exited: (code: number | null) => void
}

/** Starts the program of a unit or a detached job. Throws for a program without a model. */
export function spawn(host: SimHost, { argv, invocation, isolated, exited }: Spawn): Running {
  const [program = '', ...args] = argv
  const name = program.split('/').at(-1)
  if (args.includes('start') && isThrowawayHome(homeOfStart(argv, '/') ?? ''))
    return new ThrowawayNode(host, { argv, invocation, isolated, exited })
  if (name?.startsWith('testapp') && args.includes('start'))
    return new SimNode(host, argv, invocation, isolated, exited)
  if (name === 'flock' && args[0] === '-n' && args[2] === 'sleep')
    return new LockHolder(host, args[1] ?? '', exited)
  if (name === 'sleep') return new LockHolder(host, null, exited)
  if (args[0] === guardFiles(host.spec).program && args[1] === 'watch') return new Watch(host, exited)
  if (name === 'sh') return new Script(host, args, invocation, exited)
  throw new Error(`nobody has modelled the program ${argv.join(' ')}`)
}

/** `flock -n DIR sleep N`: the guard. */
class LockHolder implements Running {
  readonly pid: number
  readonly #host: SimHost
  readonly #exited: (code: number | null) => void
  #gone = false

  /** With `path` null it only sleeps. */
  constructor(host: SimHost, path: string | null, exited: (code: number | null) => void) {
    this.pid = host.nextPid()
    this.#host = host
    this.#exited = exited
    if (path !== null && !host.lock(path, this)) host.in(1, () => this.#end(1))
  }

  term(): void {
    this.#end(null)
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
    this.#host.unlock(this)
    this.#exited(code)
  }
}

/** A script as the main process of a unit. */
class Script implements Running {
  readonly pid: number
  readonly #stop: () => void
  #free: () => void = () => undefined
  #gone = false
  readonly #exited: (code: number | null) => void

  constructor(
    host: SimHost,
    args: readonly string[],
    invocation: string,
    exited: (code: number | null) => void,
  ) {
    this.pid = host.nextPid()
    this.#exited = exited
    const isText = args[0] === '-c'
    const script = isText ? args[1] : host.files.read(args[0] ?? '')
    const out = { write: (text: string) => host.log(invocation, `sh[${this.pid}]: ${text.trimEnd()}`) }
    const io = { stdin: { text: '' }, out, err: new Text(), files: new Map() }
    // A script without a wait ends before its starter has the process, so its end is reported a moment later.
    this.#stop = host.drive(
      (border) => {
        const shell = new Shell(new HostGround(host, border), args.slice(isText ? 3 : 1))
        this.#free = () => host.unlock(shell)
        return shell.script(host.sim.patch(script ?? 'exit 127'), io)
      },
      (code) => void host.in(1, () => this.#end(code)),
    )
  }

  term(): void {
    this.kill()
  }

  kill(): void {
    this.#stop()
    this.#free()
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
