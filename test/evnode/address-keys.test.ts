// Each way by which a key in the DA address could reach evha's output.
import { expect, test } from 'vitest'
import { Secret } from '../../src/base/secret.ts'
import { daTarget } from '../../src/evnode/da.ts'
import { readLogLine } from '../../src/evnode/log/line.ts'
import { resultIn, withoutLogin } from '../../src/evnode/rpc/json-rpc.ts'
import { unitForDaAddress } from '../../src/evnode/unit/da-address.ts'
import { unitMode } from '../../src/evnode/unit/mode.ts'
import { parseUnit } from '../../src/evnode/unit/unit.ts'
import { readStartFailure } from '../../src/host/systemd/start-failure.ts'
import { withoutSecrets } from '../../src/ui/without-secrets.ts'

const key = 'k3yk3y'
const addresses = [
  `https://poll@da.example/v1/${key}`,
  `wss://da.example?a=b&key=${key}`,
  `http://${key}@da.example:26658`,
  `http://me:${key}@da.example/`,
]

test.each(addresses)("a node's log is read without the key of %s", (address) => {
  const error = `cannot dial address ${address} for Post "${address}": EOF`
  const inJson = JSON.stringify({ level: 'warn', error, message: 'falling back' })
  const lines = [
    inJson,
    inJson.replaceAll('&', '\\u0026'),
    `3:04PM WRN falling back \u001b[36merror=\u001b[0m${JSON.stringify(error)}`,
    JSON.stringify({ log: inJson }),
    ...[inJson, [...Buffer.from(inJson)]].map((MESSAGE) =>
      JSON.stringify({ __REALTIME_TIMESTAMP: '1', MESSAGE }),
    ),
  ]
  for (const line of lines) {
    const { error: read } = readLogLine(line).fields
    expect(read).toMatch(/da\.example.* for Post ".*": EOF$/)
    expect(read).not.toContain(key)
  }
  expect(withoutSecrets(`${inJson} --evnode.da.address '${address}'`)).not.toContain(key)
})

test.each(addresses)('a failed start, an error page and a unit keep the key of %s', (address) => {
  const shown = `ExecStartPre={ path=/bin/curl ; argv[]=/bin/curl ${address} ; ignore_errors=no ; start_time=[n/a] ; stop_time=[n/a] ; pid=1 ; code=exited ; status=7 }`
  const page = { kind: 'answer', status: 404, body: `Cannot POST ${address}` } as const
  const said = JSON.stringify([
    readStartFailure('u', '', `${shown}\n--\n--\n`),
    resultIn(page, daTarget(address), 'm'),
  ])
  expect(said).toMatch(/curl.*Cannot POST/)
  expect(said).not.toContain(key)
  expect(unitMode(`ExecStart=/n start --evnode.da.address ${address}`)).toBe(0o600)
})

test('an address that cannot be read is named without its key', () => {
  expect(() => daTarget(`https://da.example:port/${key}`)).toThrow('"https://da.example:port/[redacted]"')
  expect(withoutLogin(`da.example:26658?${key}`)).toBe('da.example:26658')
})

test('no new key gets into a flag, which the list of processes shows', () => {
  const text = '[Service]\nExecStart=/n start --home /h $FLAGS\n'
  const variables = new Map([
    ['FLAGS', new Secret('--evnode.log.level=info --evnode.da.address=wss://da/old')],
  ])
  const edited = (address: string) =>
    unitForDaAddress(parseUnit(text, [], { specifiers: {}, variables }), text, address)
  expect(edited('https://poll@da/old')).toContain('--evnode.da.address=https://poll@da/old')
  expect(edited(`https://poll@da/${key}`)).toBeNull()
})
