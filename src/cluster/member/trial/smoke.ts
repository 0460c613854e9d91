import { hash } from 'node:crypto'
import { withKeyIn, withoutQuorum } from '../../../evnode/config/raft-changes.ts'
import { homeFiles } from '../../../evnode/home.ts'
import { addedFrameUnit } from '../../../evnode/unit/trial.ts'
import { keyAsidePath } from '../../../host/fence/key-aside.ts'
import { moveRaftDirAside, readStamp, writeStamp } from '../../../host/files/stamp.ts'
import { fileExists } from '../../../host/files/swap.ts'
import { raftMembers } from '../../../host/members.ts'
import { serviceUser } from '../../../host/service-user.ts'
import { endUnit } from '../../../host/systemd/systemd.ts'
import type { Smoke } from '../../../step-kit/facts.ts'
import { onEach, runOk, stuck } from '../../../step-kit/run-command.ts'
import { done, type Host, notYet, type Step } from '../../../step-kit/step.ts'
import { installScratch, type OnTrial, prepareTrialUnit, readFutureSettings } from './future-unit.ts'
import { tryKeyring } from './keyring.ts'
import { proveNamespaces } from './namespaces.ts'
import { makeThrowawayKey, trySigning } from './signing.ts'
import {
  endTrials,
  scratchOf,
  seenBootstrapped,
  seenRunning,
  startTrial,
  type TrialContext,
  type TrialFacts,
  trialUnit,
} from './trial.ts'

/**
 * Tries each member's own unit while the chain runs: first without its node, then with the node in Raft mode, on a
 * scratch home and in a private network, where it can reach nothing even with a wrong config. This proves everything
 * that systemd must find on the host, the binary, flags, config, key and passphrase. It also bootstraps the Raft
 * directory, which is kept: a directory bootstrapped beforehand prevents the late joiner's crash loop
 * (node.md: Late joiner).
 */
export const smoke: Step<'smoke', TrialFacts> = {
  name: 'smoke',
  plan: ({ nodes }) => [
    `on ${nodes.length} nodes at once: start the member's unit without its node, then with the node on an empty scratch home in a private network; wait until its Raft directory names exactly the members of the runbook, stop it`,
    'start it a second time, from its new Raft directory',
  ],
  apply: tryMembers,
  verify: async (context, measured) => {
    const stamp = stampOf(context)
    const stamps = await onEach(context.nodes, (host) => runOk(context, host, readStamp(host.spec)))
    const without = context.nodes.filter((host) => stamps[host.spec.name] !== stamp)
    if (without.length > 0)
      return notYet(
        `${without.map((host) => host.spec.name).join(', ')}: the Raft directory is not bootstrapped yet`,
      )
    if (measured?.startMs === undefined) return notYet('evha did not see the end of the trial start')
    return done({ stamp, ...measured, startMs: measured.startMs })
  },
}

export async function tryMembers(context: TrialContext): Promise<Omit<Smoke, 'stamp'>> {
  const at = new Date(context.now()).toISOString()
  const tried = await onEach(context.nodes, async (host): Promise<Start> => {
    // Nobody knows what an interrupted trial has proved of a KMS.
    if (
      host.spec.kms !== undefined ||
      (await runOk(context, host, readStamp(host.spec))) !== stampOf(context)
    )
      return bootstrap(context, host)
    // The gate tries it once more, because nobody knows which unit bootstrapped it.
    return { ms: context.facts.smoke?.startMs[host.spec.name] ?? 0, unit: '' }
  })
  const of = <T>(pick: (start: Start) => T) =>
    Object.fromEntries(Object.entries(tried).map(([name, start]) => [name, pick(start)]))
  const signed = Object.keys(tried).filter((name) => tried[name]?.signs === true)
  const unnamed = Object.keys(tried).filter((name) => tried[name]?.namesNamespaces === false)
  return {
    ...(unnamed.length === 0 ? {} : { namespacesUnknown: unnamed }),
    ...(signed.length === 0 ? {} : { signed }),
    startMs: of(({ ms }) => ms),
    tried: { at, units: of(({ unit }) => unit) },
  }
}

/** Ends the trials and moves their Raft directories aside; safe to repeat. */
export async function removeTrials(context: TrialContext): Promise<void> {
  await onEach(context.nodes, async (host) => {
    await runOk(context, host, endTrials(host.spec))
    await runOk(context, host, moveRaftDirAside(host.spec, `${host.spec.paths.evha}/old/raft`))
  })
}

/** The chain, members, addresses and attempt for which a Raft directory is valid. After any change it is made again. */
export function stampOf(context: TrialContext): string {
  const members = raftMembers(context.runbook)
  return hash('sha256', JSON.stringify([context.runbook.chain, members, context.run, context.attempt]))
}

/** Moves the Raft directory of a member aside and bootstraps a new one, while the cluster runs. */
export async function bootstrapAgain(context: TrialContext, host: Host): Promise<void> {
  await bootstrap(context, host)
}

