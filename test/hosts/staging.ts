import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { operator } from './found-chain.ts'
import { addressOf, type Hosts, hostsDir } from './hosts.ts'

/** A staging node: its host, and its own paths there. */
export interface Staged {
  readonly host: string
  readonly address: string
  readonly own: string
}

export function runbooks(
  hosts: Hosts,
  nodes: readonly Staged[],
  budgetSeconds = 20,
): { production: string; staging: string } {
  const production = join(hosts.stateDir, 'production.yaml')
  writeFileSync(production, readFileSync(hosts.runbook, 'utf8').replace('staging: true', 'staging: false'))
  const node = ({ host, address, own }: Staged, k: number) => `  - name: stage-${k + 1}
    ssh:
      host: ${addressOf(host)}
      user: ${host === 'node-2' ? operator.name : 'root'}
      identityFile: ${hostsDir}/operator_key
      knownHostsFile: ${hostsDir}/known_hosts
    address: ${address}
    home: /srv/rehearsal${own}/home
    unit: stage${own.replace('/', '-')}.service
    passphraseFile: /srv/rehearsal${own}/passphrase
    rpc: 127.0.0.1:${8331 + k}
    paths: { evha: /srv/rehearsal${own}/evha, run: /run/evha-stage${own.replace('/', '-')} }
`
  const staging = join(hosts.stateDir, 'staging.yaml')
  writeFileSync(
    staging,
    `version: 1
chain: rehearsal-chain
node:
  binary: /usr/local/bin/testapp
  db: testapp
  user: ev-node
nodes:
${nodes.map(node).join('')}source: stage-1
raft: { port: 6001 }
p2p: { port: 8676 }
window: { budgetSeconds: ${budgetSeconds}, soakSeconds: 3 }
staging: true
`,
  )
  return { production, staging }
}
