// The guard's copies of a member's start files, with real files. Only systemctl is a script.
import { spawnSync } from 'node:child_process'
import { mkdtempSync, realpathSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { withLibraries } from '../../src/base/shell-files.ts'

let dir = ''
beforeEach(() => {
  dir = realpathSync(mkdtempSync(join(tmpdir(), 'evha-copies-')))
})
afterEach(() => rmSync(dir, { recursive: true }))

/** Runs commands on a member whose guard has made its copies. `lost` is what evha then finds. */
function after(commands: string): string[] {
  const program = withLibraries(`. good-copies.sh
unit=u.service home=$PWD/home dropIns=$PWD/u.service.d volatile=$PWD/run
mkdir -p bin home/config u.service.d run
printf '[Unit]\\nAssertPathExists=|%s/raft\\n[Service]\\nUser=node\\n' "$PWD" > u.service
printf 'A=1\\nB=2\\n' > env
echo secret > passphrase && chmod 640 passphrase
echo 'key: value' > home/config/evnode.yaml
echo '{}' > home/config/signer.json
: > raft
printf '%s\\n' '#!/bin/sh' "echo EnvironmentFiles=$PWD/env 'ExecStart={ argv[]=node --pass=$PWD/passphrase $home/config/signer.json ; }'" "cat $PWD/shown" > bin/systemctl
: > shown
chmod +x bin/systemctl
PATH=$PWD/bin:$PATH
evha() { bash -c "$EVHA" bash "$1" "$unit" "$home" "$dropIns" "$volatile"; }
lost() { evha find; }
keep_good_copies
${commands}`)
  const env = { ...process.env, EVHA: withLibraries('. lost-start-files.sh') }
  const { stdout, stderr } = spawnSync('bash', ['-c', program], { cwd: dir, encoding: 'utf8', env })
  expect(stderr).toBe('')
  return stdout.replaceAll(join(dir, '/'), '').split('\n').filter(Boolean)
}

test.each([
  [':', []],
  ['rm env', ['gone env']],
  ['truncate -s 6 env', ['cut env']],
  ['truncate -s 3 passphrase', ['cut passphrase']],
  ['truncate -s 0 home/config/evnode.yaml', ['cut home/config/evnode.yaml']],
  ['head -c 9 /dev/zero > u.service', ['zeroed u.service']],
  ["sed -i '$d' u.service", ['cut u.service']],
  ['rm raft', ['permit raft']],
  ["sed -i '$d' env", []],
  ['echo other > passphrase', []],
  ['rm home/config/signer.json', []],
])('after `%s`, and another round of the guard, evha finds %j', (damage, found) => {
  expect(after(`${damage}; keep_good_copies; lost`)).toEqual(found)
})

test('a restore brings back content and mode, and keeps what was left', () => {
  const restored = 'lost; cat passphrase; stat -c %a passphrase; cat passphrase.evha-damaged'
  expect(after(`truncate -s 3 passphrase; evha restore > /dev/null; ${restored}`)).toEqual([
    'secret',
    '640',
    'sec',
  ])
})

test('a restore brings back a directory that is gone, with its mode', () => {
  const again = 'rm -r run/good; chmod 750 home/config; keep_good_copies'
  const restored = 'lost; cat home/config/evnode.yaml; stat -c %a home/config'
  expect(after(`${again}; rm -r home; evha restore > /dev/null; ${restored}`)).toEqual(['key: value', '750'])
})

test('an edited file gets a new copy once the node has started with it', () => {
  const edited = 'echo C=3 >> env; keep_good_copies; rm env; evha restore > /dev/null; cat env'
  expect(after(edited)).toEqual(['A=1', 'B=2', 'C=3'])
})

test('a member that has started and works without the last line of its unit has lost nothing', () => {
  const restarted = "sed -i '$d' u.service; touch -d '1 hour ago' u.service; : > run/booted; keep_good_copies"
  expect(after(`${restarted}; lost`)).toEqual([])
})

/** The node has started a minute ago, so every file is younger; and the guard has its copies. */
const running = `date -d '1 minute ago' '+ExecMainStartTimestamp=%a %F %T %Z' > shown; echo "FragmentPath=$PWD/u.service" >> shown`
const edit = 'echo "pruning_mode: enabled" >> home/config/evnode.yaml'

test.each([
  [':', []],
  [edit, ['untried home/config/evnode.yaml']],
  ['echo other > passphrase; touch -d 2001-01-01 passphrase', ['untried passphrase']],
  ['echo LimitNOFILE=9 >> u.service', ['untried u.service']],
  ["printf '[Service]\\nRestart=always\\n' >> u.service", []],
  [`${edit}; evha begins; evha passed`, []],
  [`${edit}; evha begins; evha passed; ${edit}`, ['untried home/config/evnode.yaml']],
  [`${edit}; evha begins; ${edit}; evha passed`, ['untried home/config/evnode.yaml']],
  [`${edit}; evha begins; printf no | evha failed`, ['refused home/config/evnode.yaml', 'why no']],
])('after `%s` beside a running node, evha finds %j', (change, found) => {
  expect(after(`${running}; ${change}; keep_good_copies; lost`)).toEqual(found)
})

test('a file with which no node has run does not replace the good copy', () => {
  const lost = 'keep_good_copies; rm home/config/evnode.yaml; evha restore > /dev/null'
  expect(after(`${running}; ${edit}; ${lost}; cat home/config/evnode.yaml`)).toEqual(['key: value'])
})

test('neither the key nor the permit comes back, and only root reaches the copies', () => {
  expect(
    after(
      'rm raft home/config/signer.json; evha restore > /dev/null; ls raft home/config/s* 2> /dev/null; stat -c %a run/good',
    ),
  ).toEqual(['700'])
})
