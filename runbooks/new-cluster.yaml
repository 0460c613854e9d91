# A new chain on 3, 5 or 7 hosts that have none.
#
# Copy this file, put your own hosts in, then:
#
#   evha check my-chain.yaml        looks, changes nothing
#   evha bootstrap my-chain.yaml    prepares and tests everything, and asks before the first node starts
#
# Keep it: `evha check`, `evha restart` and `evha drill` take the same file once the chain runs. Keys that are commented out
# show their default. What more there is, such as hooks, is explained in runbooks/single-to-ha.yaml.

version: 1

# The id of the new chain. It goes into genesis.json, and is what you type at the gate.
chain: my-chain

# This section makes the file one for a new chain. It needs no `source`: key and genesis are made on the first of the nodes.
newChain:
  # From one block to the next.
  # blockTimeMs: 1000
  # An EVM chain alone: who gets the fees of every block. Left out: nobody.
  # feeRecipient: "0x00000000000000000000000000000000000000fe"
  # A KMS that holds the key. Left out: the node makes a key file. With gcp: key and credentialsFile.
  # kms: { provider: aws, key: "arn:aws:kms:eu-west-1:111122223333:key/example", region: eu-west-1 }

# Where blocks are published. A node without DA does not start. Tokens go under `node` or a single node: docs/da.md.
da:
  address: http://192.0.2.30:7980
  # Left out: the chain id.
  # namespace: my-chain

# What holds for every node. Each of these keys may also stand at a single node below, and wins there.
node:
  # The node's program. It must be there on the first node; see `copy.binary` for the others.
  binary: /usr/local/bin/testapp

  # The name of the database directory that the program makes below HOME/data.
  db: testapp

  # The service user. evha makes one that does not exist. Left out: root.
  user: ev-node

  # The file with the key's passphrase. Put it on every host, or on none: then evha makes one and brings it to all of them.
  # passphraseFile: /etc/ev-node/passphrase

  # home: /var/lib/ev-node
  # unit: ev-node.service
  # rpc: 127.0.0.1:7331

# An even number survives no more failures than one node fewer.
nodes:
  # name     the Raft node id, and how every message calls the host
  # ssh      user@host or user@host:port; a login that is not root uses sudo. Its host key must be known.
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

# An EVM chain alone: each host has an execution client, initialized with one and the same genesis file, still at block 0.
# execution:
#   ethUrl: http://localhost:8545
#   engineUrl: http://localhost:8551
#   jwtSecretFile: /etc/ev-reth/jwt.hex

# The ports for Raft and P2P. Open both between all nodes; P2P also for the full nodes that shall follow the chain.
raft:
  # port: 5001
p2p:
  # port: 7676

copy:
  # May evha copy the binary of the first node to hosts that lack it?
  binary: true

# True only for hosts that carry nothing of value.
staging: false
