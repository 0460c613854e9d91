import { beginMarks } from '../../src/chain/da/marks.ts'
import { inspectUpkeep } from '../../src/check/inspect/settings.ts'
import { measureSync } from '../../src/check/preflight/as-member/pace.ts'
import { inspectSurroundings } from '../../src/check/preflight/as-member/surroundings.ts'
import { findUnmounted } from '../../src/check/preflight/mounts.ts'
import { findStarters } from '../../src/check/preflight/starters/starters.ts'
import { surveyHost } from '../../src/check/preflight/survey.ts'
import { findFiles } from '../../src/cluster/member/missing-files.ts'
import { findSharers } from '../../src/cluster/member/version/shared-files.ts'
import { askedFlags, neededFlags } from '../../src/evnode/version.ts'
import { inspectBinary, inspectDefaults } from '../../src/host/binary.ts'
import { inspectSize } from '../../src/host/data-bytes.ts'
import { listPermitUsers } from '../../src/host/fence/own-paths.ts'
import { pauseDa } from '../../src/host/guard/member-guard.ts'
import { keepEarlierDigests } from '../../src/host/listing/earlier-digests.ts'
import { emptiedIn, snapshotTree, takeSnapshot } from '../../src/host/listing/snapshot.ts'
import { tryPlaces } from '../../src/host/places/places.ts'
import { surveyResources } from '../../src/host/resources.ts'
import { listenerText } from '../../src/host/sockets.ts'
import { killScript, startScript, statusScript } from '../../src/remote/detached.ts'
import type { NodeSpec } from '../../src/runbook/node-spec.ts'
import { inspectReturn } from '../../src/steps/drill/strike.ts'
import { findForeignFiles } from '../../src/steps/repair/own-store.ts'
import { findDockerOnly } from '../../src/traffic/talkers/docker-only.ts'
import { listSockets } from '../../src/traffic/talkers/ports.ts'
import { directScripts } from './direct.ts'
import { parentOf } from './files.ts'
import { HostGround } from './ground.ts'
import type { Job, SimHost } from './host.ts'
import { missingFiles } from './missing-files.ts'
import { spawn } from './programs.ts'
import { textOf } from './script-text.ts'
import { sha256 } from './sha256.ts'
import { Text } from './shell/ground.ts'
import { Shell } from './shell/run.ts'
import { type Waits, waited } from './shell/soon.ts'

/** The answer of a command. */
export interface Said {
  readonly code: number
  readonly out: string
  readonly err?: string
}

/** `holds` names a shell whose locks are released when the command is killed. */
export type Model = (
  host: SimHost,
  args: readonly string[],
  stdin: string,
  holds: (shell: Shell) => void,
) => Said | Waits<Said>

const ok = (out = ''): Said => ({ code: 0, out })

/**
 * Scripts whose tools (awk, /proc, real tar) are not simulated; a model gives their whole output. Scripts are
 * recognised by their own text, which comes from the code that builds them. So a changed script is still recognised,
 * and contract.test.ts checks the model against it.
 */
