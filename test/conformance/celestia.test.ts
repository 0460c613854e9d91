// The lab's DA gives evha the answers of celestia-node. celestia.json has those of the real one. With EVHA_CELESTIA set to a
// JSON file that names the port and token of a private network for each set-up, this asks the real one and writes that
// file anew (docs/dev/tests.md).
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { connect, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { startDa } from '../../lab/da/da.ts'
import type { DaManner } from '../../lab/da/methods.ts'
import { Secret } from '../../src/base/secret.ts'
import { byRestart, jointFindings, ownFindings } from '../../src/chain/da/access.ts'
import { askDa } from '../../src/chain/da/answers.ts'
import type { DaContext } from '../../src/chain/da/route.ts'
import { readConfig } from '../../src/evnode/config/config.ts'
import {
  type DaOptions,
  daClient,
  hasNoConsensus,
  isDenied,
  isPruned,
  requestBytesMax,
} from '../../src/evnode/da.ts'
import { namespaceHexOf } from '../../src/evnode/da-namespace.ts'
import type { Answer } from '../../src/evnode/rpc/rpc.ts'
import type { FindingId } from '../../src/step-kit/finding-ids.ts'
import type { Host } from '../../src/step-kit/step.ts'
import { nodeIn } from '../host/locally.ts'

interface SetUp {
  /** The lab's DA; by default a healthy node of the network `private`. */
  readonly manner?: Partial<DaManner>
  readonly token?: 'read' | 'none' | 'foreign' | { readonly endsInMs: number }
  readonly signer?: string
  readonly finds: readonly FindingId[]
}

const setUps: Readonly<Record<string, SetUp>> = {
  healthy: { finds: [] },
  'a token that reads': { token: 'read', finds: ['da-token-reads-only'] },
  'no token': { token: 'none', finds: ['da-unreachable'] },
  'a foreign token': { token: 'foreign', finds: ['da-unreachable'] },
  'an expired token': { token: { endsInMs: -1_000 }, finds: ['da-token-expired'] },
  'a token with minutes left': { token: { endsInMs: 300_000 }, finds: ['da-token-expires'] },
  'five utia left': { manner: { balance: 5 }, finds: ['da-no-funds'] },
  'another network': { manner: { network: 'other' }, finds: ['da-other-network'] },
  'a signing address without a key': {
    signer: 'celestia1another',
    finds: ['da-signer-unknown'],
  },
  'no consensus node': { manner: { frozenMs: 600_000 }, finds: ['da-frozen'] },
}

interface Door {
  readonly port: number
  readonly token: string
  /** A funded account that is not the DA node's own. */
  readonly signer?: string
}

const recordedFile = join(import.meta.dirname, 'celestia.json')
const recorded = JSON.parse(readFileSync(recordedFile, 'utf8')) as Record<string, unknown>
const realFile = process.env['EVHA_CELESTIA']
const real =
  realFile === undefined ? null : (JSON.parse(readFileSync(realFile, 'utf8')) as Record<string, Door>)

const jwt = (payload: object) => `e30.${Buffer.from(JSON.stringify(payload)).toString('base64url')}.c2lnbg`

async function labDoor({ manner, token }: SetUp): Promise<Door> {
  const dir = mkdtempSync(join(tmpdir(), 'evha-celestia-'))
  const ExpiresAt = typeof token === 'object' ? new Date(Date.now() + token.endsInMs) : '0001-01-01T00:00:00Z'
  const [tokenFile, own] = [join(dir, 'tokens'), jwt({ ExpiresAt })]
  writeFileSync(tokenFile, `${own} ${token === 'read' ? 'read' : 'write'}\n`)
  const da = await startDa({
    host: '127.0.0.1',
    port: 0,
    blockTimeMs: 60_000,
    logFile: join(dir, 'log'),
    tokenFile,
  })
  Object.assign(da, { network: 'private', window: 1_000 }, manner)
  onTestFinished(async () => {
    await da.close()
    rmSync(dir, { recursive: true })
  })
  return { port: da.port, token: token === 'none' ? '' : token === 'foreign' ? jwt({}) : own }
}

const clientAt = (port: number, options: DaOptions) =>
  daClient(
    () =>
      new Promise<Socket>((done, fail) => {
        const socket = connect(port, '127.0.0.1', () => done(socket)).once('error', fail)
      }),
    options,
  )

function answersAt({ port, token, signer }: Door, name: string, usualSigner = '') {
  const flags = {
    'da.address': `http://127.0.0.1:${port}`,
    'da.auth_token': token,
    'da.signing_addresses': signer ?? usualSigner,
  }
  const context: Partial<DaContext> = { now: Date.now, da: (_host, options) => clientAt(port, options) }
  return askDa(context as DaContext, { spec: { ...nodeIn('/d'), name } } as Host, readConfig('', flags))
}

/** An answer as evha's rules see it: its kind, and how they read a refusal. */
function shapeOf(answer: Answer<unknown>): string {
  if (answer.kind === 'ok') return Array.isArray(answer.value) ? `${answer.value.length} headers` : 'ok'
  if (answer.kind !== 'refused') return answer.kind
  if (hasNoConsensus(answer)) return `${answer.status}, no consensus node`
  const reading = isDenied(answer) ? 'denied' : isPruned(answer) ? 'pruned' : 'other'
  return `${answer.status}, ${reading}: ${answer.message.replaceAll(/\d+/g, 'N').trim()}`
}

function expectRecorded(name: string, seen: object): void {
  if (real !== null) {
    recorded[name] = seen
    writeFileSync(recordedFile, `${JSON.stringify(recorded, null, 2)}\n`)
  }
  expect(seen).toEqual(recorded[name])
}

test.each(Object.entries(setUps))('%s', async (name, setUp) => {
  const doorOf = async (of: string) => real?.[of] ?? labDoor(setUps[of] ?? setUp)
  const [door, healthy] = [await doorOf(name), await doorOf('healthy')]
  const [own, usual] = await Promise.all([
    answersAt(door, 'node-2', setUp.signer),
    answersAt(healthy, 'node-1'),
  ])
  const token = door.token === '' ? {} : { authToken: new Secret(door.token) }
  const da = clientAt(door.port, { address: '127.0.0.1', timeoutMs: 30_000, ...token })
  const blobsAt = async (height: number) => shapeOf(await da.headerBlobs(height, namespaceHexOf('unused')))
  const seen = {
    head: shapeOf(own.head),
    network: own.tip.kind === 'ok' ? own.tip.value.network : shapeOf(own.tip),
    submit: shapeOf(own.submit),
    account: shapeOf(own.ownAccount),
    balance: own.funds.map(({ balance }) => shapeOf(balance)).join(),
    emptyHeight: await blobsAt(own.head.kind === 'ok' ? own.head.value : 1),
    heightZero: await blobsAt(0),
    futureHeight: await blobsAt(1_000_000_000),
  }
  expectRecorded(name, seen)
  const found = [...ownFindings(own, byRestart), ...jointFindings([usual, own], 'node-1')]
  expect(found.map(({ id }) => id)).toEqual(setUp.finds)
})

test('a member that polls', async () => {
  const { port, token } = real?.['healthy'] ?? (await labDoor({ finds: [] }))
  const options = { address: 'http://poll@127.0.0.1', timeoutMs: 60_000 }
  const da = clientAt(port, { ...options, authToken: new Secret(token) })
  const seen = {
    head: shapeOf(await da.head()),
    submit: shapeOf(await da.maySubmit()),
    largestPost: shapeOf(await da.padded(requestBytesMax)),
    largestMessage: await da.takesOverWebSocket(requestBytesMax),
    withoutToken: shapeOf(await clientAt(port, options).head()),
  }
  expectRecorded('a member that polls', seen)
})
