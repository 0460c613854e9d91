import { runOnHost } from '../site/site.ts'
import { addressOf, type Hosts } from './hosts.ts'

const dropBlocks = `iptables -A OUTPUT -p tcp --dport 5001 -m string --algo kmp --hex-string '|a4|Type|00|' -j DROP`

/** The partition begins with the packet that has a block, so the leader's client has executed that block. Wallets still reach it. */
export function cutOffAtBlock(hosts: Hosts, leader: string, waitSeconds = 0.7) {
  const others = hosts.names.filter((name) => name !== leader).map(addressOf)
  return runOnHost(
    hosts,
    leader,
    `${dropBlocks}; sleep ${waitSeconds}
    iptables -A OUTPUT -d ${others} -j DROP; iptables -A INPUT -s ${others} -j DROP; sleep 8; iptables -F INPUT; iptables -F OUTPUT`,
  )
}

/** The leader's node ends with such a block in its client. It does not start again, so no guard rewinds that client. */
export const stopAtBlock = (hosts: Hosts, leader: string) =>
  runOnHost(
    hosts,
    leader,
    `${dropBlocks}; sleep 2.2; iptables -A OUTPUT -p tcp --dport 5001 -j DROP
    systemctl --no-block stop ev-node; systemctl kill -s KILL ev-node; systemctl stop ev-node; ss -K dport = :5001 >/dev/null; sleep 4; iptables -F OUTPUT`,
  )
