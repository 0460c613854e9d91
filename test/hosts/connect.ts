import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { connect, Socket } from 'node:net'
import { join } from 'node:path'
import type { Open } from '../../src/evnode/rpc/exchange.ts'

function childOf(pid: string): string {
  const [child = ''] = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ')
  if (child === '') throw new Error('the host is off')
  return child
}

/** The words with which nsenter enters a host's network. */
export function networkOf(dir: string, host: string): string[] {
  // The loop of `script/hosts boot` runs systemd-nspawn, and that runs the host's systemd.
  return ['--target', childOf(childOf(readFileSync(join(dir, 'm', `.${host}.pid`), 'utf8').trim())), '--net']
}

/** A relay exits after this long without a connection, and is used for half as long. */
const idleSeconds = 40
const relays = new Map<string, { readonly socket: Promise<string>; readonly usedMs: number }>()
let started = 0

async function startRelay(dir: string, network: readonly string[], to: string): Promise<string> {
  const socket = join(dir, `relay-${process.pid}-${++started}`)
  // The usual 256 are too few for users whose requests evha holds through a long downtime.
  const proxy = [
    '/lib/systemd/systemd-socket-proxyd',
    '--connections-max=4096',
    `--exit-idle-time=${idleSeconds}s`,
    to,
  ]
  const words = [
    ...network,
    'systemd-socket-activate',
    '--listen',
    socket,
    '-E',
    'SYSTEMD_LOG_LEVEL=crit',
    ...proxy,
  ]
  const child = spawn('nsenter', words, { stdio: ['ignore', 'ignore', 'pipe'] })
  // Its first line says that it listens.
  await Promise.race([once(child.stderr, 'data'), once(child, 'close')])
  child.unref()
  if (child.stderr instanceof Socket) child.stderr.unref()
  return socket
}

/** Connects from within a host's network. A login would need the host's cable, and a process for each request costs too much. */
export const connectOn =
  (dir: string, host: string, address: string, port: number): Open =>
  async () => {
    const [network, to] = [networkOf(dir, host), `${address}:${port}`]
    const key = [dir, ...network, to].join(' ')
    const known = relays.get(key)
    const isAlive = known !== undefined && Date.now() - known.usedMs < idleSeconds * 500
    const socket = isAlive ? known.socket : startRelay(dir, network, to)
    relays.set(key, { socket, usedMs: Date.now() })
    const stream = connect(await socket)
    await once(stream, 'connect').catch((thrown: unknown) => {
      relays.delete(key)
      throw thrown
    })
    return stream
  }
