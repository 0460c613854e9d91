import { mergeConfig } from '../../src/evnode/config/config.ts'
import { blockBelow } from '../documented.ts'
import { heightOf } from '../site/blocks.ts'
import { runOnHost, until } from '../site/site.ts'
import { foundClients } from './found-clients.ts'
import { type Application, addressOf, type Hosts, type Wish } from './hosts.ts'
import { laySlowDa, portBehindProxy } from './slow-da.ts'

const home = '/var/lib/ev-node'
const units = '/etc/systemd/system'
export const passphrase = '/etc/ev-node/passphrase'
export const environment = '/etc/default/ev-node'
export const unit = `${units}/ev-node.service`
/** This link exists while the unit is enabled. */
export const wants = `${units}/multi-user.target.wants/ev-node.service`
/** The operator's own drop-in. */
export const dropIn = `${unit}.d/10-limits.conf`
/** Files that evha keeps beside a unit until `finish`, `abort` or `rollback`. */
export const deadMan = [
  `${units}/evha-dead-man-ev-node.service`,
  `${units}/multi-user.target.wants/evha-dead-man-ev-node.service`,
]
export const spareDir = `${units}.attached/ev-node.service.d`
/** The files of a member's guard. */
export const guard = [
  `${units}/evha-guard-ev-node.service`,
  `${unit}.d/94-evha-guard.conf`,
  `${units}.attached`,
  spareDir,
  ...['94-evha-guard.conf', 'evha-guard.sh', 'evha-guard.values'].map((name) => `${spareDir}/${name}`),
]
/** evha's drop-in. */
export const permitDropIn = `${unit}.d/90-evha-permit.conf`

/** Makes home, key and genesis of the chain on node-1. */
export async function beginChain(hosts: Hosts): Promise<void> {
  await runOnHost(
    hosts,
    'node-1',
    `install -d -o ev-node -g ev-node -m 750 ${home} &&
     runuser -u ev-node -- ${hosts.application.name} init --home ${home} --chain_id ${hosts.chain} \\
       --evnode.node.aggregator=true --evnode.signer.passphrase_file ${passphrase}`,
  )
}

/** Hosts that never had a chain: DA, and a login on node-2 that needs sudo. */
export async function foundBare(hosts: Hosts): Promise<void> {
  await Promise.all([startDa(hosts), layOperator(hosts, 'node-2')])
}

/**
 * Prepares hosts as operators have them before evha comes: a user without a home and a passphrase everywhere, a
 * sequencer with a long-lived unit on node-1, a login on node-2 that needs sudo and has a slow shell that is not POSIX,
 * and DA.
 */
export async function foundChain(hosts: Hosts, { intake, slowDa, fresh }: Wish = {}): Promise<void> {
  const prepared = fresh === true ? ['node-1'] : hosts.names
  await Promise.all([
    startDa(hosts, slowDa),
    ...[...hosts.names, ...(fresh === true ? ['da'] : [])].map((host) =>
      (prepared.includes(host) ? prepare : removeNode)(hosts, host),
    ),
  ])
  await layOperator(hosts, 'node-2')
  const clientFlags = hosts.application.name === 'evm' ? await foundClients(hosts) : ''
  await beginChain(hosts)
  const config = `${home}/config/evnode.yaml`
  const { stdout } = await runOnHost(hosts, 'node-1', `cat ${config}`)
  const merged = mergeConfig(stdout, {
    'node.aggregator': true,
    'node.block_time': '1s',
    'da.address': `http://${addressOf('da')}:7980`,
    'da.namespace': 'hosts-namespace',
    'rpc.address': '127.0.0.1:7331',
    // Even with a wildcard address the stand-in can only be reached from its own host, but full nodes must follow an
    // EVM chain's sequencer.
    'p2p.listen_address': `/ip4/${clientFlags === '' ? '0.0.0.0' : addressOf('node-1')}/tcp/7676`,
    'signer.signer_path': `${home}/config`,
  })
  await runOnHost(hosts, 'node-1', `cat > ${config}`, merged.text)
  await runOnHost(
    hosts,
    'node-1',
    `cat > ${unit}`,
    unitText(hosts.application, intake === undefined ? clientFlags : ` --kv-endpoint ${intake}`),
  )
  await runOnHost(
    hosts,
    'node-1',
    `mkdir -p ${dropIn.replace(/\/[^/]*$/, '')} && cat > ${dropIn}`,
    dropInText,
  )
  await runOnHost(hosts, 'node-1', 'systemctl daemon-reload && systemctl enable -q --now ev-node.service')
  await until('blocks of the single sequencer', async () =>
    ((await heightOf(hosts, 'node-1')) ?? 0) >= 3 ? true : undefined,
  )
}

