// The guard's comparison with DA after a boot.
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { createServer as createTlsServer } from 'node:https'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { otherBlock } from '../../hosts/other-chain.ts'
import { chainId, type Da, dataOf3, FakeDa, forge, headers, listening, refusal } from './fake-da.ts'

const forged = Buffer.from(headers[0]?.data ?? '', 'base64').fill(99, 5, 6)
/** The member has seen the header of block 2 at DA height 151. */
const counters = { d: 2, 'rhb/2/h': 151 }
const known = { 151: { result: headers.slice(0, 2) } }

/** Prints the highest block above the member's, the evidence that is missing, or `unknown`. */
const compare = `compare_with_da 2; cat "$0/on-da" 2>/dev/null || cat "$0/da-lack" 2>/dev/null || echo unknown`
/** The guard waits three blocks of DA for a synced head. Only a DA that stays behind uses that time up. */
const patienceFor = ({ isFrozen, localHead }: Partial<Da>) =>
  isFrozen === true || localHead !== undefined ? '' : 'daBlock=20; '
const compared = (blobs: Da['blobs'], more: Partial<Da> = {}) =>
  new FakeDa({ counters, blobs: { ...known, ...blobs }, ...more }).run(patienceFor(more) + compare)

test.each<[string, Da['blobs'], string]>([
  ['nothing is lost', { 152: { result: null } }, '0'],
  ['the chain had been further', { 155: { result: headers } }, '5'],
  [
    'old headers were submitted again since',
    { 155: { result: headers }, 299: { result: headers.slice(0, 2) } },
    '5',
  ],
  ['the namespace has data too', { 200: { result: dataOf3 } }, '0'],
  [
    'somebody has forged a header',
    { 200: { result: [{ data: forged.toString('base64') }, ...headers, { data: '' }] } },
    '5',
  ],
  ['that is the only higher one', { 200: { result: [{ data: forged.toString('base64') }] } }, '0'],
  ['a height that is older than the last block cannot be read', { 10: refusal('syncing in progress') }, '0'],
  ['a height is pruned', { 160: refusal('requested header (160) is below Tail (161)') }, '0'],
  ['the known header is pruned', { 151: refusal('requested header (151) is below Tail (161)') }, '0'],
  ['DA lacks the known header', { 151: { result: null } }, 'header-not-found'],
  [
    'headers have a form that the guard cannot read',
    { 151: { result: [{ data: 'KLUv/QBY' }] } },
    'header-not-found',
  ],
])('%s', async (_, blobs, expected) => {
  expect(await compared(blobs)).toBe(expected)
})

test('a guard that cannot verify the known header does not trust its verdict on a higher one', async () => {
  expect(await compared({ 151: { result: headers.slice(0, 2).map(forge) } })).toBe('header-not-found')
})

test.each(['staging', chainId])('another key writes to the namespace, with the chain id %s', async (id) => {
  const other = (height: number) => ({ result: [{ data: otherBlock(height, id).header }] })
  const overdue = { d: 9, 'rhb/9/h': 290, 'rhb/2/h': 151, 'last-submitted-header-height': 2 }
  const notedOther = { d: 2, 'rhb/2/h': 160 }
  expect(
    await Promise.all([
      compared({ 200: other(90) }),
      compared({ 155: { result: headers }, 200: other(90) }),
      compared({ 290: other(9) }, { counters: overdue }),
      compared({ 160: other(2) }, { counters: notedOther }),
      // Another chain's header alone does not show that the guard can read its own.
      compared({ 151: other(2) }),
      compared({ 151: { result: headers.slice(0, 2).map(forge) }, 160: other(2) }, { counters: notedOther }),
    ]),
  ).toEqual(['0', '5', '0', '0', 'header-not-found', 'header-not-found'])
})

test('without OpenSSL 3 a higher header is a doubt: it neither counts nor is dismissed', async () => {
  const old = `openssl() { echo 'Unknown option' >&2; return 1; }; ${compare}`
  const withBlobs = (blobs: Da['blobs']) => new FakeDa({ counters, blobs: { ...known, ...blobs } }).run(old)
  expect(await withBlobs({ 200: { result: [{ data: forged.toString('base64') }] } })).toBe('no-openssl')
  expect(await withBlobs({})).toBe('0')
})

test('a DA node that is behind its network, or that names old heads, is not believed', async () => {
  const higher = { 200: { result: headers } }
  expect(await Promise.all([compared(higher, { localHead: 160 }), compared({}, { isFrozen: true })])).toEqual(
    ['not-synced', 'not-synced'],
  )
})

test('a DA that refuses the token is unknown, and not empty', async () => {
  const da = new FakeDa({ counters, blobs: known })
  expect(await da.run(`setting[da.auth_token]=wrong; ${compare}`)).toBe('no-answer')
})

test('a height that cannot be read ends the comparison, and the next one goes on there', async () => {
  const da = new FakeDa({ counters, blobs: { ...known, 160: refusal('header: syncing in progress') } })
  expect(await da.run(`sleep() { :; }; ${compare}`)).toBe('unknown')
  da.da = { counters, blobs: { ...known, 160: { result: headers } } }
  da.read.length = 0
  expect(await da.run(compare)).toBe('5')
  // DA's head was at 302, and has risen since.
  expect(da.read.filter((height) => height >= 170)).toEqual([303, 304])
})

test('a later comparison reads only the new heights of DA, and finds a block there', async () => {
  const da = new FakeDa({ counters, blobs: known })
  expect(await da.run(`daBlock=20; ${compare}`)).toBe('0')
  da.da = { counters, blobs: { ...known, 303: { result: headers } } }
  da.read.length = 0
  expect(await da.run(`daBlock=20; ${compare}`)).toBe('5')
  expect(new Set(da.read)).toEqual(new Set([151, 303, 304]))
})

test('a rate limit only slows it down', async () => {
  expect(await compared({ 240: { result: headers } }, { perSecondMax: 25 })).toBe('5')
})

test("it trusts the authority in the node's SSL_CERT_FILE", async () => {
  const da = new FakeDa({ counters, blobs: known })
  const [key, cert] = [join(da.dir, 'key.pem'), join(da.dir, 'cert.pem')]
  const request = 'req -x509 -newkey ed25519 -nodes -subj /CN=da -addext subjectAltName=IP:127.0.0.1'
  execFileSync('openssl', [...request.split(' '), '-keyout', key, '-out', cert], { stdio: 'ignore' })
  const port = await listening(
    createTlsServer({ key: readFileSync(key), cert: readFileSync(cert) }, da.serve),
  )
  // The guard's own environment lacks the variable.
  const asGuard = `unset SSL_CERT_FILE; ${patienceFor({})}${compare}`
  expect(await da.run(asGuard, `https://127.0.0.1:${port}`)).toBe('no-answer')
  expect(await da.run(asGuard, `https://127.0.0.1:${port}`, { SSL_CERT_FILE: cert })).toBe('0')
})

test("it goes through the node's HTTP_PROXY", async () => {
  const da = new FakeDa({ counters, blobs: known })
  const env = { HTTP_PROXY: `http://127.0.0.1:${await listening(createServer(da.serve))}` }
  expect(await da.run(`unset HTTP_PROXY; ${patienceFor({})}${compare}`, 'http://da.invalid:26658', env)).toBe(
    '0',
  )
})
