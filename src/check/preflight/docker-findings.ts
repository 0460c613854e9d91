import type { Advice } from '../../base/advice.ts'
import { reads, sh } from '../../base/command.ts'
import type { Unit } from '../../evnode/unit/unit.ts'
import { holdsContainer, isContained } from '../../host/container/contained.ts'
import { declaredIn } from '../../host/container/inspect.ts'
import { labelledLines } from '../../host/labelled-lines.ts'
import { blocks, type Finding } from '../../step-kit/finding.ts'
import { runOk } from '../../step-kit/run-command.ts'
import type { Host, StepContext } from '../../step-kit/step.ts'

const findDocker = () => reads('look for Docker and Compose', sh('find-docker.sh', {}), { timeoutMs: 60_000 })

const problems: Readonly<Record<string, readonly [what: string, cure: Advice]>> = {
  none: [
    'Docker is not installed',
    'install Docker with its Compose plugin: https://docs.docker.com/engine/install/',
  ],
  podman: ['its docker is podman', 'install Docker itself; evha does not support podman'],
  swarm: [
    'it is part of a Docker Swarm',
    'name a host outside of the Swarm; a Swarm may start the container on another host',
  ],
  rootless: [
    'Docker runs rootless there',
    'install Docker as a service of the host: a systemd unit cannot control a rootless container',
  ],
}

/** When the sequencer runs in a container, each host must be able to run one the same way. */
export async function inspectDocker(context: StepContext, host: Host, live: Unit): Promise<Finding[]> {
  const { name, runs, raftPort } = host.spec
  if (runs === 'compose' && !holdsContainer(live))
    return [
      blocks('container-without-image', name, {
        what: 'the runbook wants a container there, but the sequencer does not run in one',
        why: 'so there is no image for it',
        cure: 'take `runs: compose` out of the runbook',
        evidence: `runs of ${name} in ${context.runbook.path}`,
      }),
    ]
  if (!isContained(host.spec, live)) return []
  const printed = await runOk(context, host, findDocker())
  const value = labelledLines(printed)
  const declared = blocks('raft-port-published', name, {
    what: `a container or a service of Compose publishes Raft's port ${raftPort}`,
    why: 'it and the member cannot run at the same time',
    cure: 'give the node another raftPort in the runbook',
    evidence: 'docker ps --all; docker compose config',
  })
  const found = (what: string, cure: Advice) =>
    blocks('docker-unusable', name, {
      what,
      why: 'the sequencer runs in a container, so the members do too',
      cure,
      evidence: 'docker info',
    })
  const problem = problems[value('docker')]
  return [
    ...(problem === undefined ? [] : [found(...problem)]),
    ...(value('silent') === ''
      ? []
      : [found(`Docker does not answer: ${value('silent')}`, 'systemctl start docker')]),
    ...(value('compose') === ''
      ? []
      : [
          found(
            'Docker Compose is not installed',
            'install its plugin, so that `docker compose version` works: https://docs.docker.com/compose/install/linux/',
          ),
        ]),
    ...(declaredIn(printed).includes(raftPort) ? [declared] : []),
  ]
}
