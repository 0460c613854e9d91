import type { Socket } from 'node:net'
import { Incomplete, Unpacker } from './format/msgpack.ts'

/** One TCP connection of Raft. Its messages have no length and no number, so they are read one after the other. */
export class Connection {
  readonly #socket: Socket
  #unread: Buffer = Buffer.alloc(0)
  #ended: Error | undefined
  #wake: () => void = () => {}

  constructor(socket: Socket) {
    this.#socket = socket
    socket.setNoDelay(true)
    socket.on('data', (data: Buffer) => {
      this.#unread = this.#unread.length === 0 ? data : Buffer.concat([this.#unread, data])
      this.#wake()
    })
    socket.on('error', () => {})
    for (const event of ['end', 'close']) socket.once(event, () => this.#end('EOF'))
  }

  get isOpen(): boolean {
    return this.#ended === undefined
  }

  /** One write, because a packet filter sees only what is in one packet. */
  send(message: Buffer): void {
    this.#socket.write(message)
  }

  /** The next message. Rejects when the connection ends before it, or with what `read` throws. */
  async next<T>(read: (bytes: Unpacker) => T): Promise<T> {
    for (;;) {
      const bytes = new Unpacker(this.#unread)
      try {
        if (this.#unread.length > 0) {
          const message = read(bytes)
          this.#unread = this.#unread.subarray(bytes.at)
          return message
        }
      } catch (thrown) {
        if (!(thrown instanceof Incomplete)) throw thrown
      }
      if (this.#ended !== undefined) throw this.#ended
      await new Promise<void>((resolve) => {
        this.#wake = resolve
      })
    }
  }

  close(why = 'EOF'): void {
    this.#end(why)
    this.#socket.destroy()
  }

  #end(why: string): void {
    this.#ended ??= new Error(why)
    this.#wake()
  }
}
