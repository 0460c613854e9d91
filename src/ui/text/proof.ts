import type { ClusterProof } from '../../machine/proof/cluster/prove.ts'
import type { Finding, MachineProof, Proof } from '../../machine/proof/prove.ts'

/** The result of the search for people: its size when everything is safe, otherwise each finding with the way to it. */
export function proofText({ machines, cluster }: Proof): string {
  const lines = [...machines.flatMap(machineLines), ...(cluster === null ? [] : clusterLines(cluster))]
  return `${lines.join('\n')}\n`
}

function clusterLines({ nodes, blocks, moments, moves, findings, ok }: ClusterProof): string[] {
  return [
    `cluster: ${ok ? 'no stale member signs, and the chain comes back by itself' : 'NOT SAFE'}`,
    '',
    'Searched:',
    `  ${nodes} nodes, ${blocks} blocks, power cuts, kills and late guards: ${moments} moments, ${moves} moves`,
    ...findings.flatMap((finding) => findingLines(finding, 'This path leads there:')),
  ]
}

function machineLines(machine: MachineProof): string[] {
  const { name, states, edges, irreversibleEdges, searched, findings, ok } = machine
  const rows = irreversibleEdges.map(
    ({ from, to, irreversible }) =>
      `  ${from} to ${to ?? from}: ${(irreversible ?? '').replaceAll('{source}', 'node-1')}`,
  )
  const counts = searched.map(
    ({ nodes, beside, moments, moves, worlds }) =>
      `  ${nodes} nodes, ${beside}: ${moments} moments, ${moves} moves, ${worlds} worlds`,
  )
  return [
    `${name}: ${states} states, ${edges} edges, ${ok ? 'no path is unsafe' : 'NOT SAFE'}`,
    '',
    'Irreversible, each only after the approval of its gate:',
    ...rows,
    '',
    'Searched:',
    ...counts,
    ...findings.flatMap((finding) => findingLines(finding)),
  ]
}

/** One finding: its sentence, then the numbered way to it. */
export function findingLines(
  { law, says, path }: Finding,
  heading = 'This path leads there (node-1 is the source):',
): string[] {
  const width = String(path.length).length
  return [
    '',
    `${law}: ${says}`,
    ...(path.length === 0 ? [] : [`  ${heading}`]),
    ...path.map((sentence, i) => `  ${String(i + 1).padStart(width)}. ${sentence}`),
  ]
}
