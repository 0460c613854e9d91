import { did } from '../site/site.ts'
import { addressOf, type Hosts } from './hosts.ts'

/** The partition begins with the packet that has a block, so the leader's client has executed that block. Wallets still reach it. */
export function cutOffAtBlock(hosts: Hosts, leader: string, waitSeconds = 0.7) {
  const others = hosts.names.filter((name) => name !== leader).map(addressOf)
  return did(
    hosts,
    leader,
    `iptables -A OUTPUT -p tcp --dport 5001 -m string --algo kmp --hex-string '|a4|Type|00|' -j DROP; sleep ${waitSeconds}
    iptables -A OUTPUT -d ${others} -j DROP; iptables -A INPUT -s ${others} -j DROP; sleep 8; iptables -F INPUT; iptables -F OUTPUT`,
  )
}
