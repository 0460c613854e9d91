import { type AuditEntry, audited } from '../remote/audit.ts'
import { retrying } from '../remote/retry.ts'
import { sshRoute } from '../remote/ssh/route.ts'
import { openSsh } from '../remote/ssh/ssh.ts'
import type { PassphraseOf } from '../remote/ssh/target.ts'
import type { LoadedRunbook } from '../runbook/load.ts'
import type { Host } from '../step-kit/step.ts'

/** A connection to each node of the runbook, made at its first use. `note` receives every command. */
export async function openHosts(
  runbook: LoadedRunbook,
  note: (entry: AuditEntry) => void,
  passphraseOf?: PassphraseOf,
): Promise<Host[]> {
  return Promise.all(
    runbook.nodes.map(async (spec) => {
      const route = { name: spec.name, ...(passphraseOf === undefined ? {} : { passphraseOf }) }
      return { spec, remote: retrying(audited(openSsh(await sshRoute(spec.ssh, route)), note)) }
    }),
  )
}

/** The runbook for `openHosts` when proxies and full nodes are wanted too; they follow the nodes. */
export const withOtherHosts = (runbook: LoadedRunbook): LoadedRunbook => ({
  ...runbook,
  nodes: [...runbook.nodes, ...runbook.traffic.hosts],
})

export async function closeHosts(hosts: readonly Host[]): Promise<void> {
  await Promise.all(hosts.map((host) => host.remote.close()))
}
