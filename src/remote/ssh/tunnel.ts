import type { Duplex } from 'node:stream'
import { EvhaError, NoAnswer } from '../../base/errors.ts'
import { capture, drain } from '../capture.ts'
import { ChannelRefused, type Link } from './link.ts'
import { refused } from './refusals.ts'
import { execAs } from './session.ts'
import { sessions } from './sessions.ts'
import type { SshLimits, SshTarget } from './target.ts'

interface Address {
  readonly host: string
  readonly port: number
}

/**
 * A byte stream to an address as seen from the host. Throws EvhaError: `failed` when the port refuses, `unreachable`
 * when the link is lost.
 */
export async function openTunnel(
  target: SshTarget,
  link: Link,
  to: Address,
  limits: SshLimits,
  opening = link.forward(to.host, to.port),
): Promise<Duplex> {
  const failed = (why: string, cause?: unknown): EvhaError =>
    new EvhaError(
      {
        // A closed port is no fault of the host; a lost link is.
        kind: link.alive ? 'failed' : 'unreachable',
        message: `${target.name} cannot connect to ${to.host}:${to.port}: ${why}`,
        changedAnything: 'no',
        retryable: true,
        hint:
          cause instanceof ChannelRefused && cause.isProhibited
            ? `write AllowTcpForwarding local into the sshd_config of ${target.name}`
            : `check on ${target.name} that a process listens there: ss -ltn`,
      },
      { cause },
    )
  let timer: NodeJS.Timeout | undefined
  const late = new Promise<never>((_resolve, reject) => {
    timer = setTimeout(() => reject(new NoAnswer()), limits.connectTimeoutMs)
  })
  try {
    const channel = await Promise.race([opening, late])
    channel.on('error', () => {})
    return channel
  } catch (error) {
    void opening.then((channel) => channel.destroy()).catch(() => {})
    throw error instanceof EvhaError ? error : failed(error instanceof Error ? error.message : '', error)
  } finally {
    clearTimeout(timer)
  }
}

/** Tunnels that are sessions at one time. */
export const tunnelSessionsMax = 6

/** Prints a sign once it is connected. Whichever side closes first ends both directions. */
const connecting = `exec 3<> "/dev/tcp/$0/$1" || exit
printf +
{ cat; kill "$$"; } <&0 >&3 2>/dev/null &
exec cat <&3`

/** ssh2 frees a session only after its output has been read, and a stream without a listener may stop flowing. */
const discard = <T extends Duplex>(channel: T): T =>
  channel
    .removeAllListeners('readable')
    .on('data', () => {})
    .resume()

/** The tunnels of one host. Where its sshd forwards no ports, a command of the login connects in its place. */
export function tunnels(target: SshTarget, limits: SshLimits): (link: Link, to: Address) => Promise<Duplex> {
  const slots = sessions(tunnelSessionsMax)
  let forwards = true

  const byCommand = async (link: Link, { host, port }: Address): Promise<Duplex> => {
    const slot = await slots.take(limits.connectTimeoutMs)
    if (slot === undefined) throw noTunnel(target, 'all sessions for it are in use')
    const session = await execAs(
      link,
      ['env', 'LC_ALL=C', 'bash', '-c', connecting, host, String(port)],
      false,
    ).catch((error: unknown) => {
      slot()
      throw error instanceof ChannelRefused ? noTunnel(target, error.message) : error
    })
    const { channel, closed } = session
    void closed.then(slot)
    const said = capture(4_096)
    drain(channel.stderr, said)
    // An address that drops packets would keep the session for minutes.
    const timer = setTimeout(() => discard(channel.destroy()), limits.connectTimeoutMs)
    const isOpen = await new Promise<boolean>((resolve) => {
      const read = () => {
        if (channel.read(1) === null) return
        channel.off('readable', read)
        resolve(true)
      }
      channel.on('readable', read)
      void closed.then(() => resolve(false))
    })
    clearTimeout(timer)
    if (isOpen) {
      const destroy = channel.destroy.bind(channel)
      return Object.assign(channel, { destroy: (error?: Error) => discard(destroy(error)) })
    }
    const why = /\/dev\/tcp\/\S+: (.*)/.exec(said.text())?.[1]
    if (why !== undefined) throw new Error(why)
    if (session.exit() === undefined) throw new NoAnswer()
    throw noTunnel(target, said.text().trim().split('\n').at(-1) ?? '')
  }

  // The operator's own ssh never frees a refused channel, and ends at 16,384 of them. A command leaves nothing behind.
  const leaked = new WeakMap<Link, number>()
  const refusing = new Set<string>()
  const mayForward = (link: Link, address: string) =>
    forwards && (leaked.get(link) ?? 0) < limits.refusedTunnelsMax * (refusing.has(address) ? 1 : 4)

  const open = async (link: Link, to: Address) => {
    const address = `${to.host}:${to.port}`
    try {
      if (mayForward(link, address)) return await link.forward(to.host, to.port)
    } catch (error) {
      if (!(error instanceof ChannelRefused)) throw error
      if (link.hostKey === '') leaked.set(link, (leaked.get(link) ?? 0) + 1)
      refusing.add(address)
      if (!error.isProhibited) throw error
      forwards = false
    }
    const stream = await byCommand(link, to)
    refusing.delete(address)
    return stream
  }
  return (link, to) => openTunnel(target, link, to, limits, open(link, to))
}

const noTunnel = (target: SshTarget, why: string) =>
  refused(
    target,
    `its sshd forwards no ports, and bash could not connect in its place (${why})`,
    'install bash there, or write AllowTcpForwarding local into its sshd_config; then: systemctl reload ssh',
  )
