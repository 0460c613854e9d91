# shellcheck shell=sh
# shellcheck disable=SC2034 # The scripts that include this file read the variables.
# immutableSuffix in store.ts
table_suffix=sst
# valueLogSuffix in store.ts
log_suffix=vlog
# Suffix of the logs of memtables. The database only appends to them (badger v4.5.1, memtable.go `writeEntry`).
memtable_suffix=mem
# How a node's flags start in `start --help`.
flags_begin=--evnode.
# askedFlags in version.ts
asked_flags='evnode.raft.election_timeout evnode.raft.snapshot_threshold evnode.node.promotable evnode.da.tx_signer.enabled evnode.p2p.announce_addresses evnode.db_compactors evnode.db_value_threshold'
