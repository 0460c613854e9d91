// A DA that a case can delay or make refuse, and the heights that a node has there.
import { once } from 'node:events'
import { type AddressInfo, connect } from 'node:net'
import { namespaceHexOf } from '../../../src/evnode/da-namespace.ts'
import { otherChainOn } from '../../hosts/other-chain.ts'
import { slowDaAt } from '../../hosts/slow-da.ts'
import { slowDaServer } from '../../hosts/slow-da-server.ts'
import { type Place, rpcOf } from '../../lab/standin/place.ts'
import { until } from '../../lab/standin/until.ts'
import type { Ground } from '../ground.ts'

export const daBlockMs = 300
export const pace = ['--evnode.da.block_time', `${daBlockMs}ms`]

export async function counterOn(place: Place, key: string): Promise<number> {
  const answer = await rpcOf(place).counter(key)
  return answer.kind === 'ok' ? answer.value : 0
}

export const includes = (place: Place, height: number) =>
  until(
    `block ${height} included on ${place.name}`,
    async () => (await counterOn(place, 'd')) >= height || undefined,
  )

/** The subject's own DA, behind a proxy that can delay data. The proxy notes how each path was authorized. */
export async function lateDa(ground: Ground) {
  const server = slowDaServer((await ground.withDa()).port).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  ground.using({ port, close: async () => server.close().closeAllConnections() })
  const authorized: Record<string, string> = {}
  server.on('request', ({ url = '', headers: { authorization } }) => {
    if (authorization !== undefined) authorized[url] = authorization
  })
  const da = slowDaAt(async () => connect(port, '127.0.0.1'))
  await da.set({ passMs: [0, 0], answerMs: 0, hasWebSockets: true })
  const namespace = namespaceHexOf('test-ns')
  const other = otherChainOn(async () => connect(port, '127.0.0.1'), { header: namespace, data: namespace })
  return { ...da, authorized, other, at: `127.0.0.1:${port}` }
}
