import { keyAsidePath } from '../../src/host/fence/key-aside.ts'
import {
  configPath,
  genesisPath,
  nodeKeyPath,
  signerPath,
  unitPath,
} from '../../src/host/systemd/unit-files.ts'
import type { NodeSpec } from '../../src/runbook/node-spec.ts'
import { parentOf } from './files.ts'
import type { SimHost } from './host.ts'
import { junk } from './node.ts'
import type { Random } from './random.ts'

// A colleague or a playbook, who changes a file that a start needs.

export const environmentFile = '/etc/ev-node/env'

const files = {
  unit: unitPath,
  config: configPath,
  genesis: genesisPath,
  'node key': nodeKeyPath,
  key: signerPath,
  binary: ({ binary }) => binary,
  passphrase: ({ passphraseFile = '' }) => passphraseFile,
  environment: () => environmentFile,
  'drop-in': (spec) => `${unitPath(spec)}.d/50-playbook.conf`,
} as const satisfies Record<string, (spec: NodeSpec) => string>

export interface Edit {
  readonly hosts: readonly SimHost[]
  readonly file: keyof typeof files
  /** After `edits` the node still starts. */
  readonly how: 'edits' | 'replaces' | 'removes'
}

export const anyEdit = (random: Random, hosts: readonly SimHost[]): Edit => ({
  // Most ways back depend on the source, and a playbook reaches all hosts.
  hosts: random.pick([hosts.slice(0, 1), [random.pick(hosts)], hosts]),
  file: random.pick(Object.keys(files) as Edit['file'][]),
  how: random.pick(['edits', 'replaces', 'removes'] as const),
})

/** A file with its old and its new content; null stands for no file. */
export interface EditedFile {
  readonly host: SimHost
  readonly path: string
  readonly was: string | null
  readonly is: string | null
}

export const makeEdit = ({ hosts, file, how }: Edit): EditedFile[] =>
  hosts.flatMap((host) => {
    const { spec, sim } = host
    const path =
      file === 'key' && host.files.exists(keyAsidePath(spec)) ? keyAsidePath(spec) : files[file](spec)
    const was = host.files.read(path)
    if (was === null && file !== 'drop-in') return []
    const harmless = ['unit', 'config', 'environment', 'drop-in'].includes(file)
      ? '# by the playbook\n'
      : '\n'
    const is = {
      edits: `${was ?? ''}${harmless}`,
      replaces: file === 'drop-in' ? '[Service]\nExecStart=\n' : junk,
      removes: null,
    }[how]
    sim.tell(`somebody ${how} ${path} on ${host.name}`)
    host.files.makeDirs(parentOf(path))
    if (is === null) host.files.remove(path)
    else host.files.write(path, is)
    host.systemd.reload()
    return { host, path, was, is }
  })

/** Gives the sequencer an environment file with a token. */
export function withEnvironment({ files: disk, spec, systemd }: SimHost): void {
  disk.write(environmentFile, 'TOKEN=first-secret\n')
  disk.write(unitPath(spec), `[Service]\nEnvironmentFile=${environmentFile}\n`, true)
  systemd.reload()
}