export function modelledScripts(spec: NodeSpec): ReadonlyMap<string, Model> {
  return new Map<string, Model>([
    [textOf(surveyHost(spec)), survey],
    [textOf(inspectBinary(spec.binary)), binaryThere],
    [
      textOf(inspectDefaults(spec.binary)),
      () => ok('  --evnode.indexer.depth uint   how deep (default 7)\n--\nindexer:\n  label: usual\n'),
    ],
    [textOf(inspectReturn(spec)), comesBack],
    [textOf(inspectUpkeep(spec)), upkeep],
    [textOf(surveyResources(spec, '')), ground],
    [textOf(findStarters(spec)), starters],
    [textOf(findFiles(spec)), missingFiles],
    [textOf(takeSnapshot(spec)), snapshot],
    [textOf(emptiedIn(spec)), () => ok()],
    [textOf(inspectSize(spec)), () => ok('65536\n')],
    // No simulated host has had an earlier migration.
    [textOf(keepEarlierDigests({ file: '' })), () => ok()],
    // No simulated host has a second chain, a tmpfs, Docker or perl.
    ...[
      listPermitUsers(''),
      findSharers(spec, ''),
      inspectSurroundings(spec, []),
      findDockerOnly([]),
      measureSync(''),
      tryPlaces('', []),
    ].map((command): [string, Model] => [textOf(command), () => ok()]),
    // No simulated host can filter the way to DA, so evha times its stop.
    [textOf(pauseDa(spec)), () => ({ code: 1, out: '' })],
    // A simulated store has no memtable, so evha leaves it no marks, and waits for the node's own stop.
    [textOf(beginMarks(spec)), () => ok()],
    // A simulated node may write every file.
    [textOf(findForeignFiles(spec, '')), () => ok()],
    // No simulated host has a volume.
    [textOf(findUnmounted(spec)), () => ok()],
    // No simulated node has an application port.
    [textOf(listSockets(spec)), () => ok()],
    [startScript, startJob],
    [statusScript, tellJob],
    [killScript, killJob],
    ...directScripts(spec),
  ])
}

/** A binary with the text `v1.1.3` lacks the flags of later releases. */
const about = (binary: string) => [
  'version testapp simulated ',
  'help there',
  ...(binary.includes('v1.1.3') ? neededFlags : askedFlags).map((flag) => `flag ${flag}`),
]

/** $1 binary. */
const binaryThere: Model = ({ files }, [binary = '']) => {
  const text = files.read(binary)
  return ok(text === null ? '' : `binary ${sha256(text)}\n${about(text).join('\n')}\n`)
}

const comesBack: Model = () => ok('Restart=always\nUnitFileState=enabled\nrules=3\n')

/** $1 unit. */
const upkeep: Model = ({ now, systemd }, [unit = '']) =>
  ok(`clock=${Math.floor(now)}
Restart=${systemd.service(unit)?.setting('Restart') ?? 'no'}
UnitFileState=${systemd.isEnabled(unit) ? 'enabled' : 'disabled'}
NRestarts=${systemd.service(unit)?.restarts ?? 0}
StartLimitIntervalUSec=0
`)

const publicKeyIn = (text: string | null): string => /"pub_key"\s*:\s*"([^"]*)"/.exec(text ?? '')?.[1] ?? ''

/** $2 binary, $3 unit, $4 genesis, $5 signer, $6 node key, $7 passphrase, $8 lock directory, $9 data. */
const survey: Model = (
  { files, now },
  [
    ,
    binary = '',
    unit = '',
    genesis = '',
    signer = '',
    key = '',
    pass = '',
    lock = '',
    data = '',
    config = '',
    raft = '',
  ],
) => {
  const sum = (path: string): string => {
    const text = files.read(path)
    return text === null ? '' : sha256(text)
  }
  const lines = [
    'tar gnu',
    'systemd 252',
    `binary ${sum(binary)}`,
    ...(files.exists(binary) ? about(files.read(binary) ?? '') : []),
    ...(files.exists(unit) ? ['unit there'] : []),
    `genesis ${sum(genesis)}`,
    `signer ${sum(signer)}`,
    ...(files.exists(signer) ? [`signer-public ${publicKeyIn(files.read(signer))}`] : []),
    ...(files.exists(key) ? [`nodekey ${publicKeyIn(files.read(key))}`] : []),
    ...(pass === '' || (files.read(pass) ?? '') !== '' ? ['passphrase there'] : []),
    ...(files.isDir(lock) ? ['store there'] : []),
    `data ${files.isDir(data) ? 65536 : 0}`,
    'files 0',
    ...(files.exists(config) ? ['config there'] : []),
    ...(files.exists(raft) ? ['raft there'] : []),
    'free 1000000000000',
    `clock ${Math.floor(now)}`,
  ]
  return ok(`${lines.join('\n')}\n`)
}

