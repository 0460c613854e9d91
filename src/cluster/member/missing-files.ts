// What a member lacks for its next start. `check` and `repair` ask the same question.
import { reads, sh } from '../../base/command.ts'
import { fileNames } from '../../evnode/home.ts'
import { raftLogName } from '../../evnode/store/raft-heights.ts'
import { lockDir } from '../../host/files/tree.ts'
import { configPath, genesisPath, nodeKeyPath, signerFiles } from '../../host/systemd/unit-files.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'

/** Exists while the member's store is incomplete or older than its execution client; names the run at work. */
export const markPath = (spec: Pick<NodeSpec, 'paths'>) => `${spec.paths.evha}/repair.half`
/** Exists while its execution client is far from the head or ahead of the store. */
export const clientMarkPath = (spec: Pick<NodeSpec, 'paths'>) => `${spec.paths.evha}/repair.client`

/** Prints the names of missing files without which a member cannot start. */
export const findFiles = (spec: NodeSpec) =>
  reads(
    'look for its configuration, store and Raft directory',
    sh(
      'find-missing-files.sh',
      {
        lock: lockDir(spec),
        raft: `${spec.raftDir}/${raftLogName}`,
        half: markPath(spec),
        led: clientMarkPath(spec),
      },
      ...[fileNames.config, configPath(spec), fileNames.genesis, genesisPath(spec)],
      ...signerFiles(spec).flatMap((path) => [fileNames.signer, path]),
      ...[fileNames.nodeKey, nodeKeyPath(spec)],
    ),
  )
