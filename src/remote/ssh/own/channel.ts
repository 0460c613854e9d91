import { Duplex, Readable } from 'node:stream'
import { ChannelRefused } from '../link.ts'
import type { Field, Fields } from './wire.ts'

/** RFC 4254, 9. */
export const message = {
  open: 90,
  opened: 91,
  notOpened: 92,
  window: 93,
  data: 94,
  stderr: 95,
  eof: 96,
  close: 97,
  request: 98,
  success: 99,
  failure: 100,
} as const

/** As OpenSSH's own. */
export const windowBytes = 2 * 1024 * 1024
export const packetBytes = 32 * 1024

export type Send = (type: number, ...fields: readonly Field[]) => void

/** One channel of an SSH connection as a stream, with its flow control. It emits `answer` for its opening and for a request. */
export class SharedChannel extends Duplex {
  readonly stderr = new Readable({ read: () => undefined })
  readonly #send: Send
  /** The host's number for it; undefined before it is open, and once evha has closed it. */
  #theirs: number | undefined
  #maySendBytes = 0
  #packetBytes = packetBytes
  #unsent: { bytes: Buffer; readonly done: () => void } | undefined
  /** Received, and not yet given back to the host's window. */
  #owedBytes = 0
  #isFull = false
  #hasEnded = false

  constructor(send: Send) {
    super({ autoDestroy: false, highWaterMark: 8 * packetBytes })
    this.#send = send
  }

  /** Sends a message of this channel, unless it is closed. */
  tell(type: number, ...fields: readonly Field[]): void {
    if (this.#theirs !== undefined) this.#send(type, this.#theirs, ...fields)
  }

  signal(name: string): void {
    this.tell(message.request, 'signal', false, name)
  }

  hear(type: number, fields: Fields): void {
    switch (type) {
      case message.opened:
        ;[this.#theirs, this.#maySendBytes] = [fields.number(), fields.number()]
        this.#packetBytes = Math.min(packetBytes, fields.number())
        // Its caller has stopped waiting.
        if (this.destroyed) this.#close()
        else this.emit('answer')
        return
      case message.notOpened: {
        const reason = fields.number()
        return void this.emit('answer', new ChannelRefused(fields.text(), reason))
      }
      case message.success:
        return void this.emit('answer')
      case message.failure:
        return void this.emit('answer', new ChannelRefused('Unable to exec'))
      case message.window:
        this.#maySendBytes += fields.number()
        this.#flush()
        return
      case message.stderr:
        fields.number()
        this.#take(this.stderr, fields.bytes())
        return
      case message.data:
        this.#take(this, fields.bytes())
        return
      case message.request:
        this.#requested(fields)
        return
      case message.eof:
        this.#endOutputs()
        return
      case message.close:
        this.over()
    }
  }

  /** The host has closed it, or the connection is lost. The output so far can still be read. */
  over(): void {
    this.#close()
    this.#endOutputs()
    // The last of stderr is read before `close`, as with ssh2.
    const close = () => setImmediate(() => this.destroy())
    if (this.readableEnded) close()
    else this.once('end', close)
  }

  #requested(fields: Fields): void {
    const [name, wantsAnswer] = [fields.text(), fields.byte() !== 0]
    if (name === 'exit-status') this.emit('exit', fields.number())
    else if (name === 'exit-signal') this.emit('exit', null, `SIG${fields.text()}`)
    // sshd's keepalive takes any answer.
    else if (wantsAnswer) this.tell(message.failure)
  }

  #take(into: Readable, bytes: Buffer): void {
    if (this.#hasEnded) return
    this.#owedBytes += bytes.length
    if (!into.push(bytes) && into === this) this.#isFull = true
    this.#giveBack()
  }

  #giveBack(): void {
    if (this.#isFull || this.#owedBytes < windowBytes / 4) return
    this.tell(message.window, this.#owedBytes)
    this.#owedBytes = 0
  }

  #flush(): void {
    const unsent = this.#unsent
    if (unsent === undefined) return
    while (this.#theirs !== undefined && unsent.bytes.length > 0) {
      const length = Math.min(unsent.bytes.length, this.#maySendBytes, this.#packetBytes)
      if (length === 0) return
      this.tell(message.data, unsent.bytes.subarray(0, length))
      this.#maySendBytes -= length
      unsent.bytes = unsent.bytes.subarray(length)
    }
    this.#unsent = undefined
    unsent.done()
  }

  #endOutputs(): void {
    if (this.#hasEnded) return
    this.#hasEnded = true
    this.stderr.push(null)
    this.push(null)
  }

  #close(): void {
    this.tell(message.close)
    this.#theirs = undefined
    this.#flush()
  }

  override _read(): void {
    this.#isFull = false
    this.#giveBack()
  }

  override _write(bytes: Buffer, _encoding: unknown, done: () => void): void {
    this.#unsent = { bytes, done }
    this.#flush()
  }

  override _final(done: () => void): void {
    this.tell(message.eof)
    done()
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#close()
    this.#endOutputs()
    done(error)
  }
}
