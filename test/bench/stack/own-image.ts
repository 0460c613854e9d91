// The operator builds both images on one member, and a registry has other content under the same names.

import {
  build,
  choicesIn,
  hasContainerdStore,
  registry,
  startRegistry,
  useRegistry,
} from '../../hosts/registry.ts'
import { runOnHost } from '../../site/site.ts'
import { Miss, type Outcome, type Scene, types } from './scene.ts'

const builder = 'node-1'
const [own, foreign] = [1, 2]

/** The release in the variables of each process of node and client; Docker's names and evha's report are not asked. */
const releases = `for process in /proc/[0-9]*; do
  case $(readlink $process/exe) in */evm | */ev-reth) ;; *) continue ;; esac
  grep -qaE 'evnode|authrpc' $process/cmdline || continue
  echo "$(cat $process/comm) $(tr '\\0' '\\n' < $process/environ | grep ^RELEASE=)"
done`

export async function ownImage({ hosts }: Scene): Promise<Outcome> {
  const round = Date.now() % 1e6
  const [ours, theirs] = [round * 10 + own, round * 10 + foreign]
  const nameOf = (program: string) => `${registry}/${program}:v${round}`
  const names = [nameOf('evm'), nameOf('ev-reth')] as const
  await startRegistry(hosts)
  for (const host of hosts.names) await useRegistry(hosts, host)
  for (const program of ['evm', 'ev-reth']) {
    const [base, name] = [`example/${program}:v1`, nameOf(program)]
    await runOnHost(
      hosts,
      builder,
      `${build(base, theirs, name)}; docker push ${name}; ${build(base, ours, name)}`,
    )
  }
  const tagged = async () =>
    (await runOnHost(hosts, builder, `docker image inspect --format '{{.Id}}' ${names.join(' ')}`)).stdout
  const before = await tagged()

  const refusal = await types(
    hosts,
    [3],
    `restart RUNBOOK --image ${names[0]} --client-image ${names[1]}`,
    'restart',
  )
  const choices = choicesIn(refusal)
  const chosen = choices[`from ${builder} with that of the client from ${builder}`]
  if (chosen === undefined) throw new Miss(`evha printed no command for the own images: ${refusal}`)
  await types(hosts, [3, 5], 'abort')
  const gate = await types(hosts, [4], chosen)
  // Between the gate and the start the pinned tags move to the registry's images.
  for (const option of ['--image', '--client-image']) {
    const pinned = chosen[chosen.indexOf(option) + 1]
    const other = choices['from the registry with that of the client from the registry']
    const byDigest = other?.[other.indexOf(option) + 1]?.replace(`:v${round}@`, '@')
    for (const host of hosts.names)
      await runOnHost(hosts, host, `docker pull -q ${byDigest} && docker tag ${byDigest} ${pinned}`)
  }
  await types(hosts, [0], 'resume', 'restart')

  const misses = before === (await tagged()) ? [] : [`a tag has moved on ${builder}`]
  for (const id of before.trim().split('\n'))
    if (!gate.includes(id)) misses.push(`the gate did not show ${id}`)
  const runs: Record<string, string[]> = {}
  for (const host of hosts.names) {
    const lines = (await runOnHost(hosts, host, releases)).stdout.split('\n').filter(Boolean)
    runs[host] = [(await hasContainerdStore(hosts, host)) ? 'containerd' : 'classic', ...lines]
    // Before a migration only the sequencer's host runs anything.
    if (lines.length === 0 && host !== builder) continue
    for (const program of ['evm', 'ev-reth'])
      if (!lines.includes(`${program} RELEASE=${ours}`))
        misses.push(`${host} does not run the own ${program}`)
    if (lines.some((line) => line.endsWith(`=${theirs}`))) misses.push(`${host} runs the registry's image`)
  }
  return { choices: Object.keys(choices).length, ours, runs, misses }
}
