import { Agent, request } from 'node:http'
import type { Secret } from '../../../src/base/secret.ts'
import { isObject } from '../../../src/evnode/json.ts'
import { engineToken } from '../../../src/evnode/rpc/engine-token.ts'
import { goErrorText } from '../failure.ts'

/** A failed request to an execution client, in the words of go-ethereum's library. */
export class ClientError extends Error {}

/** The real node has no limit for a hanging client; the stand-in waits this long. */
const answerTimeoutMs = 60_000

/** One kept connection, because in a fast lab a node calls its client some sixty times a second. */
const agent = new Agent({ keepAlive: true })

function posted(
  url: string,
  headers: Readonly<Record<string, string>>,
  body: string,
): Promise<{ readonly status: string; readonly text: string }> {
  return new Promise((resolve, reject) => {
    const asked = request(url, { method: 'POST', headers, agent, timeout: answerTimeoutMs }, (response) => {
      const parts: Buffer[] = []
      response.on('data', (part: Buffer) => parts.push(part))
      response.on('error', reject)
      response.on('end', () =>
        resolve({
          status: `${response.statusCode} ${response.statusMessage}`,
          text: Buffer.concat(parts).toString('utf8'),
        }),
      )
    })
    asked.on('timeout', () => asked.destroy(new Error('i/o timeout')))
    asked.on('error', reject)
    asked.end(body)
  })
}

/** One JSON-RPC call; with a secret it has a token made for it. Throws ClientError. */
export async function call(
  url: string,
  method: string,
  params: readonly unknown[],
  secret?: Secret,
): Promise<unknown> {
  const headers: Record<string, string> = { 'content-type': 'application/json' }
  if (secret !== undefined)
    headers['authorization'] = `Bearer ${engineToken(secret, Date.now()).reveal().toString()}`
  const body = JSON.stringify({ jsonrpc: '2.0', id: 1, method, params })
  const { status, text } = await posted(url, headers, body).catch((thrown: unknown) => {
    throw new ClientError(`Post "${url}": dial tcp ${new URL(url).host}: ${goErrorText(thrown)}`)
  })
  if (status !== '200 OK') throw new ClientError(`${status}: ${text}`)
  const answer: unknown = JSON.parse(text)
  if (!isObject(answer)) throw new ClientError('invalid character')
  const { error, result } = answer
  if (isObject(error)) throw new ClientError(String(error['message']))
  return result
}
