import { existsSync, readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { advice, cited } from '../../base/advice.ts'
import { EvhaError, usage } from '../../base/errors.ts'
import { whoDrives } from '../../host/who.ts'
import type { Journal } from '../../journal/journal.ts'
import { openJournal } from '../../journal/journal.ts'
import { type HeldLock, releaseLock, takeLock } from '../../journal/lock.ts'
import { openLog, type RunLog } from '../../journal/log.ts'
import { inStateDirectory } from '../../journal/private-directory.ts'
import { isSuspended, putAwayMark } from '../../journal/put-away.ts'
import type { RecordOf } from '../../journal/record.ts'
import { createRun, newRunId, type RunFiles } from '../../journal/runs.ts'
import { replaceFile } from '../../journal/write-file.ts'
import { hostsIn } from '../../runbook/differences.ts'
import { type LoadedRunbook, runbookFromText } from '../../runbook/load.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { commandOn } from '../command-on.ts'
import { goesOnFrom, graphHash } from '../graph-hash.ts'
import type { Procedure } from '../procedure.ts'
import { procedureIn } from '../procedures/procedure-in.ts'
import { evhaVersion } from '../version.ts'
import { realWorld, type World } from '../world.ts'
import { currentRun, refuseBehindNewer, refuseBesideOpen } from './other-runs.ts'
import { runbookOf } from './rebuild.ts'

/** An open run: its files, its journal for writing, its lock. */
export interface OpenRun {
  readonly files: RunFiles
  readonly journal: Journal
  readonly log: RunLog
  readonly lock: HeldLock
  readonly runbook: LoadedRunbook
  readonly stateDir: string
  readonly procedure: Procedure
}

/** Begins a run: takes the lock, then writes the header to the disk. It connects to no host. */
export function beginRun(
  procedure: Procedure,
  runbook: LoadedRunbook,
  stateDir: string,
  command: readonly string[],
  { clock, random }: Pick<World, 'clock' | 'random'> = realWorld,
  asked?: unknown,
): OpenRun {
  const run = newRunId(runbook.chain, clock.now(), random())
  const lock = takeLock(stateDir, { chain: runbook.chain, run, now: clock.now })
  try {
    refuseBesideOpen(stateDir, { chain: runbook.chain, run }, procedure)
    const header = {
      run,
      chain: runbook.chain,
      runbookDigest: runbook.digest,
      runbookPath: resolve(runbook.path),
      procedure: procedure.name,
      machineVersion: procedure.version,
      graphHash: graphHash(procedure),
      evhaVersion,
      by: whoDrives(),
      command: [...command],
      ...(asked === undefined ? {} : { asked }),
    }
    const { files, journal } = createRun(stateDir, header, runbook.text, { now: clock.now })
    return { files, journal, log: openLog(files.log), lock, runbook, stateDir, procedure }
  } catch (error) {
    releaseLock(stateDir, lock)
    throw error
  }
}

/** Opens an existing run to continue it. */
export function reopenRun(
  stateDir: string,
  run: string | undefined,
  { clock }: Pick<World, 'clock'> = realWorld,
): OpenRun {
  const files = currentRun(stateDir, run)
  refusePutAway(files, stateDir, run)
  const lock = takeLock(stateDir, { chain: files.chain, run: files.run, now: clock.now })
  try {
    const journal = openJournal(files.dir, { now: clock.now })
    try {
      const runbook = reachedFromHere(runbookOf(files, journal.records), files)
      refuseForeignJournal(files, journal.header, runbook)
      const procedure = procedureIn(journal.records)
      return {
        files,
        journal,
        log: openLog(files.log),
        lock,
        runbook,
        stateDir,
        procedure,
      }
    } catch (error) {
      journal.close()
      throw error
    }
  } catch (error) {
    releaseLock(stateDir, lock)
    throw error
  }
}

export function closeRun({ journal, log, lock, stateDir }: OpenRun): void {
  journal.close()
  log.close()
  releaseLock(stateDir, lock)
}

/** A run that the operator put away continues only by its name, and only without another unfinished run. */
function refusePutAway(files: RunFiles, stateDir: string, wanted: string | undefined): void {
  const mark = putAwayMark(files)
  if (mark === null) return
  if (isSuspended(files)) {
    refuseBehindNewer(stateDir, files)
    return
  }
  if (wanted !== undefined) {
    refuseBesideOpen(stateDir, files)
    return
  }
  throw usage(
    `the newest run, ${files.run}, was put away at ${mark.at} by ${mark.by}`,
    advice`begin a new run with ${cited('migrate')}. If its hosts are back, \`${commandOn('resume', files.run, stateDir)}\` continues it`,
  )
}

/** Throws unless the journal belongs to this run and runbook, and this evha's machine can continue it. */
export function refuseForeignJournal(
  files: RunFiles,
  header: RecordOf<'header'>,
  runbook: LoadedRunbook,
): void {
  if (header.run !== files.run || header.chain !== files.chain)
    throw notThisRun(`the journal ${files.journal} belongs to the run ${header.run}, not to ${files.run}`)
  if (header.runbookDigest !== runbook.digest)
    throw notThisRun(`${files.runbook} is not the runbook with which the run ${header.run} began`)
  const procedure = procedureIn([header])
  if (header.machineVersion === procedure.version && goesOnFrom(procedure, header.graphHash)) return
  throw usage(
    `the run ${header.run} was begun by evha ${header.evhaVersion} with another state machine (version ${header.machineVersion}, graph ${header.graphHash.slice(0, 12)})`,
    `use evha ${header.evhaVersion}, the version that began it`,
  )
}

function notThisRun(message: string): EvhaError {
  return new EvhaError({
    kind: 'contradiction',
    message,
    changedAnything: 'no',
    retryable: false,
    hint: advice`restore the right file; the hosts keep copies of journal and runbook, and ${cited('adopt', { run: 'RUN', 'state-dir': 'DIR' })} reads them into a new directory`,
  })
}

const pathMark = '# read from '

/** The operator's runbook as `adopt` or `resume` took it. Its last line says where to compare it the next time. */
export const reachText = ({ text, path }: LoadedRunbook) => `${text}\n${pathMark}${resolve(path)}\n`

export const keepReach = ({ reach }: RunFiles, own: LoadedRunbook): void =>
  inStateDirectory(() => replaceFile(reach, reachText(own)))

/** The operator's file on this workstation; unknown for a run that an older evha began or adopted. */
export function ownRunbookPath({ files, journal }: OpenRun): string | undefined {
  if (!existsSync(files.reach)) return journal.header.runbookPath
  const last = readFileSync(files.reach, 'utf8').split('\n').at(-2)
  return last?.startsWith(pathMark) ? last.slice(pathMark.length) : undefined
}

/** The run's runbook with what `adopt` or `resume` has taken on this workstation. */
export const reachedFromHere = (runbook: LoadedRunbook, { reach }: RunFiles): LoadedRunbook =>
  existsSync(reach) ? withOwnSettings(runbook, runbookFromText(readFileSync(reach, 'utf8'), reach)) : runbook

/** Takes the settings on which nothing on the hosts depends; all else stays as the run began. */
export function withOwnSettings(runbook: LoadedRunbook, own: LoadedRunbook): LoadedRunbook {
  const withLogin = (spec: NodeSpec) => {
    const { address, ssh } = hostsIn(own).find(({ name }) => name === spec.name) ?? spec
    // With another address and another sshd it is another machine.
    const isSame = address === spec.address || (ssh.host === spec.ssh.host && ssh.port === spec.ssh.port)
    return isSame ? { ...spec, ssh } : spec
  }
  const nodes = runbook.nodes.map(withLogin)
  const source = nodes.find(({ name }) => name === runbook.source.name) ?? runbook.source
  const { bandwidthKiBps: _, ...copy } = runbook.copy
  const { bandwidthKiBps } = own.copy
  return {
    ...runbook,
    nodes,
    source,
    peers: nodes.filter((node) => node !== source),
    traffic: { ...runbook.traffic, hosts: runbook.traffic.hosts.map(withLogin) },
    hooks: own.hooks,
    copy: bandwidthKiBps === undefined ? copy : { ...copy, bandwidthKiBps },
    window: { ...runbook.window, soakSeconds: own.window.soakSeconds },
  }
}
