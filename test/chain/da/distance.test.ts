// How far DA is, with real curl and sockets.
import { spawn } from 'node:child_process'
import { createServer } from 'node:http'
import { connect } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { WebSocketServer } from 'ws'
import { Secret } from '../../../src/base/secret.ts'
import { choosePolling } from '../../../src/chain/da/polling.ts'
import type { DaContext } from '../../../src/chain/da/route.ts'
import { askedFlags } from '../../../src/evnode/version.ts'
import { realWorld } from '../../../src/run/world.ts'
import type { Host } from '../../../src/step-kit/step.ts'
import { listening } from '../../evnode/guard/fake-da.ts'
import { nodeIn, scratch } from '../../host/locally.ts'
import { outputOf } from '../../output-of.ts'
import { recording } from '../../remote/recording.ts'

const head = '{"result":{"height":7}}'

/** Whether a member of today's release is to poll. Each tunnel of the workstation takes 0.1 s. */
async function polls(answerMs: number, path = ''): Promise<boolean> {
  const server = createServer((request, response) =>
    request.resume().on('end', () => setTimeout(() => response.end(head), answerMs)),
  )
  new WebSocketServer({ server }).on('connection', (client) => client.on('message', () => client.send(head)))
  const port = await listening(server)
  const host: Host = {
    spec: nodeIn(scratch()),
    remote: {
      ...recording('node-1'),
      tunnel: () => sleep(100).then(() => connect(port, '127.0.0.1')),
      run: async ({ argv: [program, ...words], stdin }) => {
        const child = spawn(program, words)
        child.stdin.on('error', () => undefined).end(stdin instanceof Secret ? stdin.reveal() : stdin)
        const { code, ...output } = await outputOf(child)
        return { kind: 'finished', exitCode: code, durationMs: 0, truncated: false, ...output }
      },
    },
  }
  const context: Partial<DaContext> = { now: Date.now, da: realWorld.da }
  const daAddress = `http://127.0.0.1:${port}${path}`
  const route = { daAddress, daAuthToken: undefined, daSigningAddresses: [], daTimeoutMs: 60_000 }
  const build = { version: '', knownFlags: askedFlags }
  return (await choosePolling(context as DaContext, host, route, build)).polls
}

test('a member polls where its DA node is far from its host, and not from the workstation', async () => {
  expect([await polls(0), await polls(200)]).toEqual([false, true])
})

test('no distance makes a member log its key', async () => {
  expect(await polls(200, '/k3y')).toBe(false)
})
