// The node's `rollback` takes no flag for its database, so it must get the unit's settings in another way.
import { spawnSync } from 'node:child_process'
import { mkdirSync, symlinkSync, truncateSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, test } from 'vitest'
import { withLibraries } from '../../src/base/shell-files.ts'
import { heightQuestion } from '../../src/chain/offline-height.ts'
import { launcherText } from '../../src/host/container/launcher.ts'
import { nodeIn, scratch } from '../host/locally.ts'

const mib = 2 ** 20
const printsSettings = '#!/bin/sh\ntr "\\0" "\\n" < /proc/$$/environ | grep _DB_ | sort\necho "$1"'

interface Given {
  readonly flags?: string
  /** More lines of `systemctl show`. `DIR` is the host's directory. */
  readonly shown?: string
  readonly files?: Readonly<Record<string, string>>
  /** The sizes of memtables' logs below `data`, in MiB. */
  readonly logs?: Readonly<Record<string, number>>
}

/** A host whose node is a link to the program `evm-2`, which prints the database settings that it gets. */
function hostWith({ flags = '', shown = '', files = {}, logs = {} }: Given) {
  const dir = scratch()
  const spec = { ...nodeIn(dir), user: '' }
  const write = (path: string, text: string) => {
    mkdirSync(dirname(join(dir, path)), { recursive: true })
    writeFileSync(join(dir, path), text, { mode: 0o755 })
  }
  const all = {
    'bin/evm-2': printsSettings,
    'bin/runuser': '#!/bin/bash\nshift 3\nexec "$@"',
    'bin/systemctl': `#!/bin/sh\ncase $* in *User*) echo root ;; *) cat ${dir}/shown ;; esac`,
    shown: `ExecStart={ path=${spec.binary} ; argv[]=${spec.binary} start ${flags} ; ignore_errors=no ; pid=0 }\n${shown.replaceAll('DIR', dir)}\n`,
    ...files,
  }
  for (const [path, text] of Object.entries(all)) write(path, text)
  symlinkSync('evm-2', spec.binary)
  for (const [path, size] of Object.entries(logs)) {
    write(`home/data/${path}`, '')
    truncateSync(join(dir, 'home/data', path), size * mib)
  }
  const run = ([program = '', ...args]: readonly string[]) => {
    const env = { PATH: `${dir}/bin:${process.env['PATH']}` }
    const { stdout, stderr } = spawnSync(program, args, {
      env,
      encoding: 'utf8',
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    return `${stdout}${stderr}`.replaceAll('evm-2_DB_', '').split('\n').filter(Boolean)
  }
  const guard = withLibraries('unit=$0 binary=$1 home=$2\n. guard-start.sh\n$3; echo "${said:-}"')
  return {
    ask: (when?: 'outgrown') => run(heightQuestion({ facts: {} }, spec, when)),
    /** `said` is lost in a subshell, so the guard's question is printed at once. */
    inGuard: (job: string) =>
      run([
        'bash',
        '-uc',
        guard.replace('$3;', `read_store_height() { node_rollback; echo "$said"; }; $3;`),
        spec.unit,
        spec.binary,
        spec.home,
        job,
      ]),
  }
}

const yaml = (text: string) => ({ 'home/config/evnode.yaml': text })

test.each<[string, Given, string[]]>([
  ['nothing for a plain unit', { flags: '--home /h --evnode.da.namespace a' }, []],
  [
    'flags in each spelling, of which the last counts',
    {
      flags:
        '--evnode.db_compactors 2 --rollkit.db_compactors=3 --evnode.db_badger_options=memtablesize=268435456; compression=none --evnode.db_value_threshold 512',
    },
    ['BADGER_OPTIONS=memtablesize=268435456; compression=none', 'COMPACTORS=3', 'VALUE_THRESHOLD=512'],
  ],
  [
    'an empty flag, which overrides the file',
    { flags: '--evnode.db_badger_options= --home /h' },
    ['BADGER_OPTIONS=;'],
  ],
  [
    'flags in a variable',
    { flags: '$MORE', shown: 'Environment=A=b "MORE=--a --evnode.db_compactors 5"' },
    ['COMPACTORS=5'],
  ],
  [
    'the path of a flag, where the file has another',
    { flags: '--evnode.db_path data', files: yaml('db_path: x\n') },
    ['PATH=data'],
  ],
  ['no path where both agree', { flags: '--evnode.db_path data', files: yaml('db_path: data\n') }, []],
  [
    "a container's variables",
    {
      files: {
        'bin/docker-compose.override.yml': '',
        'bin/docker-compose.yml': 'services:\n  node:\n    environment:\n      evm-2_DB_COMPACTORS: "6"\n',
      },
    },
    ['COMPACTORS=6'],
  ],
])("evha's question and the guard's get %s", (_, given, variables) => {
  const host = hostWith(given)
  expect(host.ask()).toEqual([...variables, 'rollback'])
  expect(host.inGuard('node_rollback')).toEqual([...variables, 'rollback'])
})

test("a question gets the variables of the unit's own program; a file overrides Environment=, and a flag both", () => {
  const { ask } = hostWith({
    shown: `Environment=evm_DB_COMPACTORS=2 evm_DB_VALUE_THRESHOLD=32 "evm_DB_BADGER_OPTIONS=a=1; b=2" other_DB_COMPACTORS=9
EnvironmentFiles=DIR/env (ignore_errors=no)
EnvironmentFiles=DIR/absent (ignore_errors=yes)
ExecStart={ path=/usr/bin/evm ; argv[]=/usr/bin/evm start --evnode.db_value_threshold=64 ; ignore_errors=no }`,
    files: {
      env: '# evm_DB_COMPACTORS=8\nevm_DB_COMPACTORS="3"\r\n',
      'bin/systemctl': '#!/bin/sh\ntail -n +2 "${0%/*}/../shown"',
    },
  })
  expect(ask()).toEqual(['BADGER_OPTIONS=a=1; b=2', 'COMPACTORS=3', 'VALUE_THRESHOLD=64', 'rollback'])
})

test.each<[string, Given, string | null]>([
  ['the default', { logs: { 'testapp/00003.mem': 128, 'testapp/00000.mem': 0 } }, null],
  ['a size that is gone', { logs: { 'testapp/00003.mem': 512 } }, `;memtablesize=${256 * mib}`],
  [
    'a size that the file has lowered',
    {
      logs: { 'testapp/00003.mem': 128 },
      files: yaml('db_badger_options: "syncwrites=true; MemTableSize = 0x800000"\n'),
    },
    `syncwrites=true; MemTableSize = 0x800000;memtablesize=${64 * mib}`,
  ],
  [
    'the size of the file, beside a second database',
    {
      logs: { 'testapp/00003.mem': 16, 'executor/00001.mem': 128 },
      files: yaml('db_badger_options: memtablesize=8388608\n'),
    },
    null,
  ],
])(
  'after a kill with %s, the store is opened with room for its memtable before a start, if it needs that',
  (_, given, options) => {
    const host = hostWith(given)
    const opened = options === null ? [] : [`BADGER_OPTIONS=${options}`, 'rollback']
    expect(host.ask('outgrown')).toEqual(opened)
    expect(host.inGuard('fit_memtable')).toEqual(opened)
  },
)

test.each([
  [true, 'exec'],
  [false, 'run'],
])('a launcher gives the settings to its container (running: %s)', (isUp, verb) => {
  const docker = `#!/bin/sh\nif [ "$1" = inspect ]; then echo image name /usr/bin/evm-2 / ${isUp}; else printf '%s\\n' "$@"; fi`
  const { ask } = hostWith({
    flags: '--evnode.db_badger_options a=1; b=2',
    files: {
      'bin/docker-compose.yml': '',
      'bin/evm-2': launcherText(),
      'bin/docker': docker.replace(' / ', ' "${0%/bin/*}/home" '),
    },
  })
  const words = ask()
  expect(words[0]).toBe(verb)
  expect(words.slice(0, words.indexOf('/usr/bin/evm-2'))).toContain('--env=BADGER_OPTIONS=a=1; b=2')
})
