// Where the stack's DA runs. The rest of the bench knows only `DaPlace`.

import { readFileSync } from 'node:fs'
import type { Open } from '../../../src/evnode/rpc/exchange.ts'
import { addressOf, type Hosts } from '../../hosts/hosts.ts'
import { type SlowDa, slowDaAt, slowDaProgram } from '../../hosts/slow-da.ts'
import { runOnHost } from '../../site/site.ts'
import { makeImages, openContainer, startProject, textOf } from './projects.ts'

export interface DaPlace {
  /** Starts DA, and returns its address for the sequencer. */
  start(hosts: Hosts): Promise<string>
  /** The DA node of each member, for the runbook; absent when all use the sequencer's. */
  readonly ownNodes?: readonly string[]
  /** For the bench's own reading. */
  open(hosts: Hosts): Promise<Open>
  /** Puts the slow DA in front. DA keeps its address and its blobs, and open connections break. */
  slowDown(hosts: Hosts): Promise<void>
  /** Puts the nginx of `EVHA_NGINX_BIN` in front in the same way, with its default limits. */
  behindNginx(hosts: Hosts): Promise<void>
  /** The slow DA, if it is in front. */
  slow(hosts: Hosts): Promise<SlowDa | undefined>
}

const [port, slowPort, nginxPort] = [7980, 7981, 7982]

/** Connections from outside the container go to the program that `start` runs, which reaches the local DA over loopback. */
const putInFront = (ownPort: number, start: string) => `set -e
inside="nsenter --net --target $(docker inspect --format '{{.State.Pid}}' local-da)"
ask() { $inside curl -sf -m 10 --noproxy '*' --retry 30 --retry-delay 1 --retry-connrefused -d "$1" "127.0.0.1:${ownPort}$2"; }
${start}
$inside iptables -t nat -A PREROUTING -p tcp --dport ${port} -j REDIRECT --to-ports ${ownPort}
$inside iptables -A INPUT ! -i lo -p tcp --dport ${port} -j REJECT --reject-with tcp-reset`

const startSlowDa = `cat > /opt/evha/slow-da.cjs
systemd-run -q --unit=slow-da $inside /opt/evha/node /opt/evha/slow-da.cjs
ask '{"hasWebSockets":true}' /slow/manner`

const startNginx = `mkdir -p /var/lib/nginx /var/log/nginx && base64 -d | install /dev/stdin /opt/evha/nginx
systemd-run -q --unit=da-nginx $inside /opt/evha/nginx -c /opt/evha/nginx.conf
ask '{"jsonrpc":"2.0","id":1,"method":"header.LocalHead","params":[]}' /`

const runningOn = (host: string): Omit<DaPlace, 'start' | 'ownNodes'> => ({
  open: (hosts) => openContainer(hosts, host, 'local-da', port),
  slowDown: async (hosts) => {
    await runOnHost(hosts, host, putInFront(slowPort, startSlowDa), await slowDaProgram(port, slowPort))
  },
  behindNginx: async (hosts) => {
    const program = process.env['EVHA_NGINX_BIN']
    if (!program) throw new Error("name Debian's nginx in EVHA_NGINX_BIN")
    await runOnHost(hosts, host, 'cat > /opt/evha/nginx.conf', textOf('files/nginx.conf'))
    await runOnHost(hosts, host, putInFront(nginxPort, startNginx), readFileSync(program, 'base64'))
  },
  slow: async (hosts) => {
    const { code } = await hosts.on(host, 'systemctl is-active slow-da')
    return code === 0 ? slowDaAt(await openContainer(hosts, host, 'local-da', slowPort)) : undefined
  },
})

/** The local DA as a project on the sequencer's host. It publishes no port. */
export const besideSequencer: DaPlace = {
  ...runningOn('node-1'),
  start: async (hosts) => {
    await startProject(hosts, 'node-1', 'da', { 'docker-compose.yml': textOf('files/da.yml') })
    return `http://local-da:${port}`
  },
}

export const daNodeOn = (host: string): string => `http://${addressOf(host)}:${port}`

/** A DA node of the network is a relay, which has no data of its own and is lost with its host. */
export async function startDaNode(hosts: Hosts, host: string): Promise<void> {
  await runOnHost(
    hosts,
    host,
    `cd /etc/systemd/system
printf '[Socket]\\nListenStream=0.0.0.0:${port}\\n[Install]\\nWantedBy=sockets.target\\n' > da-node.socket
printf '[Service]\\nExecStart=/lib/systemd/systemd-socket-proxyd ${addressOf('da')}:${port}\\n' > da-node.service
systemctl daemon-reload && systemctl enable -q --now da-node.socket && sync -f .`,
  )
}

const members = ['node-1', 'node-2', 'node-3']

/** The local DA is the network, on a host that never fails. Each member's host has a DA node of it. */
export const onNetwork: DaPlace = {
  ...runningOn('da'),
  start: async (hosts) => {
    await makeImages(hosts, 'da')
    await startProject(hosts, 'da', 'da', {
      'docker-compose.yml': textOf('files/da.yml'),
      'docker-compose.override.yml': `services: { local-da: { ports: ['${port}:${port}'] } }`,
    })
    for (const host of members) await startDaNode(hosts, host)
    await runOnHost(hosts, 'node-1', 'docker network create chain')
    return daNodeOn('node-1')
  },
  ownNodes: members.map(daNodeOn),
}
