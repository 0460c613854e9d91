// What a restart does with the execution clients.

import { changes, sh } from '../../base/command.ts'
import { duration } from '../../base/time-words.ts'
import { pointless } from '../../cluster/found.ts'
import { again, readAskedBinary } from '../../cluster/member/version/install-binary.ts'
import { silence } from '../../evm/client-state.ts'
import { clientOn, executionOn } from '../../evm/execution.ts'
import { runningClient } from '../../evm/install/running-client.ts'
import { installNewClient } from '../../evm/upgrade/new-client.ts'
import { changedKeys, firstEffectMs, flattened, shown } from '../../evnode/client-rules.ts'
import { objectOr } from '../../evnode/json.ts'
import { lastLogOf } from '../../host/systemd/systemd.ts'
import type { GateEvidence } from '../../step/facts.ts'
import { onEach, runOk, stuck, until } from '../../step/run-command.ts'
import { fact, type Host, type StepContext } from '../../step/step.ts'
import { askedOf, type RestartFacts } from './facts.ts'

type Context = StepContext<RestartFacts>

/** One member's turn on overloaded hosts. */
const turnMs = 180_000

function clientIn(context: Context, host: Host) {
  const own = fact(context, 'check').clients?.[host.spec.name]
  if (own === undefined)
    throw pointless(`${host.spec.name} has no execution client`, again('no option for clients'))
  return clientOn(host, own)
}

export async function installClients(
  context: Context,
): Promise<Pick<RestartFacts['layNew'], 'clients' | 'rules'>> {
  const { client: asked } = askedOf(context)
  if (asked === undefined) return {}
  const [binary, spec] = await Promise.all(
    [asked.binary, asked.spec].map((file) => file && readAskedBinary(context, file)),
  )
  const clients = await onEach(context.nodes, (host) =>
    installNewClient(context, host, clientIn(context, host), { ...asked, binary, spec }),
  )
  return spec === undefined
    ? { clients }
    : { clients, rules: flattened(objectOr(spec.toString('utf8'))?.['config']) ?? {} }
}

/** Throws when new rules would apply before the last member has them. */
export function clientRows(context: Context, head: number): GateEvidence['evidence'] {
  const { client, together } = askedOf(context)
  if (client === undefined) return []
  const { clients = {}, rules = {} } = fact(context, 'layNew')
  const before = Object.values(clients).flatMap((one) => (one.rules === undefined ? [] : [one.rules]))
  const lines = [
    ...new Set(
      before.flatMap((old) =>
        changedKeys(old, rules).map((key) => `${key}: ${shown(old[key])} becomes ${shown(rules[key])}`),
      ),
    ),
  ]
  const timeOfBlock = (height: number) => context.now() + (height - head) * fact(context, 'check').blockTimeMs
  const inMs = Math.min(...before.map((old) => firstEffectMs(old, rules, timeOfBlock))) - context.now()
  const neededMs = turnMs * (context.nodes.length - (context.facts.seeBack?.nodes.length ?? 0))
  if (!together && inMs < neededMs)
    throw pointless(
      `the new chain spec applies ${inMs > 0 ? `in ${duration(inMs)}` : 'at once'}, before every member would have it: ${lines.join('; ')}`,
      `\`evha abort\` ends this restart; then give a fork that is more than ${duration(neededMs)} away, or add --together`,
    )
  const { fullNodes } = context.runbook.traffic
  const changed = [
    ...(client.binary === undefined
      ? []
      : [`${client.binary.path} (sha256 ${client.binary.sha256.slice(0, 12)}…)`]),
    ...(client.image === undefined ? [] : [client.image]),
    ...client.flags.map((flag) => (flag.endsWith('=') ? `without --${flag.slice(0, -1)}` : `--${flag}`)),
  ]
  return [
    [
      'clients',
      `${[...changed, 'each restarts after its node has stopped'].join('; ')}, and gets its old files if it fails`,
    ],
    ...lines.map((line) => ['chain spec', line] as const),
    ...(lines.length === 0
      ? []
      : [
          [
            'full nodes',
            `give them the same spec yourself, ${inMs > 0 ? `within ${duration(inMs)}` : 'at once'}${fullNodes.length === 0 ? '' : `: ${fullNodes.join(', ')}`}`,
          ] as const,
        ]),
  ]
}

/** The files are in place already. Its own session lets the command end without evha. */
export async function restartClient(
  context: Context,
  host: Host,
  afterwards: 'start' | 'stay',
): Promise<void> {
  const { name, unit: node } = host.spec
  const own = context.facts.layNew?.clients?.[name]
  if (own === undefined) return
  const restart = sh(
    'restart-client.sh',
    { node, afterwards, unit: own.unit, url: clientIn(context, host).ethUrl },
    ...own.restart,
  )
  await runOk(
    context,
    host,
    changes(`stop ${node}, and restart its execution client`, ['setsid', '-w', ...restart], {
      timeoutMs: 900_000,
    }),
  )
}

/** Throws unless the client answers, and its process has the new flags and image. */
export async function seeNewClient(context: Context, host: Host): Promise<void> {
  const { name } = host.spec
  const [asked, own] = [askedOf(context).client, context.facts.layNew?.clients?.[name]]
  if (asked === undefined || own === undefined || context.dryRun) return
  const client = clientIn(context, host)
  const ask = async () =>
    (await executionOn(context, host, client, 3_000)?.head()) ?? ({ kind: 'missing' } as const)
  await until(context, { timeoutMs: 3_000, everyMs: 500 }, async () => (await ask()).kind === 'ok' || null)
  const head = await ask()
  const hint = `read its log on ${name}${own.unit && `: journalctl -u ${own.unit}`}; fix the cause, then begin again`
  if (head.kind !== 'ok') {
    const log = own.unit && (await runOk(context, host, lastLogOf(own.unit, 40)))
    const error = log.match(/\berror:.{1,200}/gi)?.at(-1)
    throw stuck(
      `${name}: with the new files its execution client ${error === undefined ? silence(head) : `says: ${error}`}`,
      hint,
    )
  }
  const { words = [], runs } = (await runningClient(context, host, client)) ?? {}
  const isApplied = (flag: string) =>
    flag.endsWith('=')
      ? !words.some((word) => `${word}=`.startsWith(`--${flag}`))
      : words.includes(`--${flag}`)
  const lacks =
    asked.flags.find((flag) => !isApplied(flag)) ??
    (runs?.kind === 'container' && runs.image !== asked.image ? asked.image : undefined)
  if (lacks !== undefined)
    throw stuck(
      `${name}: its execution client has restarted, and the change ${lacks} has no effect on it`,
      hint,
    )
}
