import { reads, script } from '../../base/command.ts'
import { endingIn, refusedStartIn } from '../../evnode/log/ending.ts'
import { runOk } from '../../step-kit/run-command.ts'
import type { CommonContext, Host } from '../../step-kit/step.ts'
import { labelledLines } from '../labelled-lines.ts'
import { lastLogOf } from '../systemd/systemd.ts'
import { unitStateOn } from '../systemd/unit-state.ts'
import { guardFiles } from './member-guard.ts'

/** What a guard has noted in its files (docs/dev/files-on-hosts.md). */
export interface GuardStatus {
  /** The time since its last round; null between two processes, and for the guard of an earlier evha. */
  readonly silentMs: number | null
  /** The last block of the Raft log; while blocks come, that of the store. */
  readonly logged: number
  /** Why the member stays out of elections, as `decide_candidacy` names it; else ''. */
  readonly absent: string
  /** What makes the member rank last as the next leader, as `observe_fault` names it; else ''. */
  readonly fault: string
  /** The highest block that its host has known of. */
  readonly highest: number
  /** A block above the Raft log that DA has; else 0. */
  readonly onDa: number
  /** The member has signed while that was forbidden. */
  readonly hasLeaked: boolean
  /** How often the guard has intervened since the boot, and its last reason. */
  readonly actions: number
  readonly said: string
  /** The result of the last trial of its filter, and the run that asked for it. */
  readonly proof: string
  readonly proofFor: string
  /** The guard watches finality, and has not given up on a DA-included height that stays. */
  readonly healsFinality: boolean
  /** A guard has healed such a height within this time, which grows with DA's block time. */
  readonly healsWithinMs: number
  /** It has used all the remedies that it may use in an hour without a new fault. */
  readonly isBudgetSpent: boolean
  /** What keeps its comparison with DA from believing DA; else ''. */
  readonly daLack: string
  /** The time of the last block in the Raft log, while that is ahead of the host's clock. */
  readonly clockWait?: { readonly untilMs: number; readonly leftMs: number } | undefined
  /** The last header that it has found on DA twice before its data. */
  readonly repeated: RepeatedHeader | null
}

export interface RepeatedHeader {
  readonly block: number
  /** Of its last copy. */
  readonly daHeight: number
  readonly agoMs: number
  readonly isRepublished: boolean
}

/** No round of a guard takes this long. */
export const guardSilenceMaxMs = 20_000
const noteMax = 400
/** A guard has healed a DA-included height with so many tries. */
const healsMax = 3
export const remediesMax = 3

export async function guardStatusOn(context: CommonContext, host: Host): Promise<GuardStatus> {
  const { kept, volatile } = guardFiles(host.spec)
  const read = script(
    `for name in status highest on-da actions said proof proof-for finality da-lack repeated republished clock-wait; do
  if [ -e "$1/$name" ] && read -r line < "$1/$name"; then echo "$name $line"; fi
done
if [ -e "$1/leaked" ] || [ -e "$2/leaked" ]; then echo 'leaked yes'; fi
if [ -e "$1/status" ]; then echo "uptime $(cat /proc/uptime)"; fi`,
    volatile,
    kept,
  )
  const labelled = labelledLines(
    await runOk(context, host, reads("read the notes of the member's guard", read)),
  )
  const value = (name: string) => labelled(name).slice(0, noteMax)
  const [atSeconds = '', logged, absent = '-', fault = ''] = value('status').split(' ')
  const msSince = (seconds: string) =>
    1_000 * (Number.parseInt(value('uptime'), 10) - Number.parseInt(seconds, 10))
  const silentMs = msSince(atSeconds)
  const onDa = Number(value('on-da')) || 0
  const finality = value('finality').split(' ')
  const [finalIdle = Number.NaN, heals = 0, spent = 0] = finality.map(parseFloat)
  const healsWithinMs = 1_000 * (Number(finality[4]) || 180)
  const isBudgetSpent = spent >= remediesMax
  const mayHeal = !isBudgetSpent && finality[3] !== 'off' && heals < healsMax
  const [repeatedAt = '', block, daHeight] = value('repeated').split(' ')
  const repeated = {
    block: Number(block),
    daHeight: Number(daHeight),
    agoMs: msSince(repeatedAt),
    isRepublished: value('republished') === block,
  }
  const [leftMs = 0, untilMs = 0] = value('clock-wait')
    .split(' ')
    .map((seconds) => 1_000 * Number(seconds))
  return {
    silentMs: Number.isNaN(silentMs) ? null : silentMs,
    logged: Number(logged) || 0,
    absent: absent === '-' ? '' : absent,
    fault,
    highest: Math.max(onDa, Number(value('highest')) || 0),
    onDa,
    hasLeaked: value('leaked') !== '',
    actions: Number(value('actions')) || 0,
    said: value('said'),
    proof: value('proof'),
    proofFor: value('proof-for'),
    healsFinality: silentMs <= guardSilenceMaxMs && 1_000 * finalIdle < healsWithinMs && mayHeal,
    healsWithinMs,
    isBudgetSpent,
    daLack: value('da-lack'),
    clockWait: leftMs > 0 ? { untilMs, leftMs } : undefined,
    repeated: Number.isNaN(repeated.agoMs) ? null : repeated,
  }
}

/** The last words of a guard whose unit has failed; '' for one that runs, or that somebody has stopped. */
export async function guardEndingOn(context: CommonContext, host: Host): Promise<string> {
  const { guard } = guardFiles(host.spec)
  const { active, result, restarts } = await unitStateOn(context, host, guard)
  if (result === 'success' && !(active === 'activating' && restarts > 0)) return ''
  const log = await runOk(context, host, lastLogOf(guard, 50))
  const refused = refusedStartIn(log)
  return refused === null
    ? endingIn(log)
    : [...(refused.output ?? []), `systemd says: ${refused.systemd}`].join('; ')
}

/** The guard tries to compare its running member with DA. Returns `ok`, or what it lacks; '' without a guard that can try. */
export async function tryGuardOnDa(context: CommonContext, host: Host): Promise<string> {
  const { program, volatile } = guardFiles(host.spec)
  const trial = script(
    'if [ -e "$1" ] && [ -e "$2/finality" ]; then /bin/bash "$1" try_da; fi',
    program,
    volatile,
  )
  const said = await runOk(context, host, reads('let the guard try DA', trial, { timeoutMs: 120_000 }))
  return said.slice(0, noteMax)
}
