// The guard runs as root, and reads what the node's user and anybody on DA have written. Seeded properties of those readers.
import { spawnSync } from 'node:child_process'
import { generateKeyPairSync, sign } from 'node:crypto'
import { chmodSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { withLibraries } from '../../../src/base/shell-files.ts'
import { decodeHeaderBlob, encodeHeaderBlob } from '../../../src/evnode/da-blob.ts'
import { dataOf3, FakeDa, headers } from './fake-da.ts'

const seed = Number(process.env['EVHA_SEED']) || 87
const samples = <T>(values: fc.Arbitrary<T>, numRuns: number) => fc.sample(values, { seed, numRuns })
const isRoot = process.getuid?.() === 0

/** Runs `body` once for each value, which it finds in `$value`, in an empty directory. Returns what each run has printed. */
function forEach(values: readonly string[], body: string, before = ''): string[] {
  const { dir } = new FakeDa({ blobs: {} })
  const program = withLibraries(`unit=u raftHost=h raftPort=1 pid=$$ home=. volatile=config
. guard-settings.sh
. guard-node.sh
. guard-da.sh
${before}
while IFS= read -r -d '' value; do ${body}
printf '\\0'; done`)
  const { stdout, stderr } = spawnSync('bash', ['--norc', '-u', '-c', program], {
    input: values.map((value) => `${value}\0`).join(''),
    cwd: dir,
    env: { PATH: process.env['PATH'], LC_ALL: 'C' },
    encoding: 'utf8',
  })
  expect([stderr, readdirSync(dir)]).toEqual(['', ['config']])
  const printed = stdout.split('\0').slice(0, -1)
  expect(printed).toHaveLength(values.length)
  return printed
}

const pieces = [
  '"',
  '\\',
  '\\n',
  '\n',
  '\r',
  '\t',
  ' ',
  'output = made',
  'x[$(touch made)]',
  '`touch made`',
  '/',
  ':',
  '@',
  '-K',
]
const hostile = fc
  .array(fc.oneof(fc.constantFrom(...pieces), fc.constantFrom('9'.repeat(400), '1e9', '5s', 'h', 'a')), {
    maxLength: 6,
  })
  .map((parts) => parts.join(''))

test.each([
  ...['HTTP_PROXY', 'NO_PROXY', 'SSL_CERT_FILE', 'SSL_CERT_DIR'].map((name) => `nodeVariable[${name}]`),
  ...['da.address', 'da.auth_token'].map((name) => `setting[${name}]`),
])('no value of %s gives curl another option', (place) => {
  const own =
    /^((url|proxy|noproxy|header|cacert|capath|proto|write-out) = "([^"\\\p{Cc}]|\\["\\])*"|write-out = "\\n"|globoff|max-time = 60)$/u
  const options = forEach(
    samples(hostile, 60),
    `${place}=$value; da_options`,
    'setting[da.address]=http://da',
  )
  expect(
    options.flatMap((text) => text.split('\n')).filter((line) => line !== '' && !own.test(line)),
  ).toEqual([])
  expect(options.some((text) => text.includes('globoff'))).toBe(true)
})

test("the node's proxy cannot be a socket's file", () => {
  const proxies = ['socks5h://localhost/run/other.sock', 'http://user:word@proxy:3128/']
  const options = forEach(
    proxies,
    'nodeVariable[HTTP_PROXY]=$value; da_options',
    'setting[da.address]=http://da',
  )
  expect(options.map((text) => text !== '')).toEqual([false, true])
})

test('no setting runs a command, or gives a pace that is no small number', () => {
  const keys = 'da.block_time node.block_time node.lazy_block_interval raft.peers'
  const paces = forEach(
    samples(hostile, 40),
    `for key in ${keys}; do setting[$key]=$value; done; read_settings; read_pace; echo -n "$daBlock $blockWait $quorum"`,
    'setting[node.lazy_mode]=true; list_settings() { :; }',
  )
  for (const pace of paces) expect(pace).toMatch(/^\d{1,5} \d{1,6} 1$/)
})

test('no answer of the node gives a height that is no number', () => {
  const answers = samples(hostile, 100).map((text) => `{"lastBlockHeight":"${text}","value":"${text}"}`)
  const heights = forEach(
    answers,
    'stored=0 number=0; ask_height; ask_counter d; echo -n "$stored $number"',
    'ask() { answer=$value; }',
  )
  for (const pair of heights) expect(pair).toMatch(/^\d{1,18} \d{1,15}$/)
})

test('no answer of DA begins another field of a journal entry', () => {
  for (const line of forEach(samples(hostile, 100), 'printable "$value"')) expect(line).toMatch(/^[ -~]*\n$/)
})

const { publicKey, privateKey } = generateKeyPairSync('ed25519')
const rawKey = publicKey.export({ format: 'der', type: 'spki' }).subarray(-32)
const recorded = decodeHeaderBlob(Buffer.from(headers[2]?.data ?? '', 'base64')) ?? expect.fail()
const signed = (changes: object) =>
  encodeHeaderBlob({ ...recorded.header, ...changes }, rawKey, (bytes) => sign(null, bytes, privateKey))

/** The kind and block of each blob that counts; '' for any other. */
const counted = (blobs: readonly Buffer[], key: string) =>
  forEach(
    blobs.map((blob) => JSON.stringify({ result: [{ data: blob.toString('base64') }] })),
    `list_blobs 1 1 0 full <<< "$value" > config/lines || echo -n unread
keep_authentic config/lines > config/kept || echo -n unknown; cut -d ' ' -f 2,3 config/kept | tr -d '\\n'`,
    `chainId=demo chainKey=${key}`,
  )

test("a header that the chain's key has signed counts only with this chain's id", () => {
  const one = fc.record({
    chainId: fc.constantFrom('demo', 'demo', 'demo-2', 'dem', 'Demo', ''),
    height: fc.integer({ min: 1, max: 2 ** 40 }),
    appHash: fc
      .uint8Array({ maxLength: 3_000, size: 'max' })
      .map((bytes) => Buffer.from(bytes).toString('base64')),
  })
  const all = samples(one, 25)
  expect(counted(all.map(signed), rawKey.toString('base64'))).toEqual(
    all.map(({ chainId, height }) => (chainId === 'demo' ? `header ${height}` : '')),
  )
})

test('a real blob counts, and none that is changed, cut, padded or made up', () => {
  const real = [headers[2], headers[3], dataOf3[0]].map((blob) => Buffer.from(blob?.data ?? '', 'base64'))
  const harmed = fc
    .tuple(fc.constantFrom(...real), fc.nat(120), fc.integer({ min: 1, max: 255 }))
    .chain(([blob, at, bits]) =>
      fc.constantFrom(
        Buffer.from(blob.map((byte, k) => (k === at % 50 ? byte ^ bits : byte))),
        blob.subarray(0, at),
        Buffer.concat([blob, Buffer.alloc(300 + at)]),
        Buffer.concat([blob.subarray(0, at % 12), Buffer.alloc(at + 1, bits)]),
      ),
    )
  const blobs = samples(harmed, 50)
  expect(counted([...real, ...blobs], recorded.signerPubKey)).toEqual([
    'header 3',
    'empty 4',
    'data 3',
    ...blobs.map(() => ''),
  ])
})

test.skipIf(!isRoot)("the guard signs with no JWT secret that the node's user cannot read", async () => {
  const da = new FakeDa({ blobs: {} })
  chmodSync(da.dir, 0o755)
  writeFileSync(join(da.dir, 'jwt'), 'ab'.repeat(32))
  const tries = `. guard-engine.sh
setpriv --reuid 65534 --regid 65534 --clear-groups sleep 60 > /dev/null 2>&1 & pid=$!
until grep -q '^Uid:.65534' /proc/$pid/status; do sleep 0.05; done
setting[evm.jwt-secret-file]=$0/jwt
for mode in 600 644; do chmod $mode "$0/jwt"; make_engine_token; echo $?; done; kill $pid`
  expect(await da.run(tries)).toBe('1\n0')
})

test.skipIf(!isRoot)("the node's rollback runs as the user of its unit, whoever owns its home", async () => {
  const da = new FakeDa({ blobs: {} })
  mkdirSync(join(da.dir, 'data'))
  const rollback = `. guard-start.sh
systemctl() { echo 65534; }
binary=$0/node; printf '#!/bin/sh\\nid -u' > "$binary"; chmod 755 "$0" "$binary"
node_rollback; echo "$said"`
  expect(await da.run(rollback)).toBe('65534')
})
