// Builds of the node with one difference each, as shell programs in front of the usual one.

import { usualRelease } from '../lab/standin/release.ts'

const starts = '*--help*) ;; start*)'
const differences = {
  good: () => '',
  lacksFlag: () =>
    `*passphrase_file*) echo 'Error: unknown flag: --evnode.signer.passphrase_file' >&2; exit 1 ;;`,
  /** As another application, it finds no block in the store. */
  blind: () =>
    `rollback*) echo "Error: current height 0 is already less than or equal to rollback height $5"; exit 1 ;;`,
  /** Has other words for the refusal that names a store's height. */
  rewords: (usual: string) => `rollback*) ${usual} "$@" 2>&1 | sed 's/is already/was already/'; exit 1 ;;`,
  /** Leaves a store that the old version cannot read. */
  converts: (usual: string) =>
    `rollback*) ${usual} "$@"; find "$3/data" -type f -exec truncate -s 0 {} +; exit 1 ;;`,
  /** Only the stand-in knows this variable. */
  otherState: () => '*) export EVHA_STANDIN_STATE_VERSION=2 ;;',
  crashes: () => `${starts} echo 'Error: this build does not start' >&2; exit 1 ;;`,
  /** Passes its trial, and breaks evnode.yaml within the downtime. */
  spoils: () => `*evha-trial*) ;; ${starts} echo '{ broken' >> "$3/config/evnode.yaml"; exit 1 ;;`,
  /** The stand-in as the newest release. */
  newest: () => `*) export EVHA_STANDIN_RELEASE=${usualRelease} ;;`,
  /** Its help lacks a flag that came with v1.2.0. */
  older: (usual: string) => `*--help*) ${usual} "$@" | grep -v node.promotable; exit ;;`,
  /** Its Raft requests name their sender in another way than the guard's filter expects. Only the stand-in sends that name. */
  renamesSender: () =>
    `start*) for word; do shift; case $word in *raft_addr=127.0.0.1:*) word=\${word%=*}=localhost:\${word##*:} ;; esac; set -- "$@" "$word"; done ;;`,
  /** Passes its trial. On the chain it accepts transactions and answers, but makes no block. */
  stalls: () => `*evha-trial*) ;; ${starts} set -- "$@" --evnode.node.block_time=1h ;;`,
}
export type Build = keyof typeof differences

export const buildText = (build: Build, usual: string): string =>
  `#!/bin/sh\ncase "$*" in ${differences[build](usual)} esac\nexec ${usual} "$@"\n`
