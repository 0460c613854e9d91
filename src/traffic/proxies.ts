import { advice, cited, thenResume } from '../base/advice.ts'
import type { Command } from '../base/command.ts'
import { EvhaError } from '../base/errors.ts'
import { WhyNot } from '../base/why-not.ts'
import { fileExists } from '../host/files/swap.ts'
import type { NodeSpec } from '../runbook/node-spec.ts'
import { orNull, runCommand, stuck, whyIn } from '../step-kit/run-command.ts'
import type { Host, NodesContext } from '../step-kit/step.ts'
import { type ProxyStatus, readProxyStatus } from './proxy-socket.ts'
import { proxyPlace } from './route-units.ts'

export type ProxyCommand = (spec: NodeSpec, chain: string) => Command

/** The hosts of the proxies; none without a route. */
export const proxiesOf = ({ runbook, nodes, others }: NodesContext): Host[] =>
  [...nodes, ...others].filter(({ spec }) => runbook.traffic.route?.proxies.includes(spec.name))

/** Sends a command to the proxy on a host. Throws EvhaError when the proxy does not take it. */
export async function tellProxy(
  context: NodesContext,
  proxy: Host,
  command: ProxyCommand,
): Promise<ProxyStatus> {
  const { exitCode, stdout, stderr } = await runCommand(
    context,
    proxy,
    command(proxy.spec, context.runbook.chain),
  )
  const status = context.dryRun
    ? inDryRun
    : exitCode === 0
      ? readProxyStatus(stdout)
      : new WhyNot(whyIn(stderr))
  if (!(status instanceof WhyNot)) return status
  throw stuck(
    `${proxy.spec.name}: its proxy does not take a command: ${status.why}`,
    advice`${cited('check', { fix: true })} installs the proxy again; ${thenResume}`,
  )
}

const inDryRun: ProxyStatus = {
  digest: '',
  open: [],
  underWay: {},
  waiting: 0,
  lanes: {},
  counters: { since: 0, held: 0, longest: 0, refused: 0 },
}

/** The same for all proxies at once. With `without`, a proxy that fails is left out, and reported there if it is installed. */
export async function tellProxies(
  context: NodesContext,
  command: ProxyCommand,
  without?: (why: string) => void,
): Promise<ProxyStatus[]> {
  const told = proxiesOf(context).map((proxy) =>
    tellProxy(context, proxy, command).catch(async (thrown: unknown) => {
      if (without === undefined || !(thrown instanceof EvhaError) || context.signal.aborted) throw thrown
      if (thrown.kind !== 'failed' || (await isInstalled(context, proxy))) without(thrown.message)
      return []
    }),
  )
  return (await Promise.all(told)).flat()
}

/** A new member gets its proxy late in a run, and no user sends there before. True when the host does not say. */
const isInstalled = async (context: NodesContext, proxy: Host) =>
  (await orNull(context, () =>
    fileExists(context, proxy, proxyPlace(proxy.spec, context.runbook.chain).config),
  )) ?? true
