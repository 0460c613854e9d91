import { createHash } from 'node:crypto'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { plainPath } from '../src/runbook/words.ts'

/** One host of a lab: a directory that represents a machine's root, and its own address. */
export interface LabHost {
  readonly name: string
  readonly dir: string
  /** 127.0.0.(10 + K) for node-K. */
  readonly address: string
  readonly ssh: {
    readonly host: string
    readonly port: number
    readonly user: string
    readonly identityFile: string
    readonly knownHostsFile: string
  }
  /** host:port. */
  readonly rpc: string
  readonly raftPort: number
  readonly p2pPort: number
  /** Only in a lab with an EVM chain: the host's own execution client. */
  readonly execution?: LabExecution
}

/** An execution client of a lab, a service of its host: `ev-reth.service`. */
export interface LabExecution {
  readonly ethUrl: string
  readonly engineUrl: string
  /** Each host has its own secret. */
  readonly jwtSecretFile: string
  /** The same file for every client of the lab. */
  readonly genesisFile: string
  readonly dataDir: string
  readonly unit: string
}

/** The output of `lab up --json`. */
export interface LabInfo {
  readonly runbook: string
  readonly chain: string
  /** The directory with only the host directories. */
  readonly root: string
  readonly hosts: readonly LabHost[]
  readonly stateDir: string
  readonly fast: boolean
  /** The hosts have no chain yet. */
  readonly bare?: true
  /** Round trip between the workstation and each host, and between hosts where SSH forwards, ms. */
  readonly rttMs: number
  /** The lab's own process. */
  readonly pid: number
  readonly da: { readonly address: string; readonly namespace: string }
  /** For an EVM chain: the settings that its nodes need about its clients. */
  readonly evm?: { readonly chainId: number; readonly genesisHash: string; readonly feeRecipient: string }
  /** Takes `POST key=value`: the proxy, or without one the first node. Absent on bare hosts and on an EVM chain. */
  readonly txUrl?: string
  /** The host of the proxy, which runs no node. */
  readonly proxy?: Pick<LabHost, 'name' | 'dir' | 'address' | 'ssh'>
  /** False with a real node from EVHA_NODE_BIN. */
  readonly standIn: boolean
}

const temporaryBytesMax = 60
const isPlain = (path: string) => plainPath.test(path)

/** The lab's own files, beside the host directories. */
export const labFiles = (stateDir: string) => {
  const dir = join(stateDir, 'lab')
  // A unix socket's path has at most 107 bytes, and state directories can be long.
  const temporary = isPlain(tmpdir()) && tmpdir().length <= temporaryBytesMax ? tmpdir() : '/tmp'
  const short = join(temporary, `evha-lab-${createHash('sha256').update(dir).digest('hex').slice(0, 12)}`)
  const ofHosts = isPlain(dir) ? dir : short
  return {
    dir,
    info: join(dir, 'lab.json'),
    plan: join(dir, 'plan.json'),
    log: join(dir, 'lab.log'),
    daLog: join(dir, 'da.log'),
    /** Written by a test; DA requires the token in it from then on. */
    daToken: join(dir, 'da.token'),
    ssh: join(dir, 'ssh'),
    runbook: join(dir, 'runbook.yaml'),
    /** The parent of `root` and `proxy`: `dir`, unless a runbook cannot name that as a path on a host. */
    ofHosts,
    root: join(ofHosts, 'hosts'),
    proxy: join(ofHosts, 'proxy'),
    socket: `${short}.sock`,
  }
}

/** Places inside a host's directory. */
export const hostFiles = (dir: string) => ({
  bin: join(dir, 'bin'),
  units: join(dir, 'etc', 'systemd', 'system'),
  passphrase: join(dir, 'etc', 'ev-node', 'passphrase'),
  jwt: join(dir, 'etc', 'ev-node', 'jwt.hex'),
  clientGenesis: join(dir, 'etc', 'ev-reth', 'genesis.json'),
  clientData: join(dir, 'var', 'lib', 'ev-reth'),
  home: join(dir, 'var', 'lib', 'ev-node'),
  evha: join(dir, 'var', 'lib', 'evha'),
  run: join(dir, 'run'),
  journal: join(dir, 'var', 'log', 'journal'),
  tmp: join(dir, 'tmp'),
})

/**
 * The environment of a host's processes: its shims come first on the PATH, and `lab down` finds the processes by the
 * mark.
 */
export function hostEnvironment(name: string, dir: string, socket: string): Record<string, string> {
  const files = hostFiles(dir)
  return {
    PATH: `${files.bin}:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin`,
    HOME: dir,
    TMPDIR: files.tmp,
    LC_ALL: 'C',
    EVHA_LAB_HOST: name,
    EVHA_LAB_SOCKET: socket,
  }
}
