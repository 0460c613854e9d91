import { existsSync, readFileSync } from 'node:fs'
import { EvhaError, usage } from '../../base/errors.ts'
import { answersOf, lateWhy } from '../../journal/answers.ts'
import type { Copy } from '../../journal/copies/choose.ts'
import { readCopiedRunbook } from '../../journal/copies/commands.ts'
import { leaseDir } from '../../journal/lease/commands.ts'
import { type LeaseOn, readLeases, standingOf } from '../../journal/lease/standing.ts'
import type { RecordOf } from '../../journal/record.ts'
import { runEndingWith } from '../../journal/run-ending.ts'
import { createRunDir, type RunFiles, runFiles } from '../../journal/runs.ts'
import type { Time } from '../../journal/time.ts'
import { type LoadedRunbook, loadRunbook, runbookFromText } from '../../runbook/load.ts'
import type { Host, Steps } from '../../step-kit/step.ts'
import type { DriveOptions, RunEnd } from '../api.ts'
import { chosenOf, enoughFor, readRunCopies, runsOn } from '../hold/catch-up.ts'
import { runDirOn } from '../hold/run-lease.ts'
import { closeHosts } from '../hosts.ts'
import { keepReach, reachText } from '../state/open-run.ts'
import { realWorld } from '../world.ts'
import { resumeRun } from './drive.ts'

/**
 * Takes over a run that began on another workstation: fetches its journal from the hosts, then continues it like a run
 * of this one. If this state directory has the run already, only the runbook's logins are replaced.
 */
export async function adoptRun(
  runbookPath: string,
  wanted: string | undefined,
  options: DriveOptions,
  steps?: Steps,
): Promise<RunEnd> {
  const runbook = loadRunbook(runbookPath)
  const { openHosts, clock } = options.world ?? realWorld
  const hosts = await openHosts(runbook, () => undefined, options.passphraseOf)
  let run: string
  try {
    run = wanted?.startsWith(`${runbook.chain}-`) ? wanted : await runOnHosts(runbook, hosts, clock, wanted)
    if (existsSync(runFiles(options.stateDir, run).journal)) reachBy(runbook, runFiles(options.stateDir, run))
    else await bringHere(run, runbook, hosts, options)
  } catch (thrown) {
    await closeHosts(hosts)
    throw thrown
  }
  // evha may still be dialling a silent host, whose connection closes later; the run does not wait for that.
  const [ended] = await Promise.allSettled([resumeRun(run, options, steps), closeHosts(hosts)])
  if (ended.status === 'rejected') throw ended.reason
  return ended.value
}

/** The run on the hosts whose id has that `end`. Without one, the run that was held last, or else the newest. */
async function runOnHosts(
  runbook: LoadedRunbook,
  hosts: readonly Host[],
  time: Time,
  end: string | undefined,
): Promise<string> {
  const said = await answersOf(hosts.map(whatItKeeps), (i) => nothingSaid(hosts[i]?.spec.name ?? ''), {
    time,
    isEnough: (answers) => answers.filter(({ lease }) => lease.seen !== null).length >= runbook.quorum,
  })
  const leases = said.map(({ lease }) => lease)
  const kept = new Set(said.flatMap(({ runs }) => runs).filter((run) => run.startsWith(`${runbook.chain}-`)))
  const held = standingOf(leases)?.holder.run
  const last = held !== undefined && kept.has(held) ? held : [...kept].sort().at(-1)
  const found = end === undefined ? last : runEndingWith(end, [...kept])
  if (found !== undefined) return found
  const silent = leases.flatMap(({ why }) => why ?? [])
  if (silent.length > hosts.length - runbook.quorum)
    throw new EvhaError({
      kind: 'unreachable',
      message: `evha cannot reach a majority of the hosts: ${silent.join('; ')}`,
      changedAnything: 'no',
      retryable: true,
      hint: 'bring the named hosts back, then type the command again',
    })
  const which = end === undefined ? '' : ` that ends with ${end}`
  throw noSuchRun(`no host of ${runbook.path} keeps a run of ${runbook.chain}${which}`)
}