/** Tries the unit once more, on the bootstrapped Raft directory. */
export async function tryKept(context: TrialContext, host: Host): Promise<void> {
  await ended(context, host, async () => {
    const unit = await prepareTrialUnit(context, host)
    await runOk(context, host, installScratch(context, host.spec))
    if (unit.unitWithoutNode !== null) await startTrial(context, host, 'frame', unit.unitWithoutNode)
    await tryKms(context, host, unit)
    await tryKeyring(context, host, unit)
    await startTrial(context, host, 'smoke', unit.nodeOnlyUnit)
    await seenRunning(context, host)
    if (!(await proveNamespaces(context, host)))
      context.tell(`evha could not compare the DA namespaces of ${host.spec.name} with the live sequencer's`)
  })
}

/** Tries any unit beside the running node, on an empty home and in a private network. It has no quorum there, so it signs nothing. */
export async function tryBeside(
  given: TrialContext,
  { spec, remote }: Host,
  files: NonNullable<TrialContext['instead']>,
  added: readonly string[],
): Promise<void> {
  const raftDir = `${scratchOf(spec)}/raft`
  const host = { spec: { ...spec, raftDir }, remote }
  const isKeyAside = await fileExists(given, host, keyAsidePath(spec))
  const settings = {
    ...withoutQuorum(spec, raftDir),
    ...(isKeyAside ? withKeyIn(homeFiles(scratchOf(spec)).configDir) : {}),
  }
  const context = { ...given, besideLive: true, instead: { ...files, settings } }
  await ended(context, host, async () => {
    const unit = await prepareTrialUnit(context, host)
    await runOk(context, host, installScratch(context, host.spec))
    const frame = addedFrameUnit(files.unit, spec.unit, added)
    if (frame !== null) await startTrial(context, host, 'frame', frame)
    await tryKms(context, host, unit)
    await tryKeyring(context, host, unit)
    await startTrial(context, host, 'smoke', unit.nodeOnlyUnit)
    await seenBootstrapped(context, host)
  })
}

/** A successful start of the node. */
interface Start {
  /** The duration of the commands before the node, and of the node until it had bootstrapped. */
  readonly ms: number
  /** sha256 of the unit; '' when it was not tried now. */
  readonly unit: string
  /** It has signed with the KMS. */
  readonly signs?: boolean
  /** False when its DA namespaces could not be compared with the live sequencer's. */
  readonly namesNamespaces?: boolean
}

async function bootstrap(context: TrialContext, host: Host): Promise<Start> {
  const { spec } = host
  const start = await ended(context, host, async () => {
    await runOk(context, host, moveRaftDirAside(spec, `${spec.paths.evha}/old/raft`))
    return tryFresh(context, host)
  })
  await runOk(context, host, writeStamp(spec, stampOf(context)))
  return start
}

/**
 * Removes everything of a trial, however it went. It also removes an older trial whose evha died, because that node
 * uses the same Raft directory.
 */
async function ended<T>(context: TrialContext, host: Host, trial: () => Promise<T>): Promise<T> {
  const end = endTrials(host.spec)
  await runOk(context, host, end)
  const came = await trial().catch(async (thrown: unknown) => {
    await host.remote.run(end, context.signal)
    throw thrown
  })
  await runOk(context, host, end)
  return came
}

async function tryFresh(context: TrialContext, host: Host): Promise<Start> {
  const unit = await prepareTrialUnit(context, host)
  await runOk(context, host, installScratch(context, host.spec))
  const beganMs = context.now()
  if (unit.unitWithoutNode !== null) await startTrial(context, host, 'frame', unit.unitWithoutNode)
  const beforeMs = unit.hasCommandsBefore ? context.now() - beganMs : 0
  const signs = await tryKms(context, host, unit)
  await tryKeyring(context, host, unit)
  const framedMs = context.now()
  await startTrial(context, host, 'smoke', unit.nodeOnlyUnit)
  refuseOthers(context, host, await seenBootstrapped(context, host))
  const upMs = context.now()
  await runOk(context, host, endUnit(trialUnit(host.spec, 'smoke')))
  await startTrial(context, host, 'smoke', unit.nodeOnlyUnit)
  await seenRunning(context, host)
  const namesNamespaces = await proveNamespaces(context, host)
  return { ms: beforeMs + upMs - framedMs, unit: unit.digest, signs, namesNamespaces }
}

/** With a KMS: proves it, and makes the key for the private network. True when the host has signed. */
async function tryKms(context: TrialContext, host: Host, { unit }: OnTrial): Promise<boolean> {
  const { spec } = host
  if (spec.kms === undefined) return false
  const user = serviceUser(context, spec)
  await runOk(context, host, makeThrowawayKey(spec, user))
  if (context.dryRun) return false
  const { unit: filled, config } = await readFutureSettings(context, host, unit)
  const { kms } = config
  if (kms === null)
    throw stuck(`${spec.name}: its signer.signer_type is not kms, but the other nodes use a KMS`)
  return trySigning(context, host, filled, kms)
}

function refuseOthers(context: TrialContext, host: Host, found: readonly string[]): void {
  const wanted = [...raftMembers(context.runbook)].sort()
  if (wanted.join() === found.join()) return
  throw stuck(
    `${host.spec.name}: its Raft directory lists ${found.join(', ')}, but the runbook has other members`,
  )
}
