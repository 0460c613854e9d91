// The packet rules that keep a producer from DA, on real connections. The journey `power-cut` has their unit, and its end.
import { execFileSync, spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { withLibraries } from '../../../src/base/shell-files.ts'
import { pauseDa } from '../../../src/host/guard/member-guard.ts'
import { render } from '../../../src/remote/render.ts'
import { commandBytesMax } from '../../../src/remote/ssh/ssh.ts'
import { nodeIn } from '../../host/locally.ts'

const mayFilter = spawnSync('unshare', ['--net', 'iptables-legacy', '-S']).status === 0

/** Prints the exit code of the pause, and the ports that it refuses. No systemd runs in the test's network. */
const pause = (address: string, changes: string) =>
  withLibraries(`unit=u raftHost=192.0.2.1 raftPort=5001 peers=() nodePid=$pid
declare -A setting=([da.address]=${address})
. guard-pause-da.sh
choose_backend
start_da_pause() { for family in $families; do print_da_pause "$family" | "$family$backend-restore" --noflush || return; done; }
end_da_pause() { for family in $families; do "$family$backend" -F && "$family$backend" -X; done; }
${changes}
begin_da_pause
echo $? $("iptables$backend" -S "$pauseName-O" 2>/dev/null | grep -oE 'dport [0-9]+' | sort -u | cut -c 7-)`)

/** DA listens on port 7980 of loopback and of this address, and a proxy on 3128. */
const own = '192.0.2.1'

/** The node has dialled `host`, and its settings say `name`. */
function played(host: string, port: number, setUp = ':', changes = '', name = host): unknown {
  const play = [process.execPath, join(import.meta.dirname, 'connections-to-da.mjs')]
  const network = `ip link set lo up && ip addr add ${own}/32 dev lo && ${setUp} && exec "$@"`
  const printed = execFileSync(
    'unshare',
    [
      '--net',
      'sh',
      '-c',
      network,
      'sh',
      ...play,
      host,
      String(port),
      pause(`http://poll@${name}:${port}`, changes),
    ],
    { encoding: 'utf8', timeout: 50_000 },
  )
  return JSON.parse(printed)
}

const paused = (port: number) => ({
  said: `0 ${port}`,
  nodeHas: '',
  daHas: ['before the pause', 'of another user'],
  // The kernel would send a request that was only dropped after the pause.
  refusals: ['ECONNRESET', 'ECONNREFUSED'],
})
const nat = `iptables-legacy -t nat -A OUTPUT -p tcp --dport 8000 -j DNAT --to-destination 127.0.0.1:7980`
const proxy = `nodeVariable[HTTP_PROXY]=http://${own}:3128`
/** The name of DA now leads to another address, for the guard and for its curl. */
const moved = `timeout() { if [ "$2" = getent ]; then echo 127.0.0.9; else command timeout "$@"; fi; }
eval "usual_$(declare -f da_options)"
da_options() { usual_da_options && echo 'connect-to = "::127.0.0.9:"'; }`

// evha would take a command that is too long for a host that cannot pause. Paths may be longer than these.
test('the command of a pause fits, with all its libraries', () => {
  expect(Buffer.byteLength(render(pauseDa(nodeIn('/d'))))).toBeLessThan(commandBytesMax - 1_000)
})

describe.skipIf(!mayFilter)('a pause', { timeout: 60_000 }, () => {
  test('lets the node hear no answer, and refuses its requests at once', () => {
    expect(played('127.0.0.1', 7_980)).toEqual(paused(7_980))
  })

  test('holds behind NAT, as for a port that Docker publishes', () => {
    expect(played(own, 8_000, nat)).toEqual(paused(8_000))
  })

  test('leaves the proxy alone when NO_PROXY names DA', () => {
    expect(played(own, 7_980, ':', `${proxy}; nodeVariable[NO_PROXY]=${own}`)).toEqual(paused(7_980))
  })

  test('refuses the proxy when DA is reached through it', () => {
    expect(played(own, 7_980, ':', proxy)).toMatchObject({ said: '0 3128 7980' })
  })

  test.each([
    ['IPv4', own, 7_980, ':'],
    ['IPv6', '::1', 7_980, ':'],
    ['NAT', own, 8_000, nat],
  ])(
    'stops the connections that the node made when the name had another address: %s',
    (_, host, port, setUp) => {
      expect(played(host, port, setUp, moved, 'da.test')).toEqual(paused(port))
    },
  )

  test('lets a KMS on the same port answer, and take a new connection', () => {
    expect(played(own, 7_980, ':', `${moved}; setting[signer.signer_type]=kms`, 'da.test')).toMatchObject({
      said: '0 7980',
      nodeHas: 'confirmed',
      daHas: ['before the pause', 'of another user'],
      refusals: ['ECONNRESET', 'not refused'],
    })
  })

  test('fails, and leaves no rule, when DA still answers', () => {
    expect(played(own, 7_980, ':', 'locate() { echo 192.0.2.9 7980; }')).toEqual({ said: '1' })
  })
})
