import type { Secret } from '../base/secret.ts'
import { type AuditEntry, audited } from '../remote/audit.ts'
import { retrying } from '../remote/retry.ts'
import { sshRoute } from '../remote/ssh/route.ts'
import { openSsh } from '../remote/ssh/ssh.ts'
import type { PassphraseOf } from '../remote/ssh/target.ts'
import type { LoadedRunbook } from '../runbook/load.ts'
import type { Host } from '../steps/shared/step.ts'

/** A connection to each node of the runbook, made at its first use. `note` receives every command. */
export async function openHosts(
  runbook: LoadedRunbook,
  note: (entry: AuditEntry) => void,
  ask?: PassphraseOf,
): Promise<Host[]> {
  const passphraseOf = ask === undefined ? undefined : askedOnce(ask)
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

/** One key may open many hosts, so its passphrase is asked for once, kept in memory and never written. */
function askedOnce(ask: PassphraseOf): PassphraseOf {
  const answers = new Map<string, Promise<Secret | null>>()
  let last: Promise<unknown> = Promise.resolve()
  return (file, fits) => {
    const known = answers.get(file)
    if (known !== undefined) return known
    // Hosts connect at the same time, but questions come one by one.
    const asked = last.then(() => ask(file, fits))
    last = asked.catch(() => null)
    answers.set(file, asked)
    return asked
  }
}