/**
 * As an operator sets it. The real test application maps some 2.7 GB at its start. With a lower limit its garbage
 * collector takes half of its processor time, and five such nodes take two whole cores.
 */
const memoryLimit = 'GOMEMLIMIT=4GiB'

/** `script/hosts` gives every host the node: a file, or a mount of the real one. */
function removeNode(hosts: Hosts, host: string): Promise<unknown> {
  const path = `/usr/local/bin/${hosts.application.name}`
  return runOnHost(hosts, host, `! mountpoint -q ${path} || umount ${path}; rm ${path}`)
}

function prepare(hosts: Hosts, host: string): Promise<unknown> {
  return runOnHost(
    hosts,
    host,
    // The hosts share this machine's clock, which no test may set.
    `set -e; timedatectl() { :; }
     ${blockBelow('prepare-your-hosts.md', '## 3. Each new host')}
     echo '${memoryLimit}' > ${environment} && chmod 640 ${environment}`,
    'a passphrase of the hosts\n',
  )
}

/**
 * The login for a host that does not let root in: sudo without a password, a banner, a slow shell that is not POSIX.
 */
export const operator = { name: 'ops', sudoers: '/etc/sudoers.d/evha' } as const

function layOperator(hosts: Hosts, host: string): Promise<unknown> {
  return runOnHost(
    hosts,
    host,
    `useradd --create-home --shell "$(command -v tcsh || echo /bin/bash)" ${operator.name} &&
     install -d -o ${operator.name} -m 700 /home/${operator.name}/.ssh &&
     install -o ${operator.name} -m 600 /root/.ssh/authorized_keys /home/${operator.name}/.ssh/authorized_keys &&
     echo 'sleep 0.3; echo slow to start >&2' > /home/${operator.name}/.bashrc &&
     echo 'sleep 0.3' > /home/${operator.name}/.tcshrc &&
     echo 'Authorized use only. All of it is logged.' > /etc/ssh/banner &&
     echo 'Banner /etc/ssh/banner' >> /etc/ssh/sshd_config.d/evha.conf && systemctl reload ssh &&
     echo '${operator.name} ALL=(root) NOPASSWD: ALL' > ${operator.sudoers} && chmod 440 ${operator.sudoers} &&
     # Who is not root is let in only once the host is through with its boot.
     { for i in $(seq 100); do [ -e /run/nologin ] || break; sleep 0.1; done
       [ ! -e /run/nologin ] || systemctl restart systemd-user-sessions; }`,
  )
}

/** A unit as it grows over time: old and new flags, an environment file, always restarted. */
const unitText = ({ name }: Application, ownFlags: string) => `[Unit]
Description=ev-node sequencer
After=network-online.target

[Service]
User=ev-node
EnvironmentFile=${environment}
EnvironmentFile=-${environment}.local
ExecStart=/usr/local/bin/${name} start --home=${home} \\
  --rollkit.node.aggregator=true --evnode.node.block_time 1s \\
  # The DA address stands in evnode.yaml too; the flag counts.
  --rollkit.da.address "http://${addressOf('da')}:7980" \\
  --evnode.signer.passphrase_file ${passphrase} --evnode.log.format json${ownFlags}
Restart=always
RestartSec=1s

[Install]
WantedBy=multi-user.target
`

const dropInText = `[Unit]
StartLimitIntervalSec=30
[Service]
LimitNOFILE=65536
Environment=GOMAXPROCS=2 "NOTE=two words"
`

const standInDa = (port: number) => `import { startDa } from '/opt/evha/dist/lab/da/da.js'
await startDa({ host: '0.0.0.0', port: ${port}, blockTimeMs: 1000, logFile: '/var/log/da.log', tokenFile: '/opt/evha/da.token' })
`

async function startDa(hosts: Hosts, slowDa?: Wish['slowDa']): Promise<void> {
  const port = slowDa === undefined ? 7980 : portBehindProxy
  const real = (process.env['EVHA_DA_BIN'] ?? '') !== ''
  const command = real
    ? `/usr/local/bin/local-da -listen-all -port ${port} -block-time 1s`
    : '/opt/evha/node /opt/evha/da.mjs'
  await runOnHost(hosts, 'da', 'cat > /opt/evha/da.mjs', standInDa(port))
  await runOnHost(
    hosts,
    'da',
    `cat > ${units}/da.service && systemctl daemon-reload && systemctl start da.service`,
    `[Service]\nExecStart=${command}\nRestart=on-failure\n`,
  )
  if (slowDa !== undefined) await laySlowDa(hosts, slowDa)
}
