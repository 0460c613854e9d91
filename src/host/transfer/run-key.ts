import { type Command, changes, reads, script, sh } from '../../base/command.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'

/** On the source: the run's key and the peers' host keys. On a peer: the inlet of the stream. A reboot removes it. */
export const keyDir = (spec: NodeSpec) => `${spec.paths.run}/seed/${spec.name}`

/** The pipe on a peer through which a stream comes in; it exists only while a pass waits for one. */
export const inletPath = (spec: NodeSpec) => `${keyDir(spec)}/inlet`

/** The answer of the key's forced command to a test call. */
export const knockAnswer = 'evha lets in the store of this run'

/** Exit codes: the source has no ssh client; the login has no file of keys to which evha could add a line. */
export const noWay = { noClient: 69, noKeyFile: 66 } as const

/** How a host reaches a peer's sshd; the names are those of ssh's options. */
export interface PeerTarget {
  /** The peer's node name, under which the source knows its host key. */
  readonly name: string
  readonly user: string
  readonly port: number
  readonly address: string
}

/**
 * Makes a key for this run alone, on the source. It never leaves there or reaches a disk, because its directory is
 * below /run. Prints the public key and the addresses from which the source may connect, one a line.
 */
export function makeKey(spec: NodeSpec, run: string): Command {
  return changes(
    "make the run's key for copies from host to host",
    sh('make-run-key.sh', { dir: keyDir(spec), run }),
  )
}

/** Installs the host keys by which evha knows the peers; ssh on the source accepts no others. */
export function installHostKeys(spec: NodeSpec, lines: readonly string[]): Command {
  return changes(
    'install the host keys of the peers beside the key',
    script('umask 077\ncat > "$1/known_hosts"', keyDir(spec)),
    { stdin: lines.map((line) => `${line}\n`).join('') },
  )
}

/** Also ends the connections that reach-peer.sh keeps open. A socket's path must be short, so it is a relative one. */
export const removeKey = (spec: NodeSpec): Command =>
  changes(
    "remove the run's key",
    script(
      `for control in "$1"/*.control; do
  [ ! -e "$control" ] || (cd "$1" && ssh -F /dev/null -O exit -S "\${control##*/}" peer) 2> /dev/null || :
done
rm -rf -- "$1"
rmdir "\${1%/*}" 2> /dev/null || :`,
      keyDir(spec),
    ),
  )

/** The end of the line, by which evha finds it again. */
const markOf = (spec: NodeSpec, run: string) => `evha seed ${run} ${spec.name}`

/** The same as a pattern for sed and grep; the dot is the only special character in these names. */
const patternOf = (spec: NodeSpec, run: string) => markOf(spec, run).replaceAll('.', '[.]')

/** The parts of evha's line in a peer's authorized_keys. */
export interface KeyGrant {
  readonly run: string
  /** `ssh-ed25519 AAAA…`. */
  readonly publicKey: string
  /** The only addresses that may use the key. */
  readonly from: readonly string[]
  /** After this many seconds sshd refuses the key, even if evha is gone. */
  readonly secondsMax: number
  /** Quotes words for a POSIX shell. */
  readonly shellText: (words: readonly string[]) => string
}

/**
 * All that the key allows on a peer: to write into the inlet. The inlet exists only while evha waits for a stream. Both
 * ends are opened at once, so that nothing here waits for a reader.
 */
const takeIn = [
  `case \${SSH_ORIGINAL_COMMAND:-} in knock) echo ${knockAnswer}; exit ;; esac`,
  'tries=0',
  'until [ -p "$0" ]; do tries=$((tries + 1))',
  'if [ "$tries" -gt 100 ]; then echo no pass waits for a stream >&2; exit 1; fi',
  'sleep 0.1',
  'done',
  'exec 3<> "$0" 4> "$0" 3>&-',
  'rm -f "$0"',
  'exec cat >&4 4>&-',
].join('; ')

/**
 * Adds a line for the run's key to the authorized_keys of the login and makes the directory of the inlet. Prints `USER
 * PORT`; the port as its sshd sees it, or nothing. The file must exist already: a login without one takes its keys from
 * elsewhere.
 */
export function authorizeKey(
  spec: NodeSpec,
  { run, publicKey, from, secondsMax, shellText }: KeyGrant,
): Command {
  // Through sh, whatever the login shell is; one line, as authorized_keys requires.
  const forced = shellText(['sh', '-c', takeIn, inletPath(spec)])
  const quoted = `exec ${forced}`.replaceAll('\\', '\\\\').replaceAll('"', '\\"')
  return changes(
    "let the run's key in, for the stream of the store alone",
    sh('authorize-key.sh', {
      dir: keyDir(spec),
      pattern: patternOf(spec, run),
      key: `${publicKey} ${markOf(spec, run)}`,
      from: from.join(','),
      forced: quoted,
      seconds: secondsMax,
    }),
  )
}

/** Removes the line again and proves it gone; every other line stays as it is. Does nothing without that line. */
export function revokeKey(spec: NodeSpec, run: string): Command {
  return changes(
    "take the run's key out of authorized_keys",
    sh('revoke-key.sh', { dir: keyDir(spec), pattern: patternOf(spec, run) }),
  )
}

/**
 * The address that ssh binds; empty: the kernel chooses. On loopback the kernel would choose 127.0.0.1 for every host.
 */
export const bindOf = ({ address }: NodeSpec) => (address.startsWith('127.') ? address : '')

export const wordsOf = ({ name, user, port, address }: PeerTarget) => [name, user, String(port), address]

/** Checks that the source reaches the key's forced command on a peer, and nothing else there. */
export function probeLogin(spec: NodeSpec, way: PeerTarget): Command {
  return reads(
    `test the login to ${way.name} with the run's key`,
    script(
      '. reach-peer.sh\ncd "$1"\nshift\nreach "$@" knock < /dev/null',
      keyDir(spec),
      bindOf(spec),
      ...wordsOf(way),
    ),
    { timeoutMs: 20_000 },
  )
}
