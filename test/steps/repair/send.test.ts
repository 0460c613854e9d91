import { once } from 'node:events'
import { createServer } from 'node:http'
import { type AddressInfo, connect } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { expect, onTestFinished, test } from 'vitest'
import type { Host, NodesContext } from '../../../src/step-kit/step.ts'
import { wayToSend } from '../../../src/steps/repair/queue/send.ts'

test('a transaction that is no UTF-8 text reaches the application with its own bytes', async () => {
  const got: Buffer[] = []
  const server = createServer(async (request, response) => {
    got.push(await buffer(request))
    response.end()
  }).listen(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const remote = { tunnel: async () => connect(port, '127.0.0.1') }
  const host = { spec: { name: 'node-1', db: 'testapp' }, remote } as unknown as Host
  const context = {
    runbook: { traffic: { route: { proxies: ['node-1'], listen: { host: '', port } } } },
    nodes: [host],
    others: [],
  } as unknown as NodesContext
  const transaction = Buffer.from('6b3dff00c328', 'hex')
  await wayToSend(context, host, null)?.(transaction)
  expect(got).toEqual([transaction])
})
