// Where the stack's DA runs. The rest of the bench knows only `DaPlace`.

import type { Open } from '../../../src/evnode/rpc/exchange.ts'
import type { Hosts } from '../../hosts/hosts.ts'
import { type SlowDa, slowDaAt, slowDaProgram } from '../../hosts/slow-da.ts'
import { did } from '../../site/site.ts'
import { openContainer, startProject, textOf } from './projects.ts'

export interface DaPlace {
  /** Starts DA, and returns its address for the sequencer. */
  start(hosts: Hosts): Promise<string>
  /** For the bench's own reading. */
  open(hosts: Hosts): Promise<Open>
  /** Puts the slow DA in front. DA keeps its address and its blobs, and open connections break. */
  slowDown(hosts: Hosts): Promise<void>
  /** The slow DA, if it is in front. */
  slow(hosts: Hosts): Promise<SlowDa | undefined>
}

const [port, slowPort] = [7980, 7981]

/** Connections from outside the container go to the slow DA, which reaches the local DA over loopback. */
const putInFront = `set -e
inside="nsenter --net --target $(docker inspect --format '{{.State.Pid}}' local-da)"
cat > /opt/evha/slow-da.cjs
systemd-run -q --unit=slow-da $inside /opt/evha/node /opt/evha/slow-da.cjs
$inside curl -sf -m 10 --noproxy '*' --retry 30 --retry-delay 1 --retry-connrefused -d '{"hasWebSockets":true}' 127.0.0.1:${slowPort}/slow/manner
$inside iptables -t nat -A PREROUTING -p tcp --dport ${port} -j REDIRECT --to-ports ${slowPort}
$inside iptables -A INPUT ! -i lo -p tcp --dport ${port} -j REJECT --reject-with tcp-reset`

/** The local DA as a project on the sequencer's host. It publishes no port. */
export const besideSequencer: DaPlace = {
  start: async (hosts) => {
    await startProject(hosts, 'node-1', 'da', { 'docker-compose.yml': textOf('files/da.yml') })
    return `http://local-da:${port}`
  },
  open: (hosts) => openContainer(hosts, 'node-1', 'local-da', port),
  slowDown: async (hosts) => {
    await did(hosts, 'node-1', putInFront, await slowDaProgram(port, slowPort))
  },
  slow: async (hosts) => {
    const { code } = await hosts.on('node-1', 'systemctl is-active slow-da')
    return code === 0 ? slowDaAt(await openContainer(hosts, 'node-1', 'local-da', slowPort)) : undefined
  },
}
