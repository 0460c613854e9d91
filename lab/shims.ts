import { chmodSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { quote } from '../src/base/quote.ts'
import { hostEnvironment, hostFiles, type LabHost } from './layout.ts'
import { applicationOf, type LabPlan } from './plan.ts'
import { shimBody } from './shim-calls.ts'
import { type Program, usageText } from './standin/flag-specs.ts'
import { releaseIn, versionText } from './standin/release.ts'

/** Answered by the lab's process. */
const asked = ['systemctl', 'journalctl', 'systemd-id128'] as const
/** Commands that would change or describe the real machine; on a lab's host they do nothing. */
const harmless = ['useradd', 'userdel', 'ip', 'iptables'] as const

/** Writes the commands that must not run on the real machine, first on the host's PATH. */
export function writeShims(
  { name, dir }: Pick<LabHost, 'name' | 'dir'>,
  socket: string,
  plan: Pick<LabPlan, 'built' | 'evm' | 'nodeBinary' | 'clientBinary'>,
): void {
  const { bin } = hostFiles(dir)
  const { built, nodeBinary, clientBinary } = plan
  const app = applicationOf(plan).name
  mkdirSync(bin, { recursive: true })
  const write = (file: string, body: string) => {
    const path = join(bin, file)
    writeFileSync(path, `#!/bin/sh\n${body}\n`)
    chmodSync(path, 0o755)
  }
  const node = quote(process.execPath)
  for (const command of asked) write(command, shimBody(command))
  for (const command of harmless) write(command, 'exit 0')
  // The real one would reboot this machine, or cut it off.
  write('systemd-run', 'echo "a host of the lab can neither reboot nor lose its network" >&2; exit 1')
  // All hosts of a lab have this machine's clock.
  write('timedatectl', 'echo yes')
  write('sudo', 'while [ "$1" = -n ] || [ "$1" = -k ] || [ "$1" = -- ]; do shift; done\nexec "$@"')
  write('runuser', 'if [ "$1" = -u ]; then shift 2; fi\nif [ "$1" = -- ]; then shift; fi\nexec "$@"')
  // The same bytes on every host, because this is the node's binary there, and evha compares binaries.
  const program = join(built, 'lab', 'standin', app === 'evm' ? 'evm.js' : 'main.js')
  write(
    app,
    nodeBinary === undefined
      ? `${answered({ app, release: releaseIn(process.env) })}\nexec ${node} ${quote(program)} "$@"`
      : `${networkOfItsOwn(nodeBinary)}\nexec ${quote(nodeBinary)} "$@"`,
  )
  const client =
    clientBinary === undefined
      ? `${node} ${quote(join(built, 'lab', 'execution', 'main.js'))}`
      : quote(clientBinary)
  if (app === 'evm') write('ev-reth', `export EVHA_CLIENT_SYNCS=no\nexec ${client} "$@"`)
  write('haproxy', `exec ${node} ${quote(join(built, 'lab', 'proxy', 'main.js'))} "$@"`)
  // For a machine without Perl, as `ask_socket` calls it.
  const socat =
    'process.stdin.pipe(require("net").connect(process.argv[1].replace(/^[^:]*:/, ""))).pipe(process.stdout)'
  write('socat', `exec ${node} -e ${quote(socat)} "$4"`)
  const env = Object.entries(hostEnvironment(name, dir, socket)).map(
    ([key, value]) => `export ${key}=${quote(value)}`,
  )
  writeFileSync(join(bin, 'host-env'), `${env.join('\n')}\n`)
}

/**
 * Every look at a host asks the binary these two questions, and starting Node.js for each would take longer than the
 * rest of the inspection. A program in front of this one may name another release, as a new build.
 */
const answered = (program: Program) => `if [ -z "\${EVHA_STANDIN_RELEASE:-}" ]; then
  export EVHA_STANDIN_RELEASE=${program.release.name}
  case "$*" in
    version) printf %s ${quote(versionText(program.release))}; exit ;;
    'start --help') printf %s ${quote(usageText('start', program))}; exit ;;
  esac
fi`

/**
 * All hosts of the lab share one network. In a private network of systemd, a stand-in connects to nothing. A real node
 * gets a network namespace, or does not start: two of them on scratch homes would make block 1 again.
 */
function networkOfItsOwn(nodeBinary: string): string {
  const inside = `PATH=/usr/sbin:/sbin:$PATH ip link set lo up && exec ${quote(nodeBinary)} "$@"`
  return `if [ "\${EVHA_STANDIN_PRIVATE_NETWORK:-}" = 1 ]; then
  if [ "$(id -u)" = 0 ]; then own=; else own=--map-root-user; fi
  exec unshare $own --net -- sh -c ${quote(inside)} sh "$@"
fi`
}
