// What a member lacks for its next start. `check` and `repair` ask the same question.
import { reads, sh } from '../../base/command.ts'
import { dataDirName, fileNames } from '../../evnode/home.ts'
import { databaseDirs } from '../../evnode/store/store.ts'
import { configPath, genesisPath, nodeKeyPath, signerFiles } from '../../host/systemd/unit-files.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'

/** Exists while the member's store is incomplete or older than its execution client; names the run at work. */
export const markPath = (spec: Pick<NodeSpec, 'paths'>) => `${spec.paths.evha}/repair.half`
/** Exists while its execution client is far from the head or ahead of the store. */
export const clientMarkPath = (spec: Pick<NodeSpec, 'paths'>) => `${spec.paths.evha}/repair.client`

export const passphraseName = 'passphrase'

/** The files that a start reads beside the store and the Raft directory, each with its name. */
export function startFilesOf(spec: NodeSpec): (readonly [name: string, path: string])[] {
  const { passphraseFile = '', kms } = spec
  // A unit creates a file below these again at each start.
  const hasPassphrase = kms === undefined && /^\/(?!(run|dev|proc)\/)/.test(passphraseFile)
  return [
    [fileNames.config, configPath(spec)],
    [fileNames.genesis, genesisPath(spec)],
    ...signerFiles(spec).map((path) => [fileNames.signer, path] as const),
    [fileNames.nodeKey, nodeKeyPath(spec)],
    ...(hasPassphrase ? [[passphraseName, passphraseFile] as const] : []),
  ]
}

/**
 * Prints `file NAME`, `store` and `raft` for what is missing or damaged, `file /PATH` for what the unit's user cannot
 * read, and `half` and `client` for a repair's marks. `runs`: the node has opened its databases.
 */
export function findFiles(spec: NodeSpec, runs = true) {
  const { unit, home, db, raftDir: raft } = spec
  const [lock, second = ''] = databaseDirs({ home, dbPath: dataDirName, db })
  return reads(
    'look for its configuration, store and Raft directory',
    sh(
      'find-missing-files.sh',
      {
        unit,
        runs: runs ? 'yes' : '',
        home,
        lock,
        second,
        raft,
        half: markPath(spec),
        led: clientMarkPath(spec),
      },
      ...startFilesOf(spec).flat(),
    ),
  )
}
