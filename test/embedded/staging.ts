import type { Lab } from './lab.ts'

/** A runbook in which node-2 plays three staging hosts, with different addresses, homes and units. */
export function stagingOn(lab: Lab, chain: string): string {
  const host = lab.hosts[1]
  if (host === undefined) throw new Error('the lab has a second host')
  const { dir, ssh, rpc, raftPort, p2pPort } = host
  const node = (k: number) => `  - name: stage-${k}
    ssh: ${JSON.stringify(ssh)}
    address: 127.0.0.${40 + k}
    home: ${dir}/stage/${k}/home
    unit: stage-${k}.service
    passphraseFile: ${dir}/stage/${k}/passphrase
    rpc: 127.0.0.${40 + k}:${rpc.split(':')[1]}
    paths: { evha: ${dir}/stage/${k}/evha, run: ${dir}/run/evha-${k} }
`
  return `version: 1
chain: ${chain}
node:
  binary: ${dir}/bin/testapp
  db: testapp
  paths: { units: ${dir}/etc/systemd/system }
nodes:
${[1, 2, 3].map(node).join('')}source: stage-1
raft: { port: ${raftPort} }
p2p: { port: ${p2pPort} }
traffic: { proxies: [] }
window: { budgetSeconds: 15, soakSeconds: 2 }
staging: true
`
}
