// The fence reads flags and YAML with awk. It must decide as evha's own reader does: a wrong yes forks, a wrong no costs a member.
import { spawnSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, test } from 'vitest'
import { effectiveConfig } from '../../../src/evnode/config/effective.ts'
import { parseUnit } from '../../../src/evnode/unit/unit.ts'
import { installMemberFence, memberFenceFiles } from '../../../src/host/fence/member-fence.ts'
import { configPath } from '../../../src/host/systemd/unit-files.ts'
import { nodeIn, scratch } from '../locally.ts'

function start(flags: string, yaml: string | null, variables: Record<string, string> = {}) {
  const dir = scratch()
  const spec = nodeIn(dir)
  const shown = `ExecStart={ path=/bin/node ; argv[]=/bin/node start ${flags} ; ignore_errors=no }\n`
  writeFileSync(join(dir, 'shown'), shown)
  writeFileSync(join(dir, 'systemctl'), `#!/bin/sh\ncat ${dir}/shown\n`, { mode: 0o755 })
  mkdirSync(dirname(configPath(spec)), { recursive: true })
  if (yaml !== null) writeFileSync(configPath(spec), yaml)
  const options = { env: { ...variables, PATH: `${dir}:${process.env['PATH']}` }, encoding: 'utf8' } as const
  const [program, ...args] = installMemberFence(spec).argv
  expect(spawnSync(program, args, options).status).toBe(0)
  return spawnSync('sh', [memberFenceFiles(spec).program, spec.unit, configPath(spec)], options)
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
