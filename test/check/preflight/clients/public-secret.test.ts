import { createHmac } from 'node:crypto'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { type AddressInfo, connect } from 'node:net'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { publicSecretFindings } from '../../../../src/check/preflight/clients/public-secret.ts'
import type { Host, NodesContext } from '../../../../src/step-kit/step.ts'
import { locally, nodeIn, scratch } from '../../../host/locally.ts'
import { recording } from '../../../remote/recording.ts'

/** From ev-node v1.2.3 and v1.6.0, apps/evm/jwttoken/jwt.hex. */
const published = 'f747494bb0fb338a0d71f5f9fe5b5034c17cc988c229b59fd71e005ee692e9bf'

/** An Engine API on this loopback address that takes tokens of the published secret. Returns its port. */
async function engineOn(address: string): Promise<number> {
  const server = createServer(({ headers }, response) => {
    const [, signed = '', signature] = /^Bearer (.*)\.(.*)$/.exec(headers.authorization ?? '') ?? []
    const right = createHmac('sha256', Buffer.from(published, 'hex')).update(signed).digest('base64url')
    response.statusCode = signature === right ? 200 : 401
    response.end(JSON.stringify({ jsonrpc: '2.0', id: 1, result: [] }))
  })
  onTestFinished(() => void server.close())
  await once(server.listen(0, address), 'listening')
  return (server.address() as AddressInfo).port
}

/** Loopback addresses stand in for node-1's addresses for members and for SSH. */
const standIns: Record<string, string> = { '10.0.0.1': '127.0.0.2', '192.0.2.1': '127.0.0.3' }

test.each([
  ["ev-node's own, on loopback", `${published}\n`, '127.0.0.1', ['warns']],
  ['the same in another spelling', `0x${published.toUpperCase()}`, '127.0.0.1', ['warns']],
  ["ev-node's own, on the address for members", published, '127.0.0.2', ['blocks']],
  ["ev-node's own, on the address for SSH", published, '127.0.0.3', ['blocks']],
  ['a private one', 'ab'.repeat(32), '127.0.0.2', []],
  ['no file', null, '127.0.0.2', []],
])('the secret of the Engine API: %s', async (_, text, address, levels) => {
  const jwtSecretFile = join(scratch(), 'jwt.hex')
  if (text !== null) writeFileSync(jwtSecretFile, text)
  const hostOf = (k: number): Host => ({
    spec: { ...nodeIn('/x'), name: `node-${k}`, address: `10.0.0.${k}`, ssh: { host: `192.0.2.${k}` } },
    remote: {
      ...recording(`node-${k}`, (command) => ({ stdout: locally(command).stdout })),
      tunnel: async ({ host, port }) => connect(port, standIns[host] ?? expect.fail(host)),
    },
  })
  const node = hostOf(1)
  const found = await publicSecretFindings(
    { nodes: [node, hostOf(2)], signal: new AbortController().signal } as unknown as NodesContext,
    node,
    { jwtSecretFile, engineUrl: `http://127.0.0.1:${await engineOn(address)}` },
  )
  expect(found.map(({ id, level }) => [id, level])).toEqual(levels.map((one) => ['client-api-exposed', one]))
  expect(JSON.stringify(found)).not.toContain(published)
})
