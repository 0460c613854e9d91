// Mistakes with which a node does not start, each with the cure that evha prints for it.
import { copyFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { memberFlags, type Place } from '../../lab/standin/place.ts'
import type { Ground, How } from '../ground.ts'

interface Scene {
  readonly home: string
  readonly place: Place
  readonly other: Place
  readonly ground: Ground
}

/** These flags come after the right ones, and the last value of a flag counts. */
export interface Start extends How {
  readonly flags?: readonly string[]
}

interface Cure {
  /** Words of evha's advice; `apply` does what they say. */
  readonly says: string
  readonly apply: (wrong: Start, scene: Scene) => Start
}

export interface Mistake {
  /** Damages the home, or gives wrong flags. */
  readonly make: (scene: Scene) => Start
  readonly cure?: Cure
}

type Flags = readonly string[] | ((scene: Scene) => readonly string[])

const flagsIn = (flags: Flags, scene: Scene) => (typeof flags === 'function' ? flags(scene) : flags)

const single = (flags: Flags) => (scene: Scene) => ({ flags: flagsIn(flags, scene) })

const member = (flags: Flags) => (scene: Scene) => ({
  flags: [...memberFlags(scene.place, [scene.place, scene.other]), ...flagsIn(flags, scene)],
})

const set = (says: string, flags: Flags): Cure => ({
  says,
  apply: (wrong, scene) => ({ ...wrong, flags: [...(wrong.flags ?? []), ...flagsIn(flags, scene)] }),
})

/** Takes a flag and its value out of the command line. */
const takeOut = (says: string, flag: string): Cure => ({
  says,
  apply: ({ flags = [], ...how }) => ({ ...how, flags: flags.toSpliced(flags.indexOf(flag), 2) }),
})

const unset = (says: string): Cure => ({ says, apply: (wrong) => ({ ...wrong, env: {} }) })

/** A cure that changes a file and keeps the command line. */
const copy = (says: string, paths: (scene: Scene) => readonly [from: string, to: string]): Cure => ({
  says,
  apply: (wrong, scene) => {
    copyFileSync(...paths(scene))
    return wrong
  },
})

export const raftAddress = (place: Place) => `${place.address}:${place.raftPort}`

const ownAddress = (says: string) => set(says, ({ place }) => ['--evnode.raft.raft_addr', raftAddress(place)])

const badAddress = (address: string): Mistake => ({
  make: member([`--evnode.raft.raft_addr=${address}`]),
  cure: ownAddress("set raft.raft_addr to the host's own address"),
})

const onlyTheOther = (says: string) =>
  set(says, ({ other }) => ['--evnode.raft.peers', `${other.name}@${raftAddress(other)}`])

/** The file holds `text`, or is missing. */
const badPassphrase = (name: string, text: string | null, says: string): Mistake => ({
  make: single(({ ground }) => {
    if (text !== null) writeFileSync(join(ground.dir, name), text)
    return ['--evnode.signer.passphrase_file', join(ground.dir, name)]
  }),
  cure: copy(says, ({ ground }) => [ground.passphraseFile, join(ground.dir, name)]),
})

const missing = (name: string): Mistake => ({
  make: ({ home, ground }) => {
    renameSync(join(home, 'config', name), join(ground.dir, name))
    return {}
  },
  cure: copy(`copy the sequencer's ${name}`, ({ home, ground }) => [
    join(ground.dir, name),
    join(home, 'config', name),
  ]),
})

const catchup = '--evnode.node.catchup_timeout'
const noCatchup = takeOut('take catchup_timeout out of the command line', catchup)

/** The names are those of the recorded error lines. */
export const mistakes: Readonly<Record<string, Mistake>> = {
  'raft_addr 0.0.0.0': badAddress('0.0.0.0:5001'),
  'raft_addr :5001': badAddress(':5001'),
  'raft_addr [::]': badAddress('[::]:5001'),
  'raft_addr missing': badAddress(''),
  'node_id missing': {
    make: member(['--evnode.raft.node_id=']),
    cure: set('set raft.node_id to the name', ({ place }) => ['--evnode.raft.node_id', place.name]),
  },
  'self in raft.peers, other spelling': {
    make: member(({ place, other }) => [
      '--evnode.raft.peers',
      `${other.name}@${raftAddress(other)},${place.name}@localhost:${place.raftPort}`,
    ]),
    cure: onlyTheOther('take the node itself out of its raft.peers'),
  },
  'two peers with one address': {
    make: member(({ place }) => ['--evnode.raft.peers', `node-2@${raftAddress(place)}`]),
    cure: onlyTheOther('give every member its own address and port'),
  },
  'peer without node id': {
    make: member(['--evnode.raft.peers', 'node-1:5001']),
    cure: onlyTheOther('write each entry as NODE_ID@HOST:PORT'),
  },
  'lease timeout above heartbeat timeout': {
    make: member(['--evnode.raft.heartbeat_timeout', '100ms', '--evnode.raft.leader_lease_timeout', '200ms']),
    cure: set('set the lease to half of the heartbeat', ['--evnode.raft.leader_lease_timeout', '50ms']),
  },
  'election timeout below heartbeat timeout': {
    make: member(['--evnode.raft.election_timeout', '100ms']),
    cure: set('election timeout to twice the heartbeat', ['--evnode.raft.election_timeout', '700ms']),
  },
  'catchup_timeout with raft': { make: member([catchup, '5s']), cure: noCatchup },
  'catchup_timeout mentioned, raft switched off': {
    make: single(['--evnode.raft.enable=false', catchup, '5s']),
    cure: noCatchup,
  },
  'promotable with raft': {
    make: member(['--evnode.node.promotable']),
    cure: set('set node.promotable to false', ['--evnode.node.promotable=false']),
  },
  'raft without aggregator': {
    make: member(['--evnode.node.aggregator=false']),
    cure: set('set node.aggregator to true', ['--evnode.node.aggregator=true']),
  },
  // The node opens its RPC only under a leader, so it starts.
  'raft port in use': { make: member(({ place }) => ['--evnode.rpc.address', raftAddress(place)]) },
  'address not on this machine': {
    make: member(['--evnode.raft.raft_addr', '192.0.2.1:5001']),
    cure: ownAddress('give the node an address that `ip address` shows'),
  },
  '--evnode.signer.passphrase': {
    make: single(['--evnode.signer.passphrase', 'x']),
    cure: takeOut('give --evnode.signer.passphrase_file', '--evnode.signer.passphrase'),
  },
  // Its cure is a flag that only the EVM application has.
  '--evm.jwt-secret': { make: single(['--evm.jwt-secret', 'x']) },
  'wrong passphrase': badPassphrase('wrong', 'another', "put the sequencer's passphrase into"),
  'empty passphrase file': badPassphrase('empty', ' \n', "put the sequencer's passphrase into"),
  'missing passphrase file': badPassphrase('missing', null, "copy the sequencer's passphrase there"),
  'no passphrase file named': {
    make: single(['--evnode.signer.passphrase_file=']),
    cure: set('give --evnode.signer.passphrase_file', ({ ground }) => [
      '--evnode.signer.passphrase_file',
      ground.passphraseFile,
    ]),
  },
  'missing signer.json': missing('signer.json'),
  'signer_path elsewhere': {
    make: single(['--evnode.signer.signer_path', '/nowhere']),
    cure: set('set signer.signer_path to the absolute directory', ({ home }) => [
      '--evnode.signer.signer_path',
      join(home, 'config'),
    ]),
  },
  'missing genesis.json': missing('genesis.json'),
  'no DA address': {
    make: single(['--evnode.da.address=']),
    cure: { says: 'take an empty --evnode.da.address out', apply: () => ({ withoutDaFlag: true }) },
  },
  'environment variable DA set': {
    // The flag for the address would override the variable.
    make: () => ({ env: { DA: 'x' }, withoutDaFlag: true }),
    cure: unset('take DA out of the environment'),
  },
  'environment variable DB_PATH set': {
    make: () => ({ env: { DB_PATH: '/x' } }),
    cure: unset('take it out of Environment='),
  },
  'rpc address in use': {
    make: single(({ place }) => [
      '--evnode.p2p.listen_address',
      `/ip4/${place.address}/tcp/${place.rpcPort}`,
    ]),
    cure: set('give one of the two another port', ({ place }) => [
      '--evnode.p2p.listen_address',
      `/ip4/${place.address}/tcp/${place.p2pPort}`,
    ]),
  },
  'signer the chain does not expect': {
    make: ({ home, other }) => {
      copyFileSync(join(other.home, 'config', 'genesis.json'), join(home, 'config', 'genesis.json'))
      return {}
    },
    cure: copy("copy the sequencer's signer.json", ({ home, other }) => [
      join(other.home, 'config', 'signer.json'),
      join(home, 'config', 'signer.json'),
    ]),
  },
}
