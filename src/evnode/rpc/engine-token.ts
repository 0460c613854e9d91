import { createHmac } from 'node:crypto'
import { Secret } from '../../base/secret.ts'

/**
 * The secret in a JWT file: 32 bytes in hex, with or without `0x` (node.md: Client settings); undefined when there is
 * none.
 */
export function jwtSecretIn(text: string): Secret | undefined {
  const [, hex] = /^(?:0x)?([0-9a-f]{64})$/i.exec(text.trim()) ?? []
  return hex === undefined ? undefined : new Secret(Buffer.from(hex, 'hex'))
}

/**
 * A token for the Engine API: HS256 over its creation time. An execution client accepts it for 60 s by its own clock
 * (the Engine API's authentication; the node makes a new one for each request).
 */
export function engineToken(secret: Secret, nowMs: number): Secret {
  const part = (value: object) => Buffer.from(JSON.stringify(value)).toString('base64url')
  const signed = `${part({ alg: 'HS256', typ: 'JWT' })}.${part({ iat: Math.floor(nowMs / 1_000) })}`
  return new Secret(`${signed}.${createHmac('sha256', secret.reveal()).update(signed).digest('base64url')}`)
}
