import { reads, sh } from '../../base/command.ts'
import { homeFiles } from '../../evnode/home.ts'
import type { Build } from '../../evnode/version.ts'
import { type Binary, readBinary } from '../../host/binary.ts'
import { leftBehindWords } from '../../host/files/left-behind.ts'
import { lockDir } from '../../host/files/tree.ts'
import { measurements, type Unmeasured } from '../../host/measured.ts'
import { configPath, genesisPath, nodeKeyPath, signerPath, unitPath } from '../../host/systemd/unit-files.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { readUnmounted, type Unmounted } from './mounts.ts'

/** The result of one inspection of a host. Empty text: the thing does not exist. */
export interface Survey {
  readonly missingTools: readonly string[]
  /** Programs that lack options of their GNU versions, as those of BusyBox do. */
  readonly limitedTools: readonly string[]
  readonly gnuTar: boolean
  /** Absent without systemctl. */
  readonly systemdVersion?: number
  readonly binarySha256: string
  readonly binaryVersion: string
  readonly knownFlags: Binary['knownFlags']
  readonly unitThere: boolean
  readonly configThere: boolean
  readonly raftDirThere: boolean
  readonly genesisSha256: string
  readonly signerSha256: string
  /** base64; the private half never leaves the host. */
  readonly signerPublic: string
  /** The file is a mount of its own, so nothing can move it. */
  readonly signerIsMount: boolean
  readonly nodeKeyPublic: string
  readonly passphraseThere: boolean
  readonly storeThere: boolean
  /** The data directory has any content. */
  readonly anyDataThere: boolean
  /** Paths that a rollback left there, untouched since: the unit, evnode.yaml and the data. */
  readonly leftBehind: readonly string[]
  /** Bytes on the disk, without holes. */
  readonly dataBytes: number
  /** Files and directories of the data. */
  readonly dataFiles: number
  /** A sentence on a link in the data that evha does not follow. */
  readonly badLink?: string
  readonly unmounted?: readonly Unmounted[]
  readonly freeBytes: number
  /** The host's clock, epoch ms. */
  readonly clockMs: number
  /** Why a number above is NaN, or a text empty. */
  readonly unmeasured?: readonly Unmeasured[]
}

/** The programs that a host must have besides a POSIX sh. */
const tools =
  'awk base64 basename bash cat chmod chown cksum cmp comm cp cut date dd df dirname du env fallocate find flock getent grep head id install journalctl ln ls mkdir mkfifo mktemp mv nproc od readlink rm rmdir runuser sed seq setpriv setsid sha256sum sleep sort stat sync systemctl tail tar tee timeout touch tr truncate uname useradd wc xargs'

/** One read-only inspection: prints `key value` lines. */
export function surveyHost(spec: NodeSpec) {
  const [dropin, old] = leftBehindWords(spec)
  return reads(
    'inspect the host',
    sh('survey-host.sh', {
      tools,
      binary: spec.binary,
      unit: unitPath(spec),
      genesis: genesisPath(spec),
      signer: signerPath(spec),
      identity: nodeKeyPath(spec),
      passphrase: spec.passphraseFile ?? '',
      store: lockDir(spec),
      data: homeFiles(spec.home).data,
      config: configPath(spec),
      raft: spec.raftDir,
      dropin,
      old,
    }),
    { timeoutMs: 60_000 },
  )
}

export function readSurvey(text: string): Survey {
  const lines = text.split('\n').map((line) => {
    const at = line.indexOf(' ')
    return at === -1 ? ([line, ''] as const) : ([line.slice(0, at), line.slice(at + 1).trim()] as const)
  })
  const value = (key: string) => lines.find(([name]) => name === key)?.[1] ?? ''
  const binary = readBinary(text)
  const { number, unmeasured } = measurements()
  for (const [, what = '', why = ''] of text.matchAll(/^unmeasured (.*?)\t(.*)$/gm))
    unmeasured.push({ what, why })
  return {
    missingTools: lines.filter(([name]) => name === 'missing').map(([, tool]) => tool),
    limitedTools: lines.filter(([name]) => name === 'limited').map(([, tool]) => tool),
    gnuTar: value('tar') === 'gnu',
    ...(lines.some(([name]) => name === 'systemd')
      ? { systemdVersion: number('the version of its systemd', value('systemd')) }
      : {}),
    binarySha256: binary.sha256,
    binaryVersion: binary.version,
    knownFlags: binary.knownFlags,
    unitThere: value('unit') !== '',
    configThere: value('config') !== '',
    raftDirThere: value('raft') !== '',
    genesisSha256: value('genesis'),
    signerSha256: value('signer'),
    signerPublic: value('signer-public'),
    signerIsMount: value('signer-mount') !== '',
    nodeKeyPublic: value('nodekey'),
    passphraseThere: value('passphrase') !== '',
    storeThere: value('store') !== '',
    anyDataThere: value('any-data') !== '',
    leftBehind: lines.filter(([name]) => name === 'left').map(([, path]) => path),
    dataBytes: number('the size of its data', value('data')),
    dataFiles: number('the number of its files', value('files')),
    ...(value('bad-link') === '' ? {} : { badLink: value('bad-link') }),
    unmounted: readUnmounted(text),
    freeBytes: number('the free space for its data', value('free')),
    clockMs: number('its clock', value('clock')),
    unmeasured,
  }
}

export const buildOf = ({ binaryVersion: version, knownFlags }: Survey): Build => ({ version, knownFlags })
