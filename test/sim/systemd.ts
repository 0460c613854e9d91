import { type ActiveState, afterExit, pathsHold } from '../../lab/systemd/unit-rules.ts'
import { environmentFiles } from '../../src/evnode/unit/environment.ts'
import { nodeCommand, parseUnit, type Unit, unitList, unitValue } from '../../src/evnode/unit/unit.ts'
import { recordPath } from '../../src/host/fence/member-fence.ts'
import { guardFiles } from '../../src/host/guard/member-guard.ts'
import { isFencedOut } from './fence.ts'
import { parentOf } from './files.ts'
import { before } from './guard/before.ts'
import type { SimHost } from './host.ts'
import { junk } from './node.ts'
import { type Running, spawn } from './programs.ts'

interface Loaded {
  readonly unit: Unit
  readonly fragment: string
  readonly dropIns: readonly string[]
  readonly texts: string
}

const parsedUnits = new Map<string, Unit>()

/** One unit in systemd's view. */
export class Service {
  readonly name: string
  loaded: Loaded
  active: ActiveState = 'inactive'
  result = 'success'
  status = 0
  /** Restarts by systemd since the last start by a command. */
  restarts = 0
  invocation = ''
  process: Running | null = null
  restartOff: (() => void) | null = null
  stopAsked = false
  runtimeOff: (() => void) | null = null

  constructor(name: string, loaded: Loaded) {
    this.name = name
    this.loaded = loaded
  }

  /** A value of its [Service] section. */
  setting(key: string): string | undefined {
    return unitValue(this.loaded.unit, 'Service', key)
  }

  get isUp(): boolean {
    return this.active !== 'inactive' && this.active !== 'failed'
  }
}

/** The part of systemd that evha uses: units, drop-ins, asserts, restarts, transient units. */
export class Systemd {
  readonly services = new Map<string, Service>()
  /** A fault: the kernel gives no unit a network of its own. */
  lacksNamespaces = false
  readonly #host: SimHost
  #invocations = 0

  constructor(host: SimHost) {
    this.#host = host
  }

  service(name: string): Service | null {
    const known = this.services.get(name)
    if (known !== undefined) return known
    const loaded = this.#read(name)
    if (loaded === null) return null
    const service = new Service(name, loaded)
    this.services.set(name, service)
    return service
  }

  reload(): void {
    for (const [name, service] of this.services) {
      const loaded = this.#read(name)
      if (loaded !== null) service.loaded = loaded
      else if (!service.isUp) this.services.delete(name)
    }
  }

