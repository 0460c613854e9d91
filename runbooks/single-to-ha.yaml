# From a live single sequencer to a Raft cluster of five.
#
# Copy this file, put your own hosts in, then:
#
#   evha check my-chain.yaml      looks, changes nothing
#   evha migrate my-chain.yaml --waive-rehearsal YOUR_NAME
#                                 asks before the chain stops, and before there is no way back; or rehearse first
#
# Keys that are commented out show their default. An unknown key is refused. Relative paths do not exist here,
# except raft.dir.

# The form of this file. There is only this one.
version: 1

# The chain id, as config/genesis.json of the live sequencer has it. It is what you type to approve a gate.
chain: my-chain

# What holds for every node. Each of these keys may also stand at a single node below, and wins there.
node:
  # The node's program. Must be there on the source; see `copy.binary` for the others. No default.
  binary: /usr/local/bin/testapp

  # The name of the database directory below the node's `data` directory; its lock is the store's lock.
  # No default: it is `testapp` for the test application, and your application's own name otherwise.
  db: testapp

  # The node's home, with config/, data/ and the Raft directory. 3, 5 or 7 hosts usually have the same.
  # home: /var/lib/ev-node

  # The systemd unit. One name on all hosts; evha writes it on the new ones, and changes the source's only after
  # the point of no return.
  # unit: ev-node.service

  # The service user. Left out: the one the source's unit names.
  # user: ev-node

  # How a new node runs: systemd (a program of the host) or compose (a container that its unit holds). Left out: as the
  # source does.
  # runs: systemd

  # The file with the signer's passphrase, on each host; readable for the service user. You put it there; evha checks that
  # it is there and, at the trial start, that it opens the key. Left out: the one the source's unit names.
  # passphraseFile: /etc/ev-node/passphrase

  # Where evha asks the node's RPC, as seen on its own host. A sequencer's RPC on every address stays so on all members.
  # rpc: 127.0.0.1:7331

  # The way to DA, where each host has a DA node of its own (docs/da.md). Left out: as the source has it.
  # da:
  #   address: http://127.0.0.1:26658
  #   tokenFile: /etc/ev-node/da-token
  #   signingAddresses: [celestia1example]

  # false: while blocks come, the guard restarts no member, moves no lead and submits nothing to DA (docs/da.md).
  # remedies: true

# 3, 5 or 7 nodes. An even number survives no more failures than one node fewer.
nodes:
  # name     the Raft node id, and how every message calls the host
  # ssh      user@host or user@host:port; a login that is not root uses sudo. The long form has the keys
  #          host, port, user, identityFile (else the agent) and knownHostsFile (else ~/.ssh/known_hosts).
  #          The host's key must be known: nothing is accepted on first sight.
  # address  where the other nodes reach this one: a concrete address, never 0.0.0.0
  - name: node-1
    ssh: root@192.0.2.11
    address: 192.0.2.11
  - name: node-2
    ssh: root@192.0.2.12
    address: 192.0.2.12
  - name: node-3
    ssh: root@192.0.2.13
    address: 192.0.2.13
  - name: node-4
    ssh: root@192.0.2.14
    address: 192.0.2.14
  - name: node-5
    ssh:
      host: 192.0.2.15
      port: 22
      user: root
      # identityFile: ~/.ssh/id_ed25519
      # knownHostsFile: ~/.ssh/known_hosts
    address: 192.0.2.15
    # Only where nodes share an address (several nodes on one host): ports of their own, and then also
    # a home, unit and rpc of their own.
    # raftPort: 5001
    # p2pPort: 7676

# Which of them is the live single sequencer: the data, the key and the configuration come from there.
source: node-1

raft:
  # A cluster that would make fewer blocks than the sequencer needs somebody who accepts that (docs/users.md).
  # waiveSlowerBlocks: your name
  # The port for Raft; open between all nodes, closed to everybody else.
  # port: 5001

  # The Raft directory, below the node's home or absolute. Never in `data` or `config`.
  # dir: raft

  # `auto` measures the round trips between all nodes and never goes below the node's own defaults.
  # Or all four, in milliseconds:
  #   timing: { heartbeatMs: 350, electionMs: 1000, leaseMs: 175, sendMs: 200 }
  timing: auto

