import { type Command, changes, reads, script, sh } from '../../../base/command.ts'
import { Secret } from '../../../base/secret.ts'
import { warmUpUnit, warmUpUnitPath } from '../../../evm/warm-up/place.ts'
import { ballastDir } from '../../../evnode/config/throwaway.ts'
import { homeFiles, initArgv } from '../../../evnode/home.ts'
import { guardFiles } from '../../../host/guard/member-guard.ts'
import { asServiceUser } from '../../../host/service-user.ts'
import { permitDropInPath, unitPath } from '../../../host/systemd/unit-files.ts'
import type { NodeSpec } from '../../../runbook/node-spec.ts'

/** Marks a home that a rehearsal installed, and names its chain; only a marked home is ever removed. */
const markName = '.evha-rehearsal'

/** The paths that a rehearsal installs, which must not exist before. */
const installed = (spec: NodeSpec) => [
  spec.home,
  unitPath(spec),
  warmUpUnitPath(spec),
  spec.paths.evha,
  spec.raftDir,
]

/** Prints the paths that exist already. */
export const occupied = (spec: NodeSpec): Command =>
  reads(
    'see whether anything is there already',
    script(
      'for path in "$@"; do if [ -e "$path" ] || [ -L "$path" ]; then echo "$path"; fi; done',
      ...installed(spec),
    ),
  )

/** Writes a throwaway passphrase unless there is one. */
export const installPassphrase = (spec: NodeSpec, user: string, passphrase: string): Command =>
  changes(
    'write a throwaway passphrase',
    script(
      `if [ -e "$1" ]; then exit 0; fi
mkdir -p "\${1%/*}"
umask 077
cat > "$1"
if [ -n "$2" ]; then chown "$2" "$1"; fi
: > "$1.evha-rehearsal"`,
      spec.passphraseFile ?? '',
      user,
    ),
    { stdin: new Secret(passphrase) },
  )

/** Makes a home with a new key, node key and genesis, marked as a rehearsal's. */
export const initHome = (spec: NodeSpec, chain: string, user: string): Command =>
  changes(
    'make a throwaway key and chain',
    script(
      `home=$1 mark=$2 chain=$3 user=$4
shift 4
mkdir -p "$home"
chmod 750 "$home"
printf '%s\\n' "$chain" > "$home/$mark"
if [ -n "$user" ]; then chown -R "$user" "$home"; fi
"$@" >/dev/null`,
      spec.home,
      markName,
      chain,
      user,
      ...asServiceUser(
        user,
        initArgv({
          binary: spec.binary,
          home: spec.home,
          chain,
          ...(spec.passphraseFile === undefined ? {} : { passphraseFile: spec.passphraseFile }),
        }),
      ),
    ),
    { timeoutMs: 60_000 },
  )

/** Writes files of this total size that no node opens and no file system can compress. */
export const installBallast = (spec: NodeSpec, bytes: number, user: string): Command =>
  changes(
    'write files of the real size',
    script(
      `dir=$1 left=$2 user=$3 each=1073741824 n=1
mkdir -p "$dir"
while [ "$left" -gt 0 ]; do
  size=$each
  if [ "$left" -lt "$size" ]; then size=$left; fi
  head -c "$size" /dev/urandom > "$dir/$n.bin"
  left=$((left - size)) n=$((n + 1))
done
if [ -n "$user" ]; then chown -R "$user" "\${dir%/*}"; fi`,
      ballastDir(spec.home),
      String(bytes),
      user,
    ),
    { timeoutMs: 6 * 3_600_000 },
  )

/**
 * Removes everything that the rehearsal installed on this host. Refuses, exit 3, a home with another chain's genesis,
 * because no rehearsal made it.
 */
export const removeInstalled = (spec: NodeSpec, chain: string): Command =>
  changes(
    'remove the throwaway chain',
    sh(
      'remove-throwaway-chain.sh',
      {
        unit: spec.unit,
        genesis: homeFiles(spec.home).genesis,
        chain,
        pass: spec.passphraseFile ?? '',
        full: warmUpUnit(spec),
        guardUnit: guardFiles(spec).unitFile,
        guardDropIn: guardFiles(spec).dropIn,
        guardSpare: guardFiles(spec).spare,
      },
      ...installed(spec),
      permitDropInPath(spec).replace(/\/[^/]*$/, ''),
      spec.paths.run,
    ),
    { timeoutMs: 120_000 },
  )

/** Prints the chain for which a rehearsal installed a home; nothing for any other home. */
export const installedFor = (spec: NodeSpec): Command =>
  reads('see whose home it is', script('if [ -e "$1" ]; then cat "$1"; fi', `${spec.home}/${markName}`))
