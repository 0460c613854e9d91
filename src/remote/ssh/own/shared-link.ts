// The channels of a connection that the operator's own ssh holds, over its control socket (OpenSSH's PROTOCOL.mux, in
// proxy mode). An `ssh` process for each channel would cost more than evha's whole part of the downtime.
import { connect } from 'node:net'
import { type Link, LinkGone, sessionOf } from '../link.ts'
import { message, packetBytes, type Send, SharedChannel, windowBytes } from './channel.ts'
import { encoded, type Field, Fields } from './wire.ts'

const mux = {
  hello: 1,
  version: 4,
  askPid: 0x10000004,
  pid: 0x80000005,
  askProxy: 0x1000000f,
  proxy: 0x8000000f,
}
const messageBytesMax = 256 * 1024

/** Rejects with LinkGone when ssh does not share its connection within `timeoutMs`, which also limits each opening. */
export function sharedLink(socketPath: string, timeoutMs: number): Promise<Link> {
  const socket = connect(socketPath)
  const channels = new Map<number, SharedChannel>()
  let [alive, isShared, pid, lastId] = [true, false, 0, 0]
  const send: Send = (type, ...fields) =>
    void socket.write(encoded(Buffer.concat([Buffer.from([0, type]), encoded(...fields)])))

  const lost = new Promise<void>((resolve) => {
    socket.on('error', () => undefined)
    socket.once('close', () => {
      alive = false
      for (const channel of channels.values()) {
        channel.emit('answer', new LinkGone('the connection was lost', true))
        channel.over()
      }
      resolve()
    })
  })

  /** `made` runs at once, because the command's first output may be in the same read. */
  const open = <T>(
    kind: string,
    to: readonly Field[],
    command: string | null,
    made: (channel: SharedChannel) => T,
  ) =>
    new Promise<T>((resolve, reject) => {
      if (!alive) return reject(new LinkGone('the connection is closed', false))
      const channel = new SharedChannel(send)
      const settle = (error?: Error) => {
        clearTimeout(timer)
        channel.removeAllListeners('answer')
        if (error === undefined) return resolve(made(channel))
        channel.destroy()
        reject(error)
      }
      const timer = setTimeout(
        settle,
        timeoutMs,
        new LinkGone('the host did not open a channel in time', true),
      )
      channel.once('answer', (error?: Error) => {
        if (error !== undefined || command === null) return settle(error)
        channel.once('answer', settle).tell(message.request, 'exec', true, command)
      })
      lastId += 1
      channels.set(lastId, channel)
      send(message.open, kind, lastId, windowBytes, packetBytes, ...to)
    })

  const end = () => {
    try {
      // Without a client ssh would stay for some seconds more.
      if (alive && pid > 0) process.kill(pid)
    } catch {
      // It has just ended by itself.
    }
    alive = false
    socket.destroy()
  }

  const link: Link = {
    get alive() {
      return alive
    },
    hostKey: '',
    lost,
    exec: (text) => open('session', [], text, sessionOf),
    forward: (host, port) => open('direct-tcpip', [host, port, '127.0.0.1', 0], null, (channel) => channel),
    end,
    destroy: end,
  }

  const hearChannel = (fields: Fields) => {
    const [, type, id] = [fields.byte(), fields.byte(), fields.number()]
    channels.get(id)?.hear(type, fields)
    if (type === message.close || type === message.notOpened) channels.delete(id)
  }

  return new Promise((resolve, reject) => {
    const timer = setTimeout(end, timeoutMs)
    void lost.then(() => {
      clearTimeout(timer)
      reject(new LinkGone('ssh does not share its connection; that needs OpenSSH 7.6', false))
    })
    const hearMaster = (fields: Fields) => {
      const [type] = [fields.number(), fields.number()]
      if (type === mux.pid) pid = fields.number()
      else if (type === mux.proxy) {
        isShared = true
        clearTimeout(timer)
        resolve(link)
      } else if (type !== mux.hello) end()
    }
    let held: Buffer = Buffer.alloc(0)
    socket.on('data', (bytes: Buffer) => {
      held = held.length === 0 ? bytes : Buffer.concat([held, bytes])
      while (held.length >= 4) {
        const length = held.readUInt32BE(0)
        if (length > messageBytesMax) return end()
        if (held.length < 4 + length) return
        const fields = new Fields(held.subarray(4, 4 + length))
        held = held.subarray(4 + length)
        try {
          if (isShared) hearChannel(fields)
          else hearMaster(fields)
        } catch (thrown) {
          if (!(thrown instanceof RangeError)) throw thrown
          return end()
        }
      }
    })
    socket.write(encoded(encoded(mux.hello, mux.version), encoded(mux.askPid, 1), encoded(mux.askProxy, 2)))
  })
}
