import { once } from 'node:events'
import { createServer } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { freePort, freePorts } from './free-ports.ts'
import { ownAddress } from './lab/own-address.ts'

test("the ports differ, and lie above Linux's default range for outgoing connections and port 0", async () => {
  const ports = await freePorts(ownAddress(), 100)
  expect(new Set(ports).size).toBe(100)
  expect(Math.min(...ports)).toBeGreaterThan(60_999)
})

test('a port with a listener is not handed out again', async () => {
  const host = ownAddress()
  const taken = await freePort(host)
  const server = createServer().listen(taken, host)
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  for (let time = 0; time < 400; time++) expect(await freePort(host)).not.toBe(taken)
})

test('another process gets none of the ports of this one, although nothing listens on them', async () => {
  // The query loads the module again, with the state of a new process.
  const again = './free-ports.ts?again'
  const other: { freePorts: typeof freePorts } = await import(again)
  const host = ownAddress()
  const ports = [...(await freePorts(host, 100)), ...(await other.freePorts(host, 100))]
  expect(new Set(ports).size).toBe(200)
})
