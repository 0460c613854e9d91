// How the guard reads a member's settings, and the rules that follow from them.

import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { withLibraries } from '../../../src/base/shell-files.ts'
import { keysWhere } from '../../../src/evnode/config/settings.ts'

const yaml = `node:
  # block_time: 9s
  block_time: 1m30s # slow
raft:
  peers: "a@192.0.2.1:5001,b@192.0.2.2:5001,c@[2001:db8::3]:5002"
signer:
  signer_type: 'kms'
  kms:
    signer_type: deeper
`

/** The flags are those of the shell itself. */
function guard(config: string, commands: string, ...flags: string[]): string {
  const home = mkdtempSync(join(tmpdir(), 'evha-guard '))
  onTestFinished(() => rmSync(home, { recursive: true }))
  mkdirSync(join(home, 'config'))
  writeFileSync(join(home, 'config', 'evnode.yaml'), config)
  const input = withLibraries(
    `. guard-settings.sh\n. guard-filter.sh\npid=$$; read_settings; read_pace\n${commands}`,
  )
  const env = { ...process.env, LC_ALL: 'C', home, unit: 'u', raftHost: '192.0.2.2', raftPort: '5001' }
  return spawnSync('bash', ['--norc', '-us', 'start', ...flags], {
    input,
    env,
    encoding: 'utf8',
  }).stdout.trim()
}

test.each([
  ['as the node writes it', yaml],
  ['as Windows saves it', `\uFEFF${yaml.replaceAll('\n', '\r\n')}`],
  ['with a wider indent', yaml.replaceAll('  ', '    ')],
  ['with a folded value', yaml.replace(/peers: "(.*)"/, 'peers: >-\n    $1')],
  ['in upper case', yaml.replaceAll(/^ *\w+:/gm, (key) => key.toUpperCase())],
  ['with a dotted key', `node.block_time: 90s\n${yaml.replace('1m30s', '1s')}`],
  ['with a merge key', `x: &slow {block_time: 90s}\n${yaml.replace('block_time: 1m30s', '<<: *slow')}`],
  ['before a second document', `${yaml}---\nnode:\n  block_time: 1s\n`],
])('evnode.yaml %s', (_, config) => {
  expect(guard(config, `echo "\${peers[*]}" $quorum $rank $rest "\${setting[signer.signer_type]}"`)).toBe(
    '192.0.2.1/5001 2001:db8::3/5002 2 1 90 kms',
  )
})

test("a pause outlasts three of DA's blocks, however slow they are", () => {
  expect(guard(yaml, 'echo $pausedMax', '--evnode.da.block_time=30s')).toBe('150')
})

test('a switch is on in each spelling', () => {
  expect(guard('node:\n  lazy_mode: True\n', 'echo $rest')).toBe('60')
  expect(guard('node:\n  lazy_mode: True\n', 'echo $rest', '--evnode.node.lazy_mode=0')).toBe('1')
})

test('flags win, in each spelling', () => {
  const flags = [
    '--evnode.node.lazy_mode',
    '--rollkit.node.block_time',
    '100ms',
    '--evnode.node.lazy_block_interval=10s',
  ]
  expect(guard(yaml, 'echo $rest $blockWait', ...flags)).toBe('10 25')
})

test("root reads no configuration through a link of the node's user", ({ skip }) => {
  if (process.getuid?.() !== 0) skip()
  const link = 'cd "$home/config"; mv evnode.yaml other; ln -s other evnode.yaml'
  const read = `setting=(); read_settings; echo "\${setting[signer.signer_type]:-none}"`
  expect(guard(yaml, `${link}; ${read}; chown -h 65534 evnode.yaml; ${read}`)).toBe('kms\nnone')
})

test('the filter holds barriers and blocks also in a packet that does not name its sender', () => {
  const rules = guard(yaml, 'hold=all abstains=0 outgoing_rules ip6tables').split('\n')
  expect(rules.filter((rule) => !rule.includes('Entries'))).toEqual(
    ['04', '00'].map((type) => expect.stringMatching(`-d 2001:db8::3 --dport 5002 .*Type.${type}.* -j DROP`)),
  )
})

test('the guard compares each setting in which members must agree', () => {
  const [comparison = ''] =
    /^# .*\nobserve_agreed\(\) \{[\s\S]*?^\}/m.exec(
      readFileSync(new URL('../../../src/evnode/guard/guard-observe.sh', import.meta.url), 'utf8'),
    ) ?? []
  for (const key of keysWhere(({ members }) => members === 'mustAgree')) expect(comparison).toContain(key)
})
