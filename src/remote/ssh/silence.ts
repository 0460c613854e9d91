// A busy host is silent for many seconds, but its kernel still accepts a connection at once. A lost host does neither.
import { connect } from 'node:net'
import type { Duplex } from 'node:stream'
import type { HostLimits, SshTarget } from './target.ts'

const acceptsWithinMs = 2_000

function accepts({ host, port }: SshTarget): Promise<boolean> {
  const socket = connect({ host, port, timeout: acceptsWithinMs }).unref()
  return new Promise<boolean>((resolve) => {
    socket.once('connect', () => resolve(true))
    socket.once('timeout', () => resolve(false))
    socket.once('error', () => resolve(false))
  }).finally(() => socket.destroy())
}

/** Calls `end` when the host of an open link is lost, or silent for longer than a busy one. */
export function watchSilence(target: SshTarget, limits: HostLimits, socket: Duplex, end: () => void): void {
  const { keepaliveIntervalMs: everyMs, keepaliveCountMax, pace } = limits
  const usualMs = everyMs * keepaliveCountMax
  // Counted in ticks, so that a pause of this process is no silence of the host.
  let ticks = 0
  socket.on('data', () => {
    ticks = 0
  })
  const tick = async () => {
    ticks += 1
    if (ticks <= keepaliveCountMax) return
    if (ticks * everyMs > pace.patienceMs(usualMs)) return end()
    // Only a jump host can dial the hosts behind it.
    if (ticks > keepaliveCountMax + 1 || target.through !== undefined) return
    if (!(await accepts(target)) && ticks > keepaliveCountMax) end()
  }
  const timer = setInterval(() => void tick(), everyMs).unref()
  socket.once('close', () => clearInterval(timer))
}
