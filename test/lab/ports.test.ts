import { Server } from 'node:net'
import { expect, onTestFinished, test, vi } from 'vitest'
import { freeBlock } from '../../lab/ports.ts'

test('a lab that finds no free ports says so', async () => {
  const listen = vi.spyOn(Server.prototype, 'listen').mockImplementation(function (this: Server) {
    this.emit('error', Object.assign(new Error('in use'), { code: 'EADDRINUSE' }))
    return this
  })
  onTestFinished(() => listen.mockRestore())
  await expect(freeBlock(['127.0.0.11'])).rejects.toThrow(
    'the lab finds no 8 free ports in a row on 127.0.0.11',
  )
})