/** The function `room` of the scripts that look at a host: free space for each directory, and what others listen on. */
export function room({ spec, sim, isRaftPortTaken, freeBytes }: SimHost, dirs: readonly string[]): string {
  const [, socket] = listenerText(spec.address, spec.raftPort).split(' ')
  const taken = isRaftPortTaken && !sim.bugs.has('other listeners are not seen') ? `listen ${socket}\n` : ''
  return `${dirs.map((dir) => `free ${freeBytes} ${dir}\n`).join('')}${taken}`
}

/** $1 user, $2 passphrase, $3 signer, $4 config, then the directories. */
const ground: Model = (host, [, pass = '', signer = '', , ...dirs]) => {
  const modes = [pass, signer].flatMap((file) => {
    const entry = file === '' ? undefined : host.files.at(file)
    return entry === undefined
      ? []
      : [
          `mode ${entry.mode.toString(8)} ${file}`,
          `owner ${entry.owner === '' ? 'root' : entry.owner} ${file}`,
        ]
  })
  const lines = [
    ...dirs.map((dir) => `free 1000000000000 ${dir}`),
    'user there',
    ...modes,
    `boot ${host.bootId}`,
    'ntp yes',
  ]
  return ok(`${lines.join('\n')}\n`)
}

/** One moment: nothing else happens in between. */
const snapshot: Model = ({ files, spec }) => {
  const { root, dir } = snapshotTree(spec)
  files.remove(root)
  for (const path of files.below(`${spec.home}/${dir}`)) {
    const content = files.read(path)
    const to = `${root}${path.slice(spec.home.length)}`
    files.makeDirs(parentOf(to))
    if (content !== null && !path.endsWith('/LOCK')) files.write(to, content)
  }
  return ok()
}

/** The live node is the process of its unit, and nothing else starts a node. */
const starters: Model = () => ok()

/** $1 a command line that must succeed first, or ''; $2 directory of the job, then its command. */
function* startJob(host: SimHost, [first = '', dir = '', ...argv]: readonly string[]): Waits<Said> {
  if (first !== '') {
    const err = new Text()
    const io = { stdin: { text: '' }, out: new Text(), err, files: new Map() }
    const code = yield* waited(new Shell(new HostGround(host, () => undefined), []).script(first, io))
    if (code !== 0) return { code, out: '', err: err.text }
  }
  const known = host.jobs.get(dir)
  if (known !== undefined && host.files.isDir(dir)) {
    if (known.argv.length > 0 && known.argv.join('\0') !== argv.join('\0'))
      return { code: 1, out: '', err: `another command was started in ${dir}\n` }
    return tellJob(host, [dir])
  }
  host.files.makeDirs(dir)
  const job: Job = { argv, process: null, exit: null }
  host.jobs.set(dir, job)
  job.process = spawn(host, {
    argv: host.sim.bugs.has('no lock held') && argv[0] === 'flock' ? argv.slice(3) : argv,
    invocation: dir,
    isolated: false,
    exited: (code) => {
      job.process = null
      job.exit ??= code === null ? null : String(code)
    },
  })
  return tellJob(host, [dir])
}

const tellJob = (host: SimHost, [dir = '']: readonly string[]): Said => {
  const job = host.files.isDir(dir) ? host.jobs.get(dir) : undefined
  if (job === undefined || (job.argv.length === 0 && job.exit === null)) return ok('none\n')
  if (job.exit !== null) return ok(`ended ${job.exit} whole\n`)
  return ok(job.process === null ? 'lost\n' : `running ${job.process.pid}\n`)
}

const killJob: Model = (host, [dir = '']) => {
  const found = host.files.isDir(dir) ? host.jobs.get(dir) : undefined
  const job = found ?? { argv: [], process: null, exit: null }
  host.files.makeDirs(dir)
  host.jobs.set(dir, job)
  job.exit ??= 'killed'
  job.process?.kill()
  return ok()
}
