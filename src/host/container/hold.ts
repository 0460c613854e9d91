import { changes, reads, script, sh } from '../../base/command.ts'
import type { ReachedPort } from '../../evnode/compose/host-ports.ts'
import { execQuote } from '../../evnode/unit/exec-start.ts'
import { dirOf } from './compose-file.ts'
import { killsClientLast } from './contained.ts'
import { containerFiles, doorOf, launcherVerbs, memberContainer } from './launcher.ts'

/** A container for a unit, and the places of its files. */
export interface AttachedContainer {
  /** With its `.service`. */
  readonly unit: string
  /** The launcher, in its own directory. */
  readonly binary: string
  /** The data's directory on the host by the operator's compose file. */
  readonly data: string
  /** The data's directory while a unit holds the container. */
  readonly place: string
  readonly container: string
  /** Its restart policy, which `--undo` restores. */
  readonly restart: string
}

const unitDir = '/etc/systemd/system'

/** The unit that holds the container; its command line is the node's own, with the host's paths and addresses. */
export function heldUnit(binary: string, words: readonly string[]): string {
  return `# Written by \`evha attach\`: it holds the container of the sequencer, which Docker alone starts no more.
[Unit]
Description=ev-node in a container
Wants=network-online.target docker.service
After=network-online.target docker.service
StartLimitIntervalSec=0

[Service]
ExecStart=${[binary, ...words].map(execQuote).join(' ')}
ExecStopPost=${execQuote(binary)} ${launcherVerbs.end}
${killsClientLast}
Restart=always
RestartSec=1s
TimeoutStopSec=60s

[Install]
WantedBy=multi-user.target
`
}

/** Fails when a file exists at any of the places that evha needs. */
export const seeFree = ({ unit, binary, place }: Pick<AttachedContainer, 'unit' | 'binary' | 'place'>) =>
  reads(
    'see that nothing is in the way',
    script(
      `for path; do if [ -e "$path" ]; then echo "$path is there already" >&2; exit 1; fi; done`,
      `${unitDir}/${unit}`,
      dirOf(binary),
      place,
    ),
  )

/** Prints a name for the image `id` that no pull moves. */
export const pinImage = (id: string, name: string) =>
  changes(`pin the image ${name}`, script('. image-content.sh\npin_image "$1" "$2"', id, name))

const reachPrefix = (unit: string) => `${unit.replace(/\.service$/, '')}-reach-`

/** The socket and its service through which the host reaches a port of another container, by path. */
export function reachUnits({ unit, binary }: AttachedContainer, { listen, container, port }: ReachedPort) {
  const name = `${unitDir}/${reachPrefix(unit)}${listen.slice(listen.lastIndexOf(':') + 1)}`
  const about = `# Written by \`evha attach\`: members use the host's network, and Docker does not publish this port.
[Unit]
Description=port ${port} of the container ${container}`
  return {
    [`${name}.socket`]: `${about}

[Socket]
ListenStream=${listen}
FreeBind=yes
TriggerLimitIntervalSec=0

[Install]
WantedBy=sockets.target
`,
    [`${name}.service`]: `${about}
StartLimitIntervalSec=0

[Service]
ExecStart=${[binary, launcherVerbs.reach, container, String(port)].map(execQuote).join(' ')}
`,
  }
}

/** Makes the container of a later member from its compose file, without starting it. */
export const makeMember = (binary: string) =>
  changes(`make the container ${memberContainer(dirOf(binary))}`, [binary, launcherVerbs.about], {
    timeoutMs: 120_000,
  })

/**
 * Puts the running container under its unit. The data moves to a place that Docker can only find through the unit, and
 * the unit attaches to the container. The node runs all the time, because its mount follows the data. Safe to repeat.
 */
export function hold(attached: AttachedContainer, secrets: readonly { from: string; to: string }[]) {
  const { unit, binary, data, place, container } = attached
  return changes(
    `put the container ${container} under ${unit}`,
    sh(
      'hold-container.sh',
      { data, place, door: doorOf(dirOf(binary)), container, unit, reach: `${unitDir}/${reachPrefix(unit)}` },
      ...secrets.flatMap(({ from, to }) => [from, to]),
    ),
    { timeoutMs: 60_000 },
  )
}

/** `docker compose up` fails on the old container, and Docker's message has its name. So the name says why. */
export const markReplaced = (binary: string) =>
  changes(
    'rename the old container',
    script(
      `{ read -r project; read -r service; } < "$1"
for name in $(docker ps --all --format '{{.Names}}' --filter "label=$2.project=$project" --filter "label=$2.service=$service"); do
  case $name in *"$3") ;; *) docker rename "$name" "$name$3" ;; esac
done`,
      containerFiles(dirOf(binary)).held,
      'com.docker.compose',
      '-replaced-by-evha-delete-this-service',
    ),
  )

/** The first process of a container; 0 without one. A different one means that the container was restarted. */
export const pidOf = (container: string) =>
  reads(
    `see the process of ${container}`,
    script(`docker inspect --format '{{.State.Pid}}' "$1" || echo 0`, container),
  )

/**
 * Gives the container back to Docker: the unit releases it without a stop, the data returns to its place, the restart
 * policy is restored, and evha's files are removed. Safe to repeat, also after an interrupted `hold`.
 */
export function letGo(attached: AttachedContainer, secrets: string) {
  const { unit, binary, data, place, container, restart } = attached
  const dir = dirOf(binary)
  return changes(
    `let ${unit} go of the container ${container}`,
    sh('release-container.sh', {
      unit,
      file: `${unitDir}/${unit}`,
      dir,
      mark: containerFiles(dir).letGo,
      data,
      place,
      container,
      restart,
      member: memberContainer(dir),
      secrets,
      door: doorOf(dir),
      reach: `${unitDir}/${reachPrefix(unit)}`,
    }),
    { timeoutMs: 60_000 },
  )
}
