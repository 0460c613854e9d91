import { expect, test } from 'vitest'
import { clientNeeds, isolatedWords, ownClientWords } from '../../src/evnode/client-command.ts'

const own = {
  dataDir: '/new/data',
  genesisFile: '/new/genesis.json',
  jwtSecretFile: '/new/jwt.hex',
  eth: { host: '127.0.0.1', port: 18545 },
  engine: { host: 'localhost', port: 8551 },
  address: { source: '10.0.0.1', own: '10.0.0.2' },
}
const moved = (line: string, isContained: boolean, address = own.address) =>
  ownClientWords(line.split(' '), { ...own, address, isContained }).join(' ')
const files =
  '--datadir /new/data --authrpc.jwtsecret /new/jwt.hex --authrpc.addr 127.0.0.1 --authrpc.port 8551'

const official =
  'node --chain=/root/genesis.json --datadir /root/reth --metrics 0.0.0.0:9001 --authrpc.addr 0.0.0.0 --http --http.addr 0.0.0.0' +
  ' --ws --ws.addr 0.0.0.0 --ws.port 8545 --trusted-peers enode://ab@fullnode:30303 --txpool.max-new-txns=2048'

test("what a container had on its own network does not open on the host's", () => {
  expect(moved(official, true)).toBe(
    'node --chain /new/genesis.json --metrics 10.0.0.2:9001 --http --ws --ws.addr 127.0.0.1 --ws.port 18545 --txpool.max-new-txns=2048 ' +
      `${files} --http.addr 127.0.0.1 --http.port 18545 --addr 10.0.0.2`,
  )
  expect(moved(official, true, { source: '10.0.0.1', own: '203.0.113.2' })).toContain(
    '--metrics 127.0.0.1:9001',
  )
})

test("a unit's wildcards and peers stay, and its host's address becomes the new host's", () => {
  const line =
    'node --chain c.json --http.addr 0.0.0.0 --addr 10.0.0.1 --metrics 9001 --nat extip:192.0.2.1 --trusted-peers enode://ab@10.0.0.9:1'
  expect(moved(line, false)).toBe(
    'node --chain /new/genesis.json --addr 10.0.0.2 --metrics 9001 --nat extip:10.0.0.2 --trusted-peers enode://ab@10.0.0.9:1 ' +
      `${files} --http.addr 0.0.0.0 --http.port 18545`,
  )
})

test.each(['--authrpc.jwtsecret-hex c0ffee', '--authrpc.jwtsecret-hex=c0ffee'])(
  "the new host's own secret takes the place of %s",
  (flag) =>
    expect(moved(`node ${flag}`, false)).toBe(`node ${files} --http.addr 127.0.0.1 --http.port 18545`),
)

test('no identity and no directory of the other host is taken over', () => {
  const line =
    '--datadir /old node --p2p-secret-key /old/key --p2p-secret-key-hex=c0ffee --datadir.static-files /old/s --log.file.directory /old/l --ipcpath /old/i'
  expect(moved(line, false)).toBe(
    `node --log.file.directory /new/data/logs ${files} --http.addr 127.0.0.1 --http.port 18545`,
  )
})

test('a genesis is copied only when the flag names a file, and go-ethereum is not copied', () => {
  const genesisOf = (chain: string) => clientNeeds(['node', '--chain', chain])?.genesisFile
  expect(['/g', 'g.json', 'dev', '{"config":{"a":"b/c"}}'].map(genesisOf)).toEqual(['/g', 'g.json', '', ''])
  expect(clientNeeds(['node', '--chain=/g', '--port=30304', '--config', 'r.toml'])).toMatchObject({
    p2pPort: 30304,
    settingsFile: 'r.toml',
  })
  expect(clientNeeds(['--datadir', '/geth', '--authrpc.port', '8551'])).toBeNull()
})

test("a rehearsal's client finds no client of production", () => {
  const words =
    'node --chain g.json --trusted-peers e --bootnodes=e -d --enable-discv5-discovery --ws --metrics :9 --port 1 --http'
  expect(isolatedWords(words.split(' '), '127.0.0.41', 30304).join(' ')).toBe(
    'node --chain g.json --http --disable-discovery --nat none --addr 127.0.0.41 --port 30304 --engine.cross-block-cache-size 16',
  )
})

test.each(['', ' --engine.cross-block-cache-size 8192', ' --engine.cross-block-cache-size=8192'])(
  "a rehearsal's client has one small cache, also when production's has the flags 'node%s'",
  (flags) => {
    const words = isolatedWords(`node${flags}`.split(' '), '127.0.0.41', 30304)
    expect(words.join(' ').match(/cache-size.\d+/g)).toEqual(['cache-size 16'])
  },
)
