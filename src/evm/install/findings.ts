import { sizeInWords } from '../../base/byte-words.ts'
import { blocks, type Finding, notes, warns } from '../../step-kit/finding.ts'
import type { ClientPlan } from './plan.ts'

/** What evha will install, and what is in its way. */
export function installFindings(plan: ClientPlan): Finding[] {
  const { host, from, running, unit, dataDir, freeBytes } = plan
  const { name } = host.spec
  const { runs, p2pPort, dataBytes } = running
  const why = `evha installs an execution client there, like that of ${from.spec.name}`
  const found = [
    notes('client-to-install', name, {
      what: `it has no execution client; evha installs ${runs.kind === 'host' ? running.program : runs.image} as ${unit}, with its data in ${dataDir}`,
      why: `the client gets the flags and the genesis of the client on ${from.spec.name}, and its own JWT secret and identity`,
      cure: 'nothing to do; execution.dataDir in the runbook names another directory',
      evidence: `nothing listens at ${plan.client.engineUrl}, and there is no ${plan.client.jwtSecretFile}`,
    }),
  ]
  if (runs.kind === 'container' && !plan.hasDocker)
    found.push(
      blocks('docker-unusable', name, {
        what: 'Docker does not run there, and the execution client comes in an image',
        why,
        cure: 'install Docker: apt-get install docker.io',
        evidence: 'docker info fails',
      }),
    )
  if (plan.isP2pTaken)
    found.push(
      blocks('port-taken', name, {
        what: `the port ${p2pPort} is taken, and the execution client needs it for its peers`,
        why,
        cure: `free the port, or install a client there yourself; ss -ltnp 'sport = :${p2pPort}' shows who has it`,
        evidence: '/proc/net/tcp',
      }),
    )
  if (freeBytes < dataBytes)
    found.push(
      warns('client-disk-low', name, {
        what: `${sizeInWords(freeBytes)} are free for ${dataDir}, and the client of ${from.spec.name} has ${sizeInWords(dataBytes)}`,
        why: 'if its disk is full, the client stops, and its node too',
        cure: 'make room, or name another directory in the runbook: nodes[].execution.dataDir',
        evidence: `df -P ${dataDir}`,
      }),
    )
  return found
}
