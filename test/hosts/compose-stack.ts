import { readFileSync, writeFileSync } from 'node:fs'
import { expect } from 'vitest'
import { loadRunbook } from '../../src/runbook/load.ts'
import { withoutProxy } from '../../src/runbook/traffic.ts'
import { recipe } from '../documented.ts'
import { realNode, runOnHost, until } from '../site/site.ts'
import { addressOf, type Hosts, hostsDir } from './hosts.ts'

/** A project of Docker Compose as chains use it: DA and one sequencer, made from the stand-in. */
export const stack = {
  folder: '/srv/evolve',
  service: 'ev-node',
  container: 'evolve-ev-node-1',
  passphrase: 'a passphrase in the environment',
  daToken: 'eyJhbGciOi.of-the-stack',
} as const

/**
 * The node's program in the image: the real one alone, or the stand-in with the files that Node.js needs from this
 * machine.
 */
const program = () =>
  realNode
    ? `cat > /dev/null
cp /usr/local/bin/testapp /usr/local/bin/local-da "$root/usr/bin/"`
    : `cp /usr/bin/flock "$root/usr/bin/"
cp /opt/evha/node "$root/usr/bin/testapp"
cp -r /opt/evha/dist "$root/app/dist"
echo '{ "type": "module" }' > "$root/app/package.json"
cat > "$root/app/testapp.js"
cat > "$root/app/da.js" <<'DA'
import { startDa } from './dist/lab/da/da.js'
await startDa({ host: '0.0.0.0', port: 7980, blockTimeMs: 1000, logFile: '/tmp/da.log', tokenFile: '/tmp/da.token' })
DA`

const image = () => `set -eu
root=$(mktemp -d)
mkdir -p "$root/bin" "$root/usr/bin" "$root/app" "$root/root" "$root/tmp"
cp /bin/busybox "$root/bin/"
for tool in sh sleep mkdir chmod cat ls env id rm touch; do ln -s busybox "$root/bin/$tool"; done
${program()}
for lib in $(ldd "$root"/usr/bin/* | grep -o '/[^ ]*\\.so[^ ]*' | sort -u); do
  mkdir -p "$root\${lib%/*}"
  [ -e "$root$lib" ] || cp -L "$lib" "$root$lib"
done
cat > "$root/usr/bin/entrypoint.sh" <<'ENTRY'
#!/bin/sh
# As images for operators have it: it waits, writes the secret of the environment into a file, and makes a key where there is none.
set -e
sleep 2
home=/root/.testapp
mkdir -p "$home"
echo "$SIGNER_PASSPHRASE" > "$home/passphrase.txt"
chmod 600 "$home/passphrase.txt"
signer="--evnode.node.aggregator=true --evnode.signer.passphrase_file $home/passphrase.txt"
[ -f "$home/config/signer.json" ] || testapp init --home="$home" --chain_id "$CHAIN_ID" $signer
shift
exec testapp start --home="$home" --evnode.node.block_time "$BLOCK_TIME" --evnode.da.address "$DA_ADDRESS" \\
  --evnode.da.namespace hosts-namespace --evnode.da.auth_token "$DA_AUTH_TOKEN" $signer "$@"
ENTRY
chmod 755 "$root/usr/bin/entrypoint.sh"
tar -C "$root" -c . | docker import -c 'ENV HOME=/root' -c 'ENV PATH=/usr/bin:/bin' ${realNode ? '' : "-c 'ENV NODE_OPTIONS=--import=/app/testapp.js'"} \\
  -c 'WORKDIR /root' -c 'ENTRYPOINT ["/usr/bin/entrypoint.sh"]' - example/ev-node:main
rm -rf "$root"`

/**
 * Node.js would take the node's verb for a script of that name. That script first imports the stand-in, with the
 * original words.
 */
export const standInAs = (name: string, main: string) => `import { basename } from 'node:path'
if (basename(process.execPath) === '${name}') {
  const [program, verb, ...words] = process.argv
  process.argv = [program, '${name}', ...(verb === undefined ? [] : [basename(verb)]), ...words]
  process.env.EVHA_STANDIN_RELEASE ??= '${process.env['EVHA_STANDIN_RELEASE'] ?? ''}'
  await import('./dist/lab/standin/${main}')
}
`
const standIn = standInAs('testapp', 'main.js')

const da = () =>
  realNode ? ['/usr/bin/local-da', '-listen-all', '-block-time', '1s'] : ['/usr/bin/testapp', '/app/da.js']

