// A forwarder offers a loopback port to the network. So its socket loads a firewall rule before it listens, whatever the node does.

import { hostPort } from '../../base/host-port.ts'
import { quoteAll } from '../../base/quote.ts'
import { shellProgram } from '../../base/shell-files.ts'
import { execQuote } from '../../evnode/unit/exec-start.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { type Forwarder, needsRule, type RouteUnit } from '../route-units.ts'

/** Who may connect to a node's forwarders. */
export interface Admitted {
  readonly members: readonly string[]
  /** By the name of each proxy, the address that the node sees. */
  readonly proxies: ReadonlyMap<string, string>
}

/** The unit that keeps the rule of a forwarder's socket loaded. */
export const keeperOf = (socket: string, chain: string) =>
  socket.replace(`evha-forward-${chain}-`, '$&rule-').replace(/socket$/, 'service')

/** A forwarder with its socket and its rule. The rule comes first, so that a host that cannot load it keeps its units. */
export function withSocket(
  chain: string,
  { paths }: NodeSpec,
  { unit, listen, to, files }: Forwarder,
  { members, proxies }: Admitted,
): RouteUnit {
  const keeper = keeperOf(unit, chain)
  const program = `${paths.units}/${unit.replace(/\.socket$/, '-rule.sh')}`
  const call = (verb: string) => `/bin/bash ${execQuote(program)} ${verb}`
  const ifRuled = (lines: string) => (needsRule(listen) ? lines : '')
  const socket = `# Written by evha.
[Unit]
Description=Lets the proxies of ${chain} reach port ${to}
${ifRuled(`Wants=${keeper}\n`)}
[Socket]
ListenStream=${hostPort(listen.host, listen.port)}
FreeBind=yes
${ifRuled(`ExecStartPre=${call('load')}\nExecStopPost=-${call('unload')}\n`)}
[Install]
WantedBy=sockets.target
`
  const keeperText = `# Written by evha.
[Unit]
Description=Keeps other hosts than members and proxies from ${unit}
BindsTo=${unit}
After=${unit}
StartLimitIntervalSec=0

[Service]
ExecStart=${call('keep')}
Restart=always
RestartSec=1
`
  const named = [...proxies].map(([name, address]) => `${name}=${address}`).toSorted()
  const values = quoteAll([unit, listen.host, String(listen.port), ...members.toSorted(), ...named])
  const programText = `# Written by evha. The firewall rule of ${unit}.\nset -- "$1" ${values}\n${shellProgram('forwarder-rule.sh').text}\n`
  const rule = [
    { path: program, text: programText },
    { path: `${paths.units}/${keeper}`, text: keeperText },
  ]
  return {
    unit,
    what: `the forwarder to port ${to}`,
    files: [...(needsRule(listen) ? rule : []), ...files, { path: `${paths.units}/${unit}`, text: socket }],
  }
}