  needsReload(service: Service): boolean {
    return (this.#read(service.name)?.texts ?? '') !== service.loaded.texts
  }

  /** True while the process with this number runs. */
  runs(pid: number): boolean {
    return [...this.services.values()].some(({ process }) => process?.pid === pid)
  }

  isEnabled(name: string): boolean {
    return this.#host.files.entry(this.#wants(name)) !== undefined
  }

  enable(name: string): void {
    this.#host.files.makeDirs(parentOf(this.#wants(name)))
    this.#host.files.symlink(`${this.#host.spec.paths.units}/${name}`, this.#wants(name))
  }

  disable(name: string): void {
    this.#host.files.remove(this.#wants(name))
  }

  /** '' when it was started, or the reason why systemctl refuses. */
  start(service: Service, restarts = 0): string {
    if (service.isUp) return ''
    service.restarts = restarts
    service.restartOff?.()
    service.restartOff = null
    const { unit } = service.loaded
    if (!pathsHold(unit, 'AssertPathExists', (path) => this.#host.files.exists(path)))
      return `Assertion failed on job for ${service.name}.`
    // A condition that does not hold is not a failure.
    if (!pathsHold(unit, 'ConditionPathExists', (path) => this.#host.files.exists(path))) return ''
    const argv = argvOf(unit)
    if (argv === null) return `Unit ${service.name} has no command.`
    const lacking = environmentFiles(unit).find(
      ({ path, optional }) => !optional && !this.#host.files.exists(path),
    )
    if (lacking !== undefined) return `Failed to load environment files: ${lacking.path}`
    if (this.lacksNamespaces && service.setting('PrivateNetwork') === 'yes')
      return 'Failed to set up network namespacing: Operation not permitted'
    const { program, guard } = guardFiles(this.#host.spec)
    const runs = (key: string, words: string) =>
      unitList(unit, 'Service', key).some((line) => line.endsWith(words))
    if (runs('ExecStartPre', recordPath(this.#host.spec)) && isFencedOut(this.#host))
      return `Job for ${service.name} failed because the control process exited with error code.`
    if (runs('ExecStartPre', `${program} before`)) before(this.#host)
    service.invocation = `${this.#host.bootId.slice(0, 16)}${String(++this.#invocations).padStart(16, '0')}`
    service.active = 'active'
    service.result = 'success'
    service.status = 0
    service.stopAsked = false
    service.process = spawn(this.#host, {
      argv,
      invocation: service.invocation,
      isolated: service.setting('PrivateNetwork') === 'yes',
      exited: (code) => this.#exited(service, code),
    })
    const watch = runs('ExecStartPost', ` start ${guard}`) ? this.service(guard) : null
    if (watch !== null) this.start(watch)
    const maxSeconds = service.setting('RuntimeMaxSec')
    if (maxSeconds !== undefined)
      service.runtimeOff = this.#host.in(Number(maxSeconds) * 1_000, () => this.stop(service))
    return ''
  }

  /** Asks the unit to end; `active` shows when it did. */
  stop(service: Service): void {
    if (service.isUp) this.#host.sim.judge.stops(this.#host, service.name)
    service.stopAsked = true
    service.restartOff?.()
    service.restartOff = null
    if (service.process === null) {
      if (service.active !== 'failed') service.active = 'inactive'
      return
    }
    service.active = 'deactivating'
    service.process.term()
  }

  kill(service: Service): void {
    service.process?.kill()
  }

  resetFailed(service: Service): void {
    if (service.active === 'failed') service.active = 'inactive'
  }

  vanish(): void {
    for (const service of this.services.values()) {
      service.process?.vanish()
      service.restartOff?.()
    }
    this.services.clear()
  }

  boot(): void {
    const { files, spec } = this.#host
    for (const name of files.list(parentOf(this.#wants('x')))) {
      const service = this.service(name)
      if (service !== null && files.exists(`${spec.paths.units}/${name}`)) this.start(service)
    }
  }

  #exited(service: Service, code: number | null): void {
    service.process = null
    service.runtimeOff?.()
    service.status = code ?? 9
    const signal = code === null ? 'SIGKILL' : null
    const { unit } = service.loaded
    const after = afterExit(unit, { code, signal, isAsked: service.stopAsked, isLate: false })
    service.result = after.result
    service.active = after.active
    if (!after.restarts) return
    service.active = 'activating'
    service.restartOff = this.#host.in(1_000, () => {
      service.restartOff = null
      service.active = 'inactive'
      if (this.start(service, service.restarts + 1) !== '') service.active = after.active
    })
  }

  #wants(name: string): string {
    return `${this.#host.spec.paths.units}/multi-user.target.wants/${name}`
  }

  #read(name: string): Loaded | null {
    const { files, spec } = this.#host
    const fragment = `${spec.paths.units}/${name}`
    const text = files.read(fragment)
    if (text === null) return null
    const dir = `${fragment}.d`
    const names = files.isDir(dir) ? files.list(dir).filter((one) => one.endsWith('.conf')) : []
    const dropIns = names.map((one) => ({ name: one, text: files.read(`${dir}/${one}`) ?? '' }))
    const texts = [text, ...dropIns.map((one) => `${one.name}\n${one.text}`)].join('\0')
    const known = parsedUnits.get(texts)
    const unit = known ?? parseUnit(text === junk ? '' : text, dropIns)
    if (known === undefined) parsedUnits.set(texts, unit)
    return { unit, fragment, dropIns: names.map((one) => `${dir}/${one}`), texts }
  }
}

function argvOf(unit: Unit): readonly string[] | null {
  const [line] = unitList(unit, 'Service', 'ExecStart')
  if (line === undefined) return null
  return /^\S*testapp /.test(line) ? nodeCommand(unit).argv : line.split(' ')
}
