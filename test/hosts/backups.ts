// Backups of all members, made while they are stopped.

import { onAll, runOnHost } from '../site/site.ts'
import { type Hosts, homeOf } from './hosts.ts'

const evha = '/var/lib/evha'

async function whileStopped(hosts: Hosts, command: (home: string) => string): Promise<void> {
  await onAll(hosts, 'systemctl stop ev-node evha-guard-ev-node')
  await Promise.all(
    hosts.names.map((host) => runOnHost(hosts, host, `${command(homeOf(host))} && sync -f /`)),
  )
}

/** Leaves the members stopped. */
export const backUp = (hosts: Hosts, name: string): Promise<void> =>
  whileStopped(hosts, (home) => `tar -cSPf /root/${name}.tar ${home} ${evha}`)

/** A restored machine also has the guard's files of that time, and boots. */
export async function restore(hosts: Hosts, name: string, what: 'homes' | 'machines'): Promise<void> {
  const more = what === 'machines' ? evha : ''
  await whileStopped(hosts, (home) => `rm -r ${home} ${more} && tar -xPf /root/${name}.tar ${home} ${more}`)
  if (what === 'homes') await onAll(hosts, 'systemctl start ev-node')
  else await hosts.fault('kill', ...hosts.names).then(() => hosts.fault('boot', ...hosts.names))
}
