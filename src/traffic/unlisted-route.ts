import { drivesClient } from '../evnode/execution.ts'
import { configOn } from '../host/systemd/started-node.ts'
import type { LoadedRunbook } from '../runbook/load.ts'
import { sshLogin } from '../runbook/ssh-login.ts'
import { blocks, everyNode, type Finding } from '../step-kit/finding.ts'
import { onEach, orNull, runOk } from '../step-kit/run-command.ts'
import type { Host, NodesContext } from '../step-kit/step.ts'
import {
  type InstalledProxy,
  inspectRoute,
  loginText,
  notesDir,
  readRoute,
  walletPort,
} from './installed-route.ts'
import { openPortsOn } from './talkers/ports.ts'
import { intakesAmong, likeliestPort, withPurposes } from './talkers/talkers.ts'

/** Blocks when these members have a route, or know of a proxy, that the runbook lacks. A member that does not answer has a finding already. */
export async function unlistedRoute(context: NodesContext, members: readonly Host[]): Promise<Finding[]> {
  const { runbook } = context
  const { chain, traffic } = runbook
  const printed = await onEach(
    members,
    async (host) => (await orNull(context, () => runOk(context, host, inspectRoute(host.spec, chain)))) ?? '',
  )
  const { proxies, forwarded, outside } = readRoute(printed, chain)
  const lacking = proxies.filter((one) => !isListed(runbook, one))
  const [member] = members
  if (member === undefined || (lacking.length === 0 && (traffic.route !== null || forwarded.length === 0)))
    return []
  const [first] = lacking
  const guessed = (outside.length === 0 ? ['HOST'] : outside).map((host, k) => ({
    name: `proxy-${k + 1}`,
    ssh: loginText({ ...member.spec.ssh, host }),
  }))
  const entries = (first === undefined ? guessed : lacking).map(entryOf).join(', ')
  const port = first?.port ?? (await orNull(context, () => applicationPort(context, member))) ?? 'PORT'
  const write =
    traffic.route === null
      ? `write into the runbook: traffic: { port: ${port}, listen: ${first === undefined ? port : JSON.stringify(first.listen)}, proxies: [${entries}] }`
      : `add to traffic.proxies in the runbook: ${entries}`
  const unsure =
    first === undefined
      ? `; \`listen\` must be as in the first \`bind\` of ${member.spec.paths.evha}-proxy/${chain}.cfg on the proxy's host`
      : ''
  const notes = lacking.flatMap(({ name, ssh }) =>
    ssh === undefined ? [] : `${notesDir(member.spec)}/${name}`,
  )
  // Before 0.9.0 a forwarder's process outlasted its socket.
  const sockets = `evha-forward-${chain}-[0-9]*.socket`
  const removals = [
    ...(traffic.route === null && forwarded.length > 0
      ? [
          `(cd ${member.spec.paths.units} && systemctl disable --now ${sockets} ${sockets.replace(/socket$/, 'service')})`,
        ]
      : []),
    ...(notes.length === 0 ? [] : [`rm -f ${notes.join(' ')}`]),
  ]
  const gone =
    first !== undefined && notes.length < lacking.length
      ? '. For a proxy that users no longer send to, write `retired: true`'
      : `. Only if no such proxy exists any more, on each member: ${removals.join('; ')}`
  return [
    blocks('proxy-retired', everyNode, {
      what: `the hosts have a route for users that the runbook lacks: ${lacking.map(({ name }) => `a proxy on ${name}`).join(', ') || 'forwarders for a proxy on another host'}`,
      why: 'evha would not hold its requests before a node stops, and a new member would get none of them',
      cure: `${write}${unsure}${gone}`,
      evidence: `the units evha-proxy-${chain} and evha-forward-${chain}-* of the members, and ${notesDir(member.spec)}`,
    }),
  ]
}

const entryOf = ({ name, ssh, paths }: Pick<InstalledProxy, 'name' | 'ssh' | 'paths'>) =>
  `{ name: ${name}${ssh ? `, ssh: "${ssh}"` : ''}${paths ? `, paths: ${JSON.stringify(paths)}` : ''} }`

/** Two names of a runbook may be one machine. */
function isListed({ nodes, traffic }: LoadedRunbook, { name, ssh }: InstalledProxy): boolean {
  const names = [...(traffic.route?.proxies ?? []), ...(traffic.route?.retired ?? [])]
  const node = nodes.find((one) => one.name === name)
  const places = ssh === undefined ? [node?.address, node?.ssh.host] : [sshLogin.safeParse(ssh).data?.host]
  return [...nodes, ...traffic.hosts].some(
    (spec) => names.includes(spec.name) && (spec.name === name || places.includes(spec.ssh.host)),
  )
}

async function applicationPort(context: NodesContext, host: Host): Promise<number | null> {
  if (drivesClient(host.spec)) return walletPort
  const [ports, config] = await Promise.all([openPortsOn(context, host), configOn(context, host)])
  return likeliestPort(intakesAmong(withPurposes(ports, config)))
}
