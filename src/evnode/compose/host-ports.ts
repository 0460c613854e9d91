import { blocked } from '../../base/errors.ts'
import { hostPort } from '../../base/host-port.ts'
import { isPrivate, isWildcard, portOf } from '../config/listeners.ts'
import type { Container } from '../container.ts'

/** A socket of the host that leads to a port of another container. */
export interface ReachedPort {
  /** host:port on the host. */
  readonly listen: string
  readonly container: string
  readonly port: number
}

/** A socket of the host that leads into the sequencer's own container; a member listens there itself. */
export interface ForwardedPort {
  readonly listen: string
  /** host:port in the container's network. */
  readonly inside: string
}

/** A port at which other containers reach the sequencer by its name, and where a member answers it. */
export interface NamedPort {
  readonly port: number
  readonly target: string
}

const local = (listener: string) => listener.replace(/^(0\.0\.0\.0|\[::\])?:/, '127.0.0.1:')

/** Gives the ports that only Compose's network knows a place on the host, without a restart of any container. */
export class HostPorts {
  readonly reached: ReachedPort[] = []
  readonly forwarded: ForwardedPort[] = []
  readonly named: NamedPort[] = []
  readonly #taken: Set<number>
  readonly #container: Container
  readonly #address: string

  /** `busy`: ports on which something listens, or that a service declares. `address` is the host's for other hosts. */
  constructor(container: Container, address: string, busy: readonly number[]) {
    this.#container = container
    this.#address = address
    this.#taken = new Set(busy)
  }

  /** The same number, or one nearby. */
  #free(port: number): number {
    const nearby = Array.from({ length: 10 }, (_, k) => ((port + 10_000) % 64_000) + k)
    const free = [port, ...nearby].find((one) => !this.#taken.has(one))
    if (free === undefined)
      throw blocked(`no port near ${port} is free on the host`, 'ss -ltnp shows who listens on the host')
    this.#taken.add(free)
    return free
  }

  /** What only the project's containers reached must not become public. */
  get #isPublic(): boolean {
    return !isPrivate(this.#address) && this.#address !== '127.0.0.1'
  }

  /**
   * Where a member has a listener of the container: where Docker published it, or else at `host`. One on loopback was
   * never reached from outside, and stays.
   */
  own(listener: string, host: string): string {
    const port = portOf(listener)
    if (port === undefined || !isWildcard(listener)) return listener
    const { ports, names } = this.#container
    if (Object.keys(names).length === 0) return listener
    const published = ports.find(({ inside }) => inside === port)
    const listen =
      published === undefined
        ? this.forward(local(listener), host)
        : hostPort(published.address || '0.0.0.0', published.port)
    this.named.push({ port, target: local(listen) })
    return listen
  }

  /** The same for a listener that the other members use too. */
  shared(port: number): string {
    const { service, ports, names } = this.#container
    if (Object.keys(names).length > 0 && !ports.some(({ inside }) => inside === port))
      this.#refusePublic(service, port)
    return this.own(`0.0.0.0:${port}`, this.#address)
  }

  #refusePublic(service: string, port: number): void {
    if (this.#isPublic)
      throw blocked(
        `all members need ${service}:${port}, which is not published, and evha opens it on no public address such as ${this.#address}`,
        `name the host's private address after its login: ${this.#address}=ADDRESS; or publish the port under ports: of ${service}, which restarts that service`,
      )
  }

  forward(inside: string, host: string): string {
    const listen = hostPort(host, this.#free(portOf(inside) ?? 0))
    this.forwarded.push({ listen, inside })
    return listen
  }

  /** Where the host reaches a port of another container. `isShared`: the other members use it too. */
  other({ name, service, ports }: Container, port: number, isShared: boolean): string {
    const host = isShared ? this.#address : '127.0.0.1'
    const published = ports.find(({ inside }) => inside === port)
    const isOpen = ['0.0.0.0', '::', ''].includes(published?.address ?? '')
    if (published !== undefined && !(isShared && published.address.startsWith('127.')))
      return hostPort(isOpen ? host : published.address, published.port)
    const known = this.reached.find((one) => one.container === name && one.port === port)
    if (known !== undefined) return known.listen
    if (isShared) this.#refusePublic(service, port)
    const listen = hostPort(host, this.#free(port))
    this.reached.push({ listen, container: name, port })
    return listen
  }

  /**
   * A client announces the number of its own P2P port, so no other number would do. Without a private address the port
   * stays closed, and the client calls its peers itself.
   */
  peering({ name, ports }: Container, port: number): void {
    if (this.#isPublic) return
    if (this.#taken.has(port) || ports.some(({ inside }) => inside === port)) return
    this.reached.push({ listen: hostPort(this.#address, this.#free(port)), container: name, port })
  }
}
