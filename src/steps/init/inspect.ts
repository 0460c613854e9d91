import { sizeInWords } from '../../base/byte-words.ts'
import { reads, script, sh } from '../../base/command.ts'
import type { HostProcess } from '../../check/preflight/starters/starters.ts'
import { homeFiles } from '../../evnode/home.ts'
import { databaseMark } from '../../evnode/store/store.ts'
import { isNodeStart } from '../../evnode/unit/unit.ts'
import { labelledLines } from '../../host/labelled-lines.ts'
import { showServices } from '../../host/systemd/systemd.ts'

/** What a host reports before evha knows anything about it. */
export interface InitHostInspection {
  readonly hostname: string
  readonly bootId: string
  /** The path before /etc/systemd/system under which this host's files lie: '' on a real host, a directory in a lab. */
  readonly root: string
  /** Addresses of its interfaces, as `hostname -I` prints them. */
  readonly addresses: readonly string[]
}

/** A service that systemd has loaded. */
export interface LoadedUnit {
  readonly name: string
  readonly active: string
  readonly mainPid: number
  readonly fragmentPath: string
  readonly dropIns: readonly string[]
  readonly user: string
  /** The words of its command, without quotes; only good enough to recognise it. */
  readonly argv: readonly string[]
}

const unitDir = '/etc/systemd/system'

/** Prints `key value` lines. */
export const inspectHostForInit = () =>
  reads(
    'see what host it is',
    script(`. boot-id.sh
echo "hostname $(uname -n)"
echo "boot $(boot_id)"
echo "unitpath $(systemctl show --property=UnitPath --value)"
echo "addresses $(hostname -I 2>/dev/null || true)"`),
  )

export function readHost(text: string): InitHostInspection {
  const value = labelledLines(text)
  const units = value('unitpath')
    .split(' ')
    .find((dir) => dir.endsWith(unitDir))
  return {
    hostname: value('hostname'),
    bootId: value('boot'),
    root: units?.slice(0, -unitDir.length) ?? '',
    addresses: value('addresses').split(' ').filter(Boolean),
  }
}

/** All services that are loaded; their command lines may hold secrets. */
export const findUnits = () =>
  showServices(
    'Id',
    'LoadState',
    'ActiveState',
    'MainPID',
    'FragmentPath',
    'DropInPaths',
    'User',
    'ExecStart',
  )

/** The services that start a node, the running ones first. */
export function nodeUnits(shown: string): readonly LoadedUnit[] {
  return shown
    .split('\n\n')
    .map(unitOf)
    .filter(({ argv }) => isNodeStart(argv))
    .sort((one, other) => Number(other.active === 'active') - Number(one.active === 'active'))
}

function unitOf(shown: string): LoadedUnit {
  const value = (key: string) =>
    shown
      .split('\n')
      .find((line) => line.startsWith(`${key}=`))
      ?.slice(key.length + 1) ?? ''
  return {
    name: value('Id'),
    active: value('ActiveState'),
    mainPid: Number(value('MainPID')) || 0,
    fragmentPath: value('FragmentPath'),
    dropIns: value('DropInPaths').split(' ').filter(Boolean),
    user: value('User'),
    argv: (/argv\[\]=(.*?) ;/.exec(value('ExecStart'))?.[1] ?? '').split(/\s+/).filter(Boolean),
  }
}

/** Processes with a word that may start a node; their command lines may hold secrets. */
export const findProcesses = () =>
  reads(
    'look for a node that runs without a unit',
    script(`set +e # A process that ended meanwhile is nothing found.
tab=$(printf '\\t')
grep -lzxE 'start|run|node' /proc/[0-9]*/cmdline 2>/dev/null | while read -r cmdline; do
  dir=\${cmdline%/cmdline}
  printf '%s\\t%s\\t%s\\t%s\\t%s\\t%s\\t%s\\n' "\${dir#/proc/}" "$(sed -n 's/^PPid:[^0-9]*//p' "$dir/status")" "$(stat -c %U "$dir")" \\
    "$(tr '\\n' ' ' < "$dir/cgroup")" "$(readlink "$dir/exe")" "$(readlink "$dir/cwd")" "$(tr '\\n\\t' '  ' < "$cmdline" | tr '\\0' '\\t')"
done 2>/dev/null
true`),
    { sensitive: true },
  )

export function nodeProcessesIn(text: string): readonly HostProcess[] {
  const found = text
    .split('\n')
    .map((line) => line.split('\t'))
    .map(([pid = '', parent = '', user = '', cgroup = '', program = '', workingDirectory = '', ...argv]) => ({
      pid: Number(pid),
      parentPid: Number(parent),
      user,
      cgroup,
      program,
      workingDirectory,
      variables: [],
      argv: argv.at(-1) === '' ? argv.slice(0, -1) : argv,
    }))
    .filter(({ argv }) => isNodeStart(argv))
  // `sudo` and the like wait for the node and have its command line in their own.
  return found.filter(({ pid }) => !found.some(({ parentPid }) => parentPid === pid))
}

/** Prints size and databases of a node's data, its binary and its passphrase file as `key value` lines. */
export const inspectNode = (node: {
  readonly home: string
  readonly binary: string
  readonly passphraseFile: string
}) =>
  reads(
    'inspect data, binary and passphrase file',
    sh('inspect-init-node.sh', {
      data: homeFiles(node.home).data,
      binary: node.binary,
      pass: node.passphraseFile,
      mark: databaseMark,
    }),
    { timeoutMs: 60_000 },
  )

export interface InitNodeInspection {
  /** In words, or why it is unknown. */
  readonly dataSize: string
  readonly databases: readonly string[]
  /** sha256; '' if absent. */
  readonly binarySha256: string
  readonly passphraseThere: boolean
}

export function readNode(text: string): InitNodeInspection {
  const lines = text.split('\n').map((line) => line.split(' '))
  const all = (key: string) => lines.filter(([name]) => name === key).map(([, ...rest]) => rest.join(' '))
  const [why] = all('unsized')
  return {
    dataSize: why === undefined ? sizeInWords(Number(all('bytes')[0] ?? 0)) : `could not be measured: ${why}`,
    databases: all('database'),
    binarySha256: all('binary')[0] ?? '',
    passphraseThere: all('passphrase').length > 0,
  }
}

/** The path on another host that corresponds to one on the source: the same, below the other host's root. */
export function pathOn(path: string, from: InitHostInspection, to: InitHostInspection): string {
  const isBelow = from.root !== '' && path.startsWith(`${from.root}/`)
  return isBelow ? `${to.root}${path.slice(from.root.length)}` : path
}