const composeText = (chain: string) => `services:
  local-da:
    image: example/ev-node:main
    entrypoint: ${JSON.stringify(da())}
    environment:
      NODE_OPTIONS: ""
    restart: unless-stopped
    ports:
      - "7980:7980"
    networks:
      - evolve

  ${stack.service}:
    image: example/ev-node:main
    depends_on:
      - local-da
    restart: always
    command: start
    ports:
      - "7676:7676"
      - "7331:7331"
    environment:
      CHAIN_ID: ${chain}
      BLOCK_TIME: 1s
      SIGNER_PASSPHRASE: ${stack.passphrase}
      DA_ADDRESS: http://local-da:7980
      DA_AUTH_TOKEN: ${stack.daToken}
    volumes:
      - node-data:/root/.testapp
    networks:
      - evolve

volumes:
  node-data:

networks:
  evolve:
`

/** Starts the project on node-1 and waits for its first blocks. */
export async function foundStack(hosts: Hosts): Promise<void> {
  await runOnHost(hosts, 'node-1', image(), standIn)
  await runOnHost(
    hosts,
    'node-1',
    `mkdir -p ${stack.folder} && cat > ${stack.folder}/docker-compose.yml`,
    composeText(hosts.chain),
  )
  await runOnHost(hosts, 'node-1', `cd ${stack.folder} && docker compose up -d`)
  await until('blocks of the container', async () => {
    const { stdout, stderr } = await hosts.on(
      'node-1',
      `cd ${stack.folder} && docker compose logs ${stack.service}`,
    )
    return (stdout + stderr).split('produced block').length > 3 || undefined
  })
}

const login = () => ['--identity', `${hostsDir}/operator_key`, '--known-hosts', `${hostsDir}/known_hosts`]

/** Puts the sequencer under a unit. */
export const attach = (hosts: Hosts, ...options: readonly string[]) =>
  hosts.evha('attach', sshOf(hosts, 'node-1'), '--json', ...login(), ...options)

/** Gives it back to Docker. */
export const detach = (hosts: Hosts) =>
  hosts.evha('attach', sshOf(hosts, 'node-1'), '--undo', '--json', ...login())

/**
 * Makes a runbook from the running project, like the next steps of docs/docker-compose.md; the hosts have nothing of
 * value.
 */
export async function writeRunbook(hosts: Hosts, ...options: readonly string[]): Promise<void> {
  const words = recipe(
    'evha init --source root@10.0.0.11 --peer root@10.0.0.12 --peer root@10.0.0.13 --out my-chain.yaml',
    {
      ...Object.fromEntries(hosts.names.map((host, k) => [`root@10.0.0.1${k + 1}`, sshOf(hosts, host)])),
      'my-chain.yaml': hosts.runbook,
    },
  )
  const init = await hosts.evha(
    ...words,
    ...hosts.names.slice(3).flatMap((host) => ['--peer', sshOf(hosts, host)]),
    ...login(),
    ...options,
  )
  if (init.code !== 0) throw new Error(init.stderr)
  const written = readFileSync(hosts.runbook, 'utf8')
  writeFileSync(
    hosts.runbook,
    `${written.replace('staging: false', 'staging: true').replace(/soakSeconds: \d+/, 'soakSeconds: 3')}${/^traffic:/m.test(written) ? '' : `${withoutProxy}\n`}`,
  )
}

/** Files of a host that have the DA token, and that everybody can read. */
async function openTokens(hosts: Hosts, host: string): Promise<string[]> {
  const places = '/etc/systemd/system /etc/ev-node /opt/ev-node /var/lib/evha /run/evha'
  const found = await hosts.on(
    host,
    `find ${places} -type f -perm /044 -exec grep -l -F ${stack.daToken} {} +`,
  )
  return found.stdout.split('\n').filter(Boolean)
}

/** A member's container writes its home alone, and has a limit for its log. */
export async function expectConfined(hosts: Hosts, host: string): Promise<void> {
  const mounts =
    '{{range .Mounts}}{{.Source}}={{.RW}} {{end}}{{index .HostConfig.LogConfig.Config "max-size"}}'
  const { stdout } = await runOnHost(hosts, host, `docker inspect --format '${mounts}' ev-node-member`)
  expect(stdout.trim().split(' ').sort(), host).toEqual(
    [
      '/etc/ev-node=false',
      '/run/evha/permits=false',
      '/run/evha/waits=false',
      `${loadRunbook(hosts.runbook).source.home}=true`,
      '/var/lib/evha/da=false',
      '/var/lib/evha/permits=false',
      '50m',
    ].sort(),
  )
  expect(await openTokens(hosts, host)).toEqual([])
}

const sshOf = ({ login }: Hosts, host: string) => `${login}@${addressOf(host)}`

/** When each container of the project was started. */
export const startTimes = async (hosts: Hosts) => {
  const inspect = "docker inspect --format '{{.Name}} {{.State.StartedAt}}' $(docker compose ps -q)"
  return (await runOnHost(hosts, 'node-1', `cd ${stack.folder} && ${inspect}`)).stdout
}

/** Runs a command in the project's folder, and returns its output. */
export const inProject = async (hosts: Hosts, command: string): Promise<string> =>
  (await runOnHost(hosts, 'node-1', `cd ${stack.folder} && ${command}`)).stdout
