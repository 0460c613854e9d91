// The guard's filter relies on how the node uses Raft, so evha tries it on the operator's own build (decision 0013).
// This test pauses a running cluster. It is for one without users, and for an application that runs on no throwaway cluster.

import { advice, cited, ifSo } from '../base/advice.ts'
import { changes, reads, script } from '../base/command.ts'
import { guardStatusOn } from '../host/guard/guard-status.ts'
import { guardFiles, handOver } from '../host/guard/member-guard.ts'
import { provedOn, recordProved } from '../host/guard/proved-builds.ts'
import { runOk, stuck, until } from '../step-kit/run-command.ts'
import type { CommonContext, Host, NodesContext } from '../step-kit/step.ts'
import { holdUntil, type Stopping, withoutIntake } from '../traffic/intake.ts'

/** A member that lacks the newest entry loses its election. */
const attemptsMax = 4
/** The guard ignores an older request, so an interrupted run leaves no trap for the next failover. */
const electedSeconds = 20
/** With the leader's wait for its peers (node.md: P2P wait). */
const heldMs = 60_000

export interface Trial {
  readonly host: Host
  readonly pace: Stopping['pace'] & { readonly lazyIntervalMs?: number }
  /** Waits until every member votes, and names the leader. */
  leader(): Promise<string>
}

/** False also where no guard of this evha runs; `check` names that. */
export async function needsProof(context: CommonContext, host: Host): Promise<boolean> {
  if (context.dryRun) return false
  const { silentMs, proof, proofFor } = await guardStatusOn(context, host)
  return proofFor === context.run ? proof !== 'held' : silentMs !== null
}

const buildOn = (context: CommonContext, host: Host) =>
  runOk(
    context,
    host,
    reads("digest the node's build", script('. program-bytes.sh\nprogram_digest "$1"', host.spec.binary), {
      timeoutMs: 60_000,
    }),
  )

/** Whether any member has a record for the build of this one. */
export async function isProved(context: NodesContext, host: Host): Promise<boolean> {
  const records = await Promise.all(context.nodes.map((one) => provedOn(context, one)))
  return records.flat().includes(await buildOn(context, host))
}

/** Leaves out a member whose guard does not run; `check` names that. */
export async function unprovedAmong(context: NodesContext, hosts: readonly Host[]): Promise<Host[]> {
  if (context.dryRun) return []
  const lacks = await Promise.all(
    hosts.map(
      async (host) =>
        (await guardStatusOn(context, host)).silentMs !== null && !(await isProved(context, host)),
    ),
  )
  return hosts.filter((_, k) => lacks[k])
}

/** The member is elected, held back by its guard, and ended before it signs. Throws EvhaError unless the guard has held it. */
export async function proveHold(context: NodesContext, trial: Trial): Promise<void> {
  const { name, unit } = trial.host.spec
  context.tell(
    `making ${name} the leader once, to test that its guard can stop this build from signing`,
    'detail',
  )
  let proof = ''
  for (let attempt = 0; attempt < attemptsMax && proof === ''; attempt++) proof = await elect(context, trial)
  if (proof !== 'held')
    throw stuck(
      proof === 'leaked'
        ? `the guard of ${name} cannot stop this build from signing, so a leader with an outdated store would sign heights twice`
        : `the guard of ${name} has not shown in ${attemptsMax} elections that it can stop this build from signing`,
      advice`read on ${name}: \`journalctl -u ${unit} | grep evha:\`. Keep the previous build; if there is none, type ${cited('abort')}, then ${ifSo(cited('restart', { binary: 'FILE' }))} with another build`,
    )
  await recordProved(context, await buildOn(context, trial.host))
  context.tell(`the guard of ${name} passed the test: it stopped this build from signing`, 'detail')
  await trial.leader()
}

async function elect(context: NodesContext, { host, pace, leader }: Trial): Promise<string> {
  const name = await leader()
  const leads = context.nodes.find(({ spec }) => spec.name === name)
  if (leads === undefined) return ''
  // The member itself may lead, and then another one is elected first.
  const next = (leads === host && context.nodes.find((one) => one !== host)) || host
  const who = [...new Set([leads, host])]
  const stopping = { who, pace, until: 'empty' } as const
  return withoutIntake(context, stopping, async () => {
    if (next === host) await runOk(context, host, askForProof(host, context.run))
    await runOk(context, leads, handOver(leads.spec, next.spec))
    if (next !== host) return leader().then(() => '')
    const electedMs = context.now() + electedSeconds * 1_000
    const look = async () => {
      const { proof, absent } = await guardStatusOn(context, host)
      if (proof !== '') return proof
      return absent !== 'held' && context.now() > electedMs ? '' : null
    }
    const timeoutMs = heldMs + 2 * (pace.lazyIntervalMs ?? pace.blockTimeMs)
    await holdUntil(context, stopping, { timeoutMs, look: async () => (await look()) !== null || null })
    return (await until(context, { timeoutMs, everyMs: 500 }, look)) ?? ''
  })
}

const askForProof = ({ spec }: Host, run: string) =>
  changes(
    'ask the guard to hold its member back at the next election',
    script(
      'rm -f "$1/proof"\necho "$2" > "$1/proof-for"\necho $(($(cut -d . -f 1 /proc/uptime) + $3)) > "$1/prove"',
      guardFiles(spec).volatile,
      run,
      String(electedSeconds),
    ),
  )
