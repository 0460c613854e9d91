import { dirname } from 'node:path'
import { reads, sh } from '../base/command.ts'
import { hostPort } from '../base/host-port.ts'
import type { NodeSpec } from '../runbook/node-spec.ts'
import type { Unmeasured } from './measured.ts'
import { socketOf } from './sockets.ts'
import { configPath, signerPath } from './systemd/unit-files.ts'

/** Room for the journal of the run, staged files, old Raft directories, and a Raft directory with its snapshots. */
export const roomBytes = 64 * 1024 * 1024

/** What a host offers to a node: room, rights, ports, clock. */
export interface HostResources {
  /** Of home, Raft directory, evha and units: the nearest existing directories that cannot be written. */
  readonly readOnly: readonly string[]
  /** Free bytes by directory. */
  readonly free: Readonly<Record<string, number>>
  readonly userThere: boolean
  /** Key and passphrase files that the service user cannot read. */
  readonly unreadable: readonly string[]
  /** Permission bits of the existing key and passphrase files, octal. */
  readonly modes: Readonly<Record<string, string>>
  /** Their owners. */
  readonly owners: Readonly<Record<string, string>>
  /** Sentences on links among the node's files that root must not follow. */
  readonly badLinks: readonly string[]
  readonly unmeasured?: readonly Unmeasured[]
  /** TCP sockets that listen, as `address:port`; `*` for every address. */
  readonly listening: readonly string[]
  readonly bootId: string
  /** The NTP state from systemd; '' when it reports none. */
  readonly ntp: string
}

/** One read-only inspection that prints `key value` lines. `user` is the service user, '' for root. */
export function surveyResources(spec: NodeSpec, user: string) {
  return reads(
    'inspect room, rights and ports',
    sh(
      'inspect-resources.sh',
      { user, pass: spec.passphraseFile ?? '', signer: signerPath(spec), config: configPath(spec) },
      ...resourceDirs(spec),
    ),
  )
}

/** The directories evha or the node writes to, each once. */
export const resourceDirs = (spec: NodeSpec): readonly string[] => {
  // The key is set aside there by a rename.
  const keyDir = spec.signerFile === undefined ? [] : [dirname(spec.signerFile)]
  return [...new Set([spec.home, spec.raftDir, spec.paths.evha, spec.paths.units, ...keyDir])]
}

export function readResources(text: string): HostResources {
  const lines = text.split('\n').map((line) => line.split(' '))
  const all = (key: string) => lines.filter(([name]) => name === key).map(([, ...rest]) => rest)
  const one = (key: string) => all(key)[0]?.join(' ') ?? ''
  return {
    readOnly: [...new Set(all('readonly').map((words) => words.join(' ')))],
    free: Object.fromEntries(all('free').map(([bytes, ...dir]) => [dir.join(' '), Number(bytes)])),
    userThere: one('user') !== '',
    unreadable: all('unreadable').map((words) => words.join(' ')),
    modes: Object.fromEntries(all('mode').map(([mode = '', ...file]) => [file.join(' '), mode])),
    owners: Object.fromEntries(all('owner').map(([owner = '', ...file]) => [file.join(' '), owner])),
    badLinks: [...new Set(all('bad-link').map((words) => words.join(' ')))],
    unmeasured: all('untried')
      .slice(0, 1)
      .map((words) => ({ what: "whether the node's user can read its key", why: words.join(' ') })),
    listening: all('listen')
      .flatMap(([hex = '']) => socketOf(hex) ?? [])
      .map(({ host, port }) => hostPort(host, port)),
    bootId: one('boot'),
    ntp: one('ntp'),
  }
}