interface HostRecords {
  readonly lease: LeaseOn
  readonly runs: readonly string[]
}

async function whatItKeeps(host: Host): Promise<HostRecords> {
  const { spec, remote } = host
  const [[lease = nothingSaid(spec.name).lease], runs] = await Promise.all([
    readLeases([{ remote, dir: leaseDir(spec.paths) }]),
    runsOn(host),
  ])
  return { lease, runs }
}

const nothingSaid = (host: string): HostRecords => ({
  lease: { host, seen: null, why: lateWhy(host) },
  runs: [],
})

/** The run is here already, so the logins and hooks of the given runbook replace the earlier ones. */
function reachBy(runbook: LoadedRunbook, files: RunFiles): void {
  refuseOtherNodes(runbook, runbookFromText(readFileSync(files.runbook, 'utf8'), files.runbook))
  keepReach(files, runbook)
}

async function bringHere(
  run: string,
  runbook: LoadedRunbook,
  hosts: readonly Host[],
  { stateDir, observer, world = realWorld }: DriveOptions,
): Promise<void> {
  const read = await readRunCopies(run, hosts, enoughFor(null, runbook, world.clock))
  const chosen = chosenOf(read, null, runbook)
  if (chosen === null) throw noSuchRun(`no host of ${runbook.path} keeps the run ${run}`)
  const header = chosen.content.records[0] as RecordOf<'header'>
  if (header.chain !== runbook.chain)
    throw noSuchRun(
      `the run ${run} is for the chain ${header.chain}, but the runbook ${runbook.path} is for ${runbook.chain}`,
    )
  const runbookText = await runbookOf(header, chosen, hosts)
  refuseOtherNodes(runbook, runbookFromText(runbookText, `the runbook of ${run}`))
  createRunDir(stateDir, run, { lines: chosen.content.lines, runbookText, reachText: reachText(runbook) })
  const whole = read.filter(({ kind }) => kind === 'whole').length
  observer.progress(
    `the journal of ${run} was read from ${whole} of ${hosts.length} hosts; it is now in ${stateDir}`,
  )
}

/** The runbook with which the run began; its digest is in the journal's header. */
async function runbookOf(header: RecordOf<'header'>, chosen: Copy, hosts: readonly Host[]): Promise<string> {
  for (const { spec, remote } of hosts.toSorted((a) => (a.spec.name === chosen.host ? -1 : 0))) {
    const outcome = await remote.run(readCopiedRunbook(runDirOn(spec, header.run))).catch(() => null)
    if (outcome?.kind !== 'finished' || outcome.exitCode !== 0) continue
    if (
      runbookFromText(outcome.stdout, `${spec.name}: the runbook of ${header.run}`).digest ===
      header.runbookDigest
    )
      return outcome.stdout
  }
  throw new EvhaError({
    kind: 'contradiction',
    message: `none of the answering hosts has the runbook of the run ${header.run}`,
    changedAnything: 'no',
    retryable: false,
    hint: "copy it to the journal's directory on one of the hosts, as runbook.yaml, then adopt again",
  })
}

/** Other edits must not keep a stopped chain down; `resume` names them before the next downtime. */
function refuseOtherNodes(given: LoadedRunbook, own: LoadedRunbook): void {
  const namesOf = ({ nodes }: LoadedRunbook) =>
    nodes.map(({ name, address }) => `${name} ${address}`).join(', ')
  if (given.nodes.some(({ name }) => name === own.source.name)) return
  throw noSuchRun(
    `the run has the nodes ${namesOf(own)}, but the runbook ${given.path} has ${namesOf(given)}`,
  )
}

function noSuchRun(message: string): EvhaError {
  return usage(message, 'give the runbook of the run; only its logins may differ')
}
