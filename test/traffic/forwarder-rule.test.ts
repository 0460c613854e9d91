// A forwarder's rule on real connections, in networks of the test's own. The set-up `strangers` of `there-and-back` has its units.
import { execFileSync, spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { risenAlone } from '../../src/traffic/forwarders/admitted.ts'
import { withSocket } from '../../src/traffic/forwarders/rule.ts'
import { nodeIn, scratch } from '../host/locally.ts'

const mayFilter = spawnSync('unshare', ['--net', 'iptables-legacy', '-S']).status === 0

/** The node has the address 1, the proxy 2 and a stranger 3. Each `look` prints the rule's state, and who gets an answer. */
const day = `set -e
net=$1 bits=$2 node=$3 iptables=$4
trap 'kill $(jobs -p)' EXIT
unshare --net sleep 60 & outside=$!
until [ "$(readlink /proc/$outside/ns/net)" != "$(readlink /proc/$$/ns/net)" ]; do sleep 0.05; done
there() { nsenter --target $outside --net "$@"; }
add() { echo "addr add $net$1/$bits dev $2 $([ "$bits" = 24 ] || echo nodad)"; echo "link set $2 up"; }
ip link add here type veth peer name there netns $outside
{ add 1 here; echo link set lo up; } | ip -batch -
{ add 2 there; add 3 there; } | there ip -batch -
systemd-socket-activate --accept --inetd --listen "$node" sh -c 'printf "HTTP/1.1 204 \\r\\n\\r\\n"; cat > /dev/null' 2> /dev/null &
reaches() { there curl -gs --noproxy '*' --connect-timeout "$2" --interface "$net$1" "http://$node" && echo "$1"; }
look() { echo "$(bash rule.sh show)" $(reaches 2 10) $(reaches 3 0.2); }
until reaches 3 10 > /dev/null; do sleep 0.05; done
look
"$iptables" -I INPUT -j ACCEPT
bash rule.sh load
look
curl -gs --noproxy '*' -m 10 "http://$node"
for change in '-I PREROUTING -j ACCEPT' -F; do
  "$iptables" -t raw $change
  look
  bash rule.sh keep > /dev/null & keeper=$!
  until [ "$(bash rule.sh show)" = loaded ]; do sleep 0.1; done
  kill $keeper
  look
done
bash rule.sh unload
"$iptables" -t raw -S | grep -c evha || :`

test.skipIf(!mayFilter).each([
  ['IPv4 and the legacy tables', '192.0.2.', '24', 'iptables-legacy'],
  ['IPv6 and nftables', '2001:db8::', '64', 'ip6tables'],
])('the rule admits only the proxy, comes back, and leaves nothing: %s', (_, net, bits, iptables) => {
  const dir = scratch()
  const listen = { host: `${net}1`, port: 8331 }
  const forwarder = { unit: 'evha-forward-demo-7331.socket', listen, to: 7331, files: [] }
  const admitted = { members: [listen.host], proxies: new Map([['edge', `${net}2`]]) }
  writeFileSync(`${dir}/rule.sh`, withSocket('demo', nodeIn(dir), forwarder, admitted).files[0]?.text ?? '')
  // No systemd runs there, and the second host has no legacy tables.
  for (const name of ['systemctl', 'ip6tables-legacy'])
    writeFileSync(`${dir}/${name}`, '#!/bin/sh\nexit 1\n', { mode: 0o755 })
  const node = bits === '24' ? `${listen.host}:8331` : `[${listen.host}]:8331`
  const printed = execFileSync(
    'unshare',
    ['--net', 'bash', '--norc', '-c', day, 'day', net, bits, node, iptables],
    {
      cwd: dir,
      env: { PATH: `${dir}:/usr/sbin:/usr/bin:/sbin:/bin` },
      encoding: 'utf8',
      timeout: 60_000,
    },
  )
  const [open, closed] = ['missing 2 3', 'loaded 2']
  // Behind an accept rule the stranger's answers are still dropped.
  expect(printed.trim().split('\n')).toEqual([open, closed, 'missing 2', closed, open, closed, '0'])
})

test.each([
  ['the proxy alone', { nat: 25 }, { nat: 1 }, 'nat'],
  ['beside a stranger with many connections', { nat: 24, other: 300 }, { other: 299 }, 'nat'],
  ['a stranger, while the proxy does not get through', { other: 300 }, { other: 299 }, undefined],
  ['a stranger with a burst of its own', { nat: 24, other: 24 }, {}, undefined],
  ['a pool of addresses', { one: 12, two: 12 }, {}, undefined],
])('the address of a burst: %s', (_, during, after, address) => {
  expect(risenAlone(new Map(Object.entries(during)), new Map(Object.entries(after)))).toBe(address)
})
