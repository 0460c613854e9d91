// The fence reads flags and YAML with awk. It must decide as evha's own reader does: a wrong yes forks, a wrong no costs a member.
import { spawnSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { script } from '../../../src/base/command.ts'
import { readConfig } from '../../../src/evnode/config/config.ts'
import { effectiveConfig } from '../../../src/evnode/config/effective.ts'
import { recordOf } from '../../../src/evnode/on-host/namespace-record.ts'
import { parseUnit } from '../../../src/evnode/unit/unit.ts'
import {
  installMemberFence,
  memberFenceFiles,
  recordPath,
  writeRecord,
} from '../../../src/host/fence/member-fence.ts'
import { configPath } from '../../../src/host/systemd/unit-files.ts'
import { texts } from '../../evnode/spellings.ts'
import { nodeIn, scratch } from '../locally.ts'

function start(
  flags: string,
  yaml: string | null,
  variables: Record<string, string> = {},
  record = '',
  beside: Record<string, string> = {},
) {
  const dir = scratch()
  const spec = nodeIn(dir)
  const shown = `ExecStart={ path=${dir}/node ; argv[]=${dir}/node start ${flags} ; ignore_errors=no }\n`
  for (const [name, text] of Object.entries({ shown, ...beside })) writeFileSync(join(dir, name), text)
  writeFileSync(join(dir, 'systemctl'), `#!/bin/sh\ncat ${dir}/shown\n`, { mode: 0o755 })
  mkdirSync(dirname(configPath(spec)), { recursive: true })
  if (yaml !== null) writeFileSync(configPath(spec), yaml)
  const options = { env: { ...variables, PATH: `${dir}:${process.env['PATH']}` }, encoding: 'utf8' } as const
  for (const { argv } of [installMemberFence(spec), writeRecord(spec, record)])
    expect(spawnSync(argv[0], argv.slice(1), options).status).toBe(0)
  return spawnSync(
    'sh',
    [memberFenceFiles(spec).program, spec.unit, configPath(spec), recordPath(spec)],
    options,
  )
}

const on = 'node:\n  aggregator: true\nraft:\n  node_id: a\n  enable: true\n'
const off = 'raft:\n    enable: false\n    raft_dir: /var/raft\ninstrumentation:\n    enable: true\n'

test.each([
  ['', on, true],
  ['', off, false],
  ['', 'node:\n  aggregator: true\n', false],
  ['', 'raft:\n  node_id: a\nother:\n  enable: true\n', false],
  ['', 'raft:\n  # enable: true\n  enable: false # true\n', false],
  ['', '# raft:\n#   enable: true\n', false],
  ['', 'raft: # ours\n\n  # a comment\n  enable: True\r\n', true],
  ['', 'raft: { node_id: a, enable: true }\n', true],
  ['', 'raft: { enable: false }\nother: { enable: true }\n', false],
  ['', '{\n  "raft": {\n    "enable": true\n  }\n}\n', true],
  ['', `${on}raft.enable: false\n`, false],
  ['', `${off}RAFT.ENABLE: 1\n`, true],
  ['', `x-old:\n  raft:\n    enable: true\n${off}`, false],
  ['', 'x: &on {enable: true}\nraft:\n  <<: *on\n', true],
  ['', 'x: &on {enable: true}\nraft:\n  <<: *on\n  enable: false\n', false],
  ['', `node: {}\n---\n${on}`, false],
  ['--evnode.raft.enable', off, true],
  ['--evnode.raft.enable=true', off, true],
  ['--evnode.raft.enable=false', on, false],
  ['--rollkit.raft.enable=false', on, false],
  ['--evnode.raft.enable --evnode.raft.enable=false', on, false],
])('flags %j with evnode.yaml %j start a member: %s', (flags, configText, isMember) => {
  const unit = parseUnit(`[Service]\nExecStart=/bin/node start ${flags}\n`)
  expect(effectiveConfig({ unit, configText }).raft.enable).toBe(isMember)
  const { status, stderr } = start(flags, configText)
  expect(status, stderr).toBe(isMember ? 0 : 1)
  expect(stderr).toEqual(isMember ? '' : expect.stringMatching(/Raft is off.*evha repair RUNBOOK NODE/s))
})

test('variables in the command line count with their values', () => {
  expect(start('$ARGS', on, { ARGS: '--a --evnode.raft.enable=false' }).status).toBe(1)
  expect(start('--evnode.raft.enable=${RAFT}', off, { RAFT: 'true' }).status).toBe(0)
})

test('without evnode.yaml the node does not start', () => {
  expect(start('', null).status).not.toBe(0)
})

const chain = recordOf(readConfig('da: { namespace: ours, data_namespace: our data }'))
const ours = `${on}da:\n  namespace: ours\n  data_namespace: our data\n`

test.each([
  ['', ours, null],
  ['', ours.replace('ours', 'other'), 'da.namespace'],
  ['', `${on}da: {}\n`, 'da.namespace'],
  ['', `${on}da:\n  namespace: ours\n`, 'da.data_namespace'],
  ['', `${ours}DA.Forced_Inclusion_Namespace: new\n`, 'da.forced_inclusion_namespace'],
  ['', `${ours}  forced_inclusion_namespace: ~\n`, null],
  ['', `${on}x: &x ours\nda: { namespace: *x, data_namespace: 'our data' }\n`, null],
  ['', ours.replace(' our data', ' >-\n    our\n    data'), null],
  ['', ours.replace(' ours', ' |\n    ours'), 'da.namespace'],
  ['--rollkit.da.namespace other --home /h', ours, 'da.namespace'],
  ['--evnode.da.data_namespace= --home /h', ours, 'da.data_namespace'],
  [
    '--evnode.da.namespace=${NAME} --evnode.da.data_namespace "our data" --home /h',
    `${on}da.namespace: other\n`,
    null,
  ],
])('with a record, flags %j and evnode.yaml %j are refused for: %s', (flags, configText, key) => {
  const { status, stderr } = start(flags, configText, { NAME: 'ours' }, chain)
  expect([status, /its (\S+) is not the chain's/.exec(stderr)?.[1] ?? null]).toEqual([
    key === null ? 0 : 1,
    key,
  ])
})

test('without a record a member starts with any namespace', () => {
  expect(start('', ours.replace('ours', 'other')).status).toBe(0)
})

test("a container's variable counts", () => {
  const compose = (value: string) => ({
    'docker-compose.override.yml': '',
    'docker-compose.yml': `services:\n  node:\n    environment:\n      "node_DA.NAMESPACE": ${value}\n`,
  })
  expect(['ours', 'other'].map((value) => start('', ours, {}, chain, compose(value)).status)).toEqual([0, 1])
})

test('the fence reads a namespace as the node does, or lets the member start', () => {
  const letters = fc.constantFrom(...'0011789_.exob+-f')
  const words = fc.sample(fc.string({ unit: letters, minLength: 2, maxLength: 6 }), { seed: 1, numRuns: 30 })
  const spellings = [...texts.map(([written]) => written), '6465766e6574', '1e-2', ...words].filter(
    (word) => word !== '""',
  )
  const cases = spellings.flatMap((written) => {
    const config = readConfig(`da.namespace: ${written}\n`)
    const others = [config.daNamespace, written, '7'].map(
      (name) => recordOf({ agreed: { 'da.namespace': name } }).split('\n')[0] ?? '',
    )
    return [...new Set(others)]
      .filter((one) => one.startsWith('da.namespace'))
      .map((record) => ({ written, record, isSame: record === `da.namespace ${config.daNamespace}` }))
  })
  const [sh, ...args] = script(
    `. config-values.sh
. namespaces.sh
while [ "$#" -gt 0 ]; do echo "=$({ printf '%s\\n' "$1" --; printf 'da.namespace: %s\\n' "$2" | config_values marked; } | other_namespace)"; shift 2; done`,
    ...cases.flatMap(({ record, written }) => [record, written]),
  )
  const starts = spawnSync(sh, args, { encoding: 'utf8' })
    .stdout.split('\n')
    .map((line) => line === '=')
  const wrong = cases.filter(({ isSame }, k) => starts[k] !== isSame)
  expect(wrong.filter(({ isSame }) => isSame)).toEqual([])
  expect([...new Set(wrong.map(({ written }) => written))]).toEqual([
    '123456789012345678901234',
    '.inf',
    "'it''s'",
    '"a\\u00e9 #b"',
  ])
})
