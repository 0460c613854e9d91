import { changes, reads, script, sh } from '../../../base/command.ts'
import { declaredIn } from '../../../host/container/inspect.ts'
import { everyLabelled, labelledLines } from '../../../host/labelled-lines.ts'
import { exemptionsDir } from '../../../host/packages/needrestart.ts'
import { defaults } from '../../../runbook/defaults.ts'

/** Every unit, container and directory of `rehearse --on` has this name in its own. */
export const stageName = 'evha-rehearsal'
export const stageRoot = `/var/lib/${stageName}`

/** Every host has this user. It runs the execution clients. */
export const stageUser = 'nobody'

export const inspectStage = () =>
  reads(
    'inspect the staging host',
    script(
      `. declared-ports.sh
[ ! -e "$1" ] || echo 'taken yes'
cat /proc/net/tcp /proc/net/tcp6 2>/dev/null | awk '$4 == "0A" { sub(/.*:/, "", $2); print "port " $2 }'
if timeout 10 docker info >/dev/null 2>&1; then echo 'docker yes'; declared_ports; fi`,
      stageRoot,
    ),
    { timeoutMs: 60_000 },
  )

export const stageIn = (printed: string) => ({
  isTaken: labelledLines(printed)('taken') !== '',
  hasDocker: labelledLines(printed)('docker') !== '',
  busy: [...everyLabelled(printed)('port').map((hex) => Number.parseInt(hex, 16)), ...declaredIn(printed)],
})

/** Fails when another rehearsal was first. `images` are those that this one may bring, and `user` runs its nodes. */
export const claimStage = (images: readonly string[], user: string) =>
  changes(
    'claim the staging host',
    script(
      `mkdir -m 755 "$1"
cd "$1"
user=$2
shift 2
printf '%s\\n' "$@" > images
timeout 10 docker images --format '{{.Repository}}:{{.Tag}}' > images-before 2>/dev/null || :
if [ -z "$user" ] || id -u "$user" >/dev/null 2>&1; then exit 0; fi
echo "$user" > user
useradd --system --no-create-home --shell /usr/sbin/nologin "$user"`,
      stageRoot,
      user,
      ...images,
    ),
  )

export const removeStage = () =>
  changes(
    'remove the throwaway chain',
    sh('remove-stage.sh', {
      root: stageRoot,
      name: stageName,
      units: defaults.paths.units,
      exemptions: exemptionsDir(defaults),
    }),
    { timeoutMs: 600_000 },
  )
