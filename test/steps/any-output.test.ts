// A host's output may be cut off, or mixed with words of its shell. Its reader must return a value or throw an
// EvhaError in every case.
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { EvhaError } from '../../src/base/errors.ts'
import { readStarters } from '../../src/check/preflight/starters/starters.ts'
import { readSurvey } from '../../src/check/preflight/survey.ts'
import { parseDecision } from '../../src/host/fence/decision.ts'
import { readDigests } from '../../src/host/files/files.ts'
import { difference, readChanges, readListed, readManifest } from '../../src/host/listing/manifest.ts'
import { readResources } from '../../src/host/resources.ts'
import { parseStopRecord } from '../../src/host/systemd/stop-record.ts'
import { isUp, readUnit } from '../../src/host/systemd/systemd.ts'
import { readLargeFile } from '../../src/host/transfer/large-files.ts'
import { parseLease } from '../../src/journal/lease/commands.ts'
import { readSettings } from '../../src/remote/ssh/settings.ts'
import { nodeProcessesIn, nodeUnits, readHost, readNode } from '../../src/steps/init/inspect.ts'
import { readIdentity } from '../../src/steps/migrate/rehearse/identity.ts'

const digest = 'ab'.repeat(32)
const readers: readonly (readonly [name: string, read: (text: string) => unknown, good: string])[] = [
  ['parseDecision', parseDecision, 'open chain-20261123T150912-flei 1 1\n'],
  ['parseStopRecord', parseStopRecord, '1764000000000000000 1764000000140000000\n'],
  ['readDigests', readDigests, `${digest}  /a b\n`],
  [
    'readManifest',
    (text) => difference(readManifest(text), new Map()),
    `6\t6\tfull:${digest}\t1.5\tdata/a\n9\t0\tholes:${digest}\t2\tdata/b c\n`,
  ],
  ['readListed', readListed, `# one 17\n6\t6\tparts:${digest}\t1.5\tdata/a\n`],
  ['readChanges', readChanges, `= one\n6\t6\tunread\t1.5\ta\n-\tb c\n6\t6\tfull:${digest}\t1.5\ta\n`],
  ['readLargeFile', (text) => readLargeFile(text, 9), '600\n0 4096\n8192 1\n'],
  ['readUnit', (text) => isUp(readUnit(text)), 'ActiveState=active\nMainPID=7\nDropInPaths=/a /b\n'],
  [
    'readGround',
    readResources,
    'listen 0100007F:1CA3\nlisten 0000000000000000FFFF00000100007F:0001\nfree 7 /a\nmode 600 /b\n',
  ],
  [
    'readStarters',
    readStarters,
    'process\t1\t0\troot\t/x\t/bin/x\t/\tA B\tx\tstart\t\ntrigger\tx.timer\nline\t/f\tx\n',
  ],
  ['readSurvey', readSurvey, 'tar gnu\nbinary ab\nmissing flock\nfree 9\n'],
  ['readHost', readHost, 'hostname a\nboot b\nunitpath /r/etc/systemd/system /x\naddresses 10.0.0.1 ::1\n'],
  ['readNode', readNode, `bytes 7\ndatabase testapp\nbinary ${digest}\npassphrase there\n`],
  [
    'nodeUnits',
    nodeUnits,
    'Id=a.service\nActiveState=active\nMainPID=7\nExecStart={ path=/x ; argv[]=/x start --home /h ; }\n\nId=b\n',
  ],
  ['nodeProcessesIn', nodeProcessesIn, '7\t1\troot\t0::/\t/bin/x\t/\t/bin/x\tstart\t--home\t/h\t\n'],
  ['readIdentity', readIdentity, `signer AAAA\ngenesis ${digest}\n`],
  ['parseLease', parseLease, '3 host run by 1764000000000\n4\nclaim 1\n'],
  [
    'readSettings',
    (text) => readSettings(text, { host: 'h' }),
    'hostname 10.0.0.1\nport 22\nidentityfile ~/.ssh/%h\nproxyjump a@b:22,c\n',
  ],
]

/** A good text with a part replaced by something else. */
const broken = (good: string) =>
  fc
    .tuple(
      fc.nat(good.length),
      fc.nat(30),
      fc.oneof(fc.string(), fc.constantFrom(':', ' ', '\t', '\0', '\n', '-', 'G')),
    )
    .map(([at, cut, put]) => good.slice(0, at) + put + good.slice(at + cut))

test.each(readers)('%s reads what a host prints', (_name, read, good) => {
  expect(read(good)).not.toBeNull()
})

test.each(readers)('%s answers or refuses, whatever is printed', (_name, read, good) => {
  fc.assert(
    fc.property(fc.oneof(fc.string(), fc.string({ unit: 'binary' }), broken(good)), (text) => {
      try {
        read(text)
      } catch (thrown) {
        expect(thrown).toBeInstanceOf(EvhaError)
      }
    }),
    { numRuns: 500 },
  )
})

test('values that are not numbers make no decision and no record of a stop', () => {
  expect(parseDecision('open run x 1')).toBeNull()
  expect(parseDecision('open run 1 1.5')).toBeNull()
  expect(parseStopRecord('1764000000000000000 soon')).toBeNull()
  expect(parseStopRecord('bash: warning: setlocale')).toBeNull()
})
