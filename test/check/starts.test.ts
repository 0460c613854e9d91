import { expect, test } from 'vitest'
import { differenceInWords, unitSettings } from '../../src/check/preflight/starts/changes.ts'
import { wrongSettings } from '../../src/check/preflight/starts/needs.ts'
import { effectiveConfig } from '../../src/evnode/config/effective.ts'
import { raftAddress } from '../../src/evnode/config/raft-changes.ts'
import { configValues } from '../../src/evnode/config/text.ts'
import { parseUnit } from '../../src/evnode/unit/unit.ts'
import { runbookOf } from '../sim/sim.ts'

test('a difference names each key and flag, and shows no text', () => {
  const unit = (more: string, flags: string) => `[Service]\n${more}\nExecStart=/bin/evm start \\\n ${flags}\n`
  expect(
    differenceInWords(
      unitSettings,
      unit('Environment=A=hunter2', '--evnode.da.auth_token=1234 --evnode.node.block_time 1s'),
      unit(
        'Environment=A=hunter3\nLimitNOFILE=9000',
        '--evnode.da.auth_token=5678 --evnode.node.block_time=1m30s --x',
      ),
    ),
  ).toBe(
    'Environment [redacted] -> [redacted], --evnode.da.auth_token [redacted] -> [redacted], --evnode.node.block_time 1s -> 1m30s, LimitNOFILE (absent) -> 9000, --x (absent) -> true',
  )
  expect(
    differenceInWords(
      configValues,
      'da: {address: "https://da/abc"}',
      'DA:\r\n  address: https://da/def\r\n',
    ),
  ).toBe('da.address [redacted] -> [redacted]')
  expect(differenceInWords(configValues, 'a: 1', '\ufeff# note\r\na:   1')).toBe('only comments or layout')
  expect(differenceInWords(configValues, 'a: 1', 'token: { hunter2')).toBe('evha cannot read its settings')
})

const { source: spec } = runbookOf(3)
const member = `node: {aggregator: true}\nraft: {enable: true, raft_addr: "${raftAddress(spec)}", raft_dir: ${spec.raftDir}}`

test.each([
  ['raft', '', /^$/],
  ['single', '', /raft.enable is on/],
  ['raft', '--evnode.raft.enable=false', /sign beside the cluster/],
  ['any', '--evnode.raft.enable=false', /^$/],
  ['any', '--evnode.node.aggregator=false', /no block/],
  ['raft', '--evnode.raft.raft_addr=192.0.2.1:5001', /Raft address is 192/],
  ['raft', '--evnode.raft.raft_dir=/other', /Raft directory is .other/],
  ['any', '--home /other', /--home .other/],
  ['any', '--evnode.db_path=other', /another store/],
  ['any', '--evnode.rpc.address=:1', /port 1,/],
] as const)('a start as %s with the flags "%s": %s', (mode, flags, wrong) => {
  const unit = parseUnit(`[Service]\nExecStart=/bin/evm start --home ${spec.home}/ ${flags}\n`)
  expect(wrongSettings(spec, unit, effectiveConfig({ unit, configText: member }), mode).join()).toMatch(wrong)
})
