import { reads, sh } from '../../base/command.ts'
import type { GateEvidence } from '../../step-kit/facts.ts'
import { runOk } from '../../step-kit/run-command.ts'
import type { CommonContext, Host } from '../../step-kit/step.ts'
import { everyLabelled, labelledLines } from '../labelled-lines.ts'
import { containerDir } from './compose-file.ts'
import { containerFiles } from './launcher.ts'

/** For the cutover's gate: what the containers beside an attached sequencer keep and lose. */
export async function neighbourRows(context: CommonContext, source: Host): Promise<GateEvidence['evidence']> {
  const { held, names } = containerFiles(containerDir(source.spec))
  const list = reads("list the sequencer's neighbours", sh('list-neighbours.sh', { held, names }))
  return neighboursIn(await runOk(context, source, list)).map((row, at) => [
    at === 0 ? 'neighbours' : '',
    row,
  ])
}

export function neighboursIn(printed: string): string[] {
  const value = labelledLines(printed)
  const all = everyLabelled(printed)
  const [service, own] = [value('service'), value('id')]
  const containers = all('container').map((line) => {
    const [id = '', name = '', mode = '', dependsOn = '', networks = ''] = line.split('|')
    return { id, name: name.slice(1), mode, dependsOn, networks: networks.split(' ').filter(Boolean) }
  })
  const networks = containers.find(({ id }) => id === own)?.networks.filter((one) => one !== 'host') ?? []
  const others = containers.filter(({ id }) => id !== own)
  const near = others.filter((one) => one.networks.some((network) => networks.includes(network)))
  const ports = all('port').map((line) => line.split(' ')[0])
  const reach =
    all('network').length === 0
      ? `lose the name ${service}; \`evha attach HOST --undo\` and a new \`evha attach HOST\` would keep it`
      : `reach this host's member as ${service}, on ${ports.length === 0 ? 'no port' : `port ${ports.join(', ')}`}`
  return [
    ...(near.length === 0 ? [] : [`${near.map(({ name }) => name).join(', ')}: they ${reach}`]),
    ...others
      .filter(({ mode }) => mode === `container:${own}`)
      .map(({ name }) => `${name} uses the network of the sequencer's container, and loses it`),
    ...others
      .filter(({ dependsOn }) => dependsOn.split(',').some((one) => one.split(':')[0] === service))
      .map(
        ({ name }) => `${name} depends on ${service}: \`docker compose up\` starts it only with --no-deps`,
      ),
  ]
}