p2p:
  # The P2P port of the new nodes. Left out: the port in the source's configuration. The source keeps its own
  # in any case, because full nodes out there know it.
  # port: 7676
  # Full nodes of the chain that run on, as their log names them. With one of them the chain is down a second less: the
  # first leader asks its peers for the last block before it makes one. And they have a peer while the source is down.
  # fullNodes: [/ip4/192.0.2.40/tcp/7676/p2p/12D3KooWLqKXq6LMCqoZhkfvTNbqxHg3YB9QTKMtCLrE4oXbkbQa]

# How users' transactions reach the leader (docs/users.md). Without a proxy an application whose pool is in the node gets
# them only while the source leads, and an EVM chain may take a receipt back. So a migration is blocked. To accept that, write an empty list of proxies.
# traffic:
#   port: 9090      # where the application takes transactions, on every node
#   listen: 9090    # where the proxies listen: a port, or host:port. Left out: the same port, on every address
#   proxies:        # hosts with the package haproxy. Without `ssh`: the host of the node of that name
#     - { name: edge-1, ssh: root@192.0.2.50 }
#   fullNodes:      # for an EVM chain instead: hosts whose execution clients take users' transactions
#     - { name: rpc-1, ssh: root@192.0.2.40, address: 192.0.2.40 }

# What the node's settings are that this evha does not know, such as those of a newer release. `evha check` prints this line.
# settings: { indexer.api_key: secret, indexer.certificate: path }

da:
  # Only for the throwaway chain of a rehearsal; a migration takes both from the source's configuration.
  # address: http://192.0.2.30:7980
  # namespace: my-namespace
  # A chain with forced inclusion is migrated only when somebody accepts its long failovers (docs/da.md).
  # waiveForcedInclusion: your name

# Only for EVM chains: where each host's execution client is, as seen
# from that host. Left out: as the flags of the source's unit have it. Also under one of `nodes`.
# execution:
#   ethUrl: http://localhost:8545
#   engineUrl: http://localhost:8551
#   jwtSecretFile: /etc/ev-node/jwt.hex
#   dataDir: /var/lib/ev-reth    # where the client keeps its data: `evha check` looks at its room
#
#   How the clients of the new nodes get to the head. `follow`: a full node leads each one there from where it stands.
#   `copy`: its data is replaced first, by a copy of `copyFrom` on the source's host, a directory that nobody writes to
#   (a mounted snapshot of the volume, say); then a full node leads it on. The source's client is not touched. docs/evm.md.
#   warmUp: follow
#   unit: ev-reth.service        # stopped and started again on the new nodes; for `copy` and `evha repair`
#   copyFrom: /mnt/snapshot/ev-reth

copy:
  # May evha copy the binary to hosts that lack it?
  binary: false

  # The same for the passphrase of the key. It goes through a pipe, and reaches no disk of this workstation.
  passphrase: false

  # A limit for seeding while the chain runs, in KiB a second. Left out: none.
  # It is what leaves the source: a copy from host to host leaves it once for each peer.
  # bandwidthKiBps: 20480

  # How the data goes to the peers while the chain runs. `direct`: from the source's host to theirs, by a key made for that and
  # removed after it. `relay`: through this workstation, which needs no key. `auto`: direct where much is to be copied.
  via: auto

window:
  # How long the chain may be down before everything goes back to the source by itself.
  budgetSeconds: 30

  # How long the finished cluster is watched before the migration counts as done.
  soakSeconds: 60

  # In the window each host hears a heartbeat of this workstation every second. So long after the last one the hosts go
  # back by themselves: the source starts again as the single sequencer, and members that wait are ended.
  deadManSeconds: 10

# Your own programs on this workstation, called at points of the run: to page, to drain clients, to move a load balancer.
# An absolute path, or a list of the path and its arguments; no shell reads it. `started`, `prepared` and `beforeCutover`
# stop the run when they fail, the chain runs on; all others only tell. docs/automation.md lists every point and the
# variables of a hook.
# hooks:
#   timeoutSeconds: 30
#   beforeCutover: /etc/evha/hooks/drain
#   chainStopped: [/etc/evha/hooks/page, "the chain is down"]
#   ended: /etc/evha/hooks/page

# Where evha may write on the hosts; may also stand under `node` or at a single node.
# paths:
#   units: /etc/systemd/system
#   evha: /var/lib/evha
#   run: /run/evha

# True only for hosts that carry nothing of value: `evha rehearse` works on no others.
staging: false

# The rehearsal that stands for this migration: the digest that `evha rehearse` printed. Left out: `evha migrate` wants
# --rehearsal DIGEST, or --waive-rehearsal NAME. Not asked for where staging is true.
# rehearsal: "0123456789ab"
