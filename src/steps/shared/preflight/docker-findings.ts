import { reads, script } from '../../../base/command.ts'
import type { Unit } from '../../../evnode/unit/unit.ts'
import { holdsContainer, isContained } from '../container/contained.ts'
import { blocks, type Finding } from '../finding.ts'
import { labelledLines } from '../host/labelled-lines.ts'
import { runOk } from '../run-command.ts'
import type { Host, StepContext } from '../step.ts'

/** Prints what a host has of the needs of a member in a container, as `key value` lines. */
const findDocker = () =>
  reads(
    'look for Docker and Compose',
    script(
      `if ! command -v docker >/dev/null; then echo 'docker none'; exit 0; fi
case $(docker --version 2>&1) in *[Pp]odman*) echo 'docker podman'; exit 0 ;; esac
if ! info=$(docker info --format '{{.Swarm.LocalNodeState}} {{.SecurityOptions}}' 2>&1); then
  echo "silent $(printf %s "$info" | tail -n 1)"
  exit 0
fi
case $info in active*) echo 'docker swarm' ;; *rootless*) echo 'docker rootless' ;; esac
docker compose version >/dev/null 2>&1 || docker-compose version >/dev/null 2>&1 || echo 'compose none'`,
    ),
  )

const problems: Readonly<Record<string, readonly [what: string, cure: string]>> = {
  none: ['Docker is not installed', 'install Docker and Compose: apt-get install docker.io docker-compose'],
  podman: ['its docker is podman', 'install Docker itself; evha does not support podman'],
  swarm: [
    'it is part of a Docker Swarm',
    'name a host outside of the Swarm; a Swarm may start the container on another host',
  ],
  rootless: [
    'Docker runs without root there',
    "install Docker as a service of the host: a systemd unit cannot hold a user's container",
  ],
}

/** When the sequencer runs in a container, each host must be able to run one the same way. */
export async function inspectDocker(context: StepContext, host: Host, live: Unit): Promise<Finding[]> {
  const { name, runs } = host.spec
  if (runs === 'compose' && !holdsContainer(live))
    return [
      blocks(
        name,
        'the runbook wants a container there, but the sequencer does not run in one',
        'so there is no image for it',
        'take `runs: compose` out of the runbook',
        `runs of ${name} in ${context.runbook.path}`,
      ),
    ]
  if (!isContained(host.spec, live)) return []
  const value = labelledLines(await runOk(context, host, findDocker()))
  const found = (what: string, cure: string) =>
    blocks(name, what, 'the sequencer runs in a container, so the members do too', cure, 'docker info')
  const problem = problems[value('docker')]
  return [
    ...(problem === undefined ? [] : [found(...problem)]),
    ...(value('silent') === ''
      ? []
      : [found(`Docker does not answer: ${value('silent')}`, 'systemctl start docker')]),
    ...(value('compose') === ''
      ? []
      : [found('Docker Compose is not installed', 'install it: apt-get install docker-compose')]),
  ]
}
