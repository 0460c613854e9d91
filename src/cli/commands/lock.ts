import type { Command } from 'commander'
import { EvhaError } from '../../base/errors.ts'
import { quote } from '../../base/quote.ts'
import { listRuns } from '../../journal/runs.ts'
import { commandOn } from '../../run/command-on.ts'
import { type LockReport, lockOf, releaseLock } from '../../run/hold/lock-of.ts'
import { paletteOf, wantsColour } from '../../ui/style.ts'
import { terminalPassphrase } from '../../ui/terminal/passphrase.ts'
import { lockNext, lockText } from '../../ui/text/lock.ts'
import { explain } from '../help.ts'
import { jsonOf } from '../json/schema.ts'
import type { Act, Result } from '../result.ts'
import type { SharedOptions } from '../shared-options.ts'
import { terminalOf, typedName } from '../typed-name.ts'

const runbookArgument = 'the runbook of the chain (default: the runbook of the newest run)'

/** `evha lock [RUNBOOK]` and `evha lock release [RUNBOOK]` */
export function addLock(program: Command, act: Act): void {
  const lock = explain(program.command('lock'), 'show who is running evha on the hosts, and since when', [
    ['evha lock runbook.yaml', 'ask the hosts; this works from any workstation'],
    ['evha lock release runbook.yaml', 'take the lock from an evha process that you cannot stop'],
  ])
  lock
    .argument('[runbook]', runbookArgument)
    .action((runbook: string | undefined) =>
      act(async (shared) =>
        shown(await lockOf(shared.stateDir, runbook, passphraseOf(shared)), runbook, shared),
      ),
    )
  explain(lock.command('release'), 'take the lock from its holder, whose next command is then refused', [
    ['evha lock release runbook.yaml', "ask for the holder's name, then release the lock"],
    ['evha lock release runbook.yaml --holder ann@laptop', 'the same without a terminal'],
  ])
    .argument('[runbook]', runbookArgument)
    .option('--holder <name>', 'who holds the lock now, as `evha lock` shows it')
    .action((runbook: string | undefined, { holder }: { holder?: string }) =>
      act(async (shared) => {
        const name = (report: LockReport) =>
          holder === undefined ? typedHolder(report, runbook, shared) : Promise.resolve(holder)
        return shown(await releaseLock(shared.stateDir, runbook, name, passphraseOf(shared)), runbook, shared)
      }),
    )
}

const passphraseOf = (shared: SharedOptions) => terminalPassphrase(terminalOf(shared))

function shown(report: LockReport, runbook: string | undefined, shared: SharedOptions): Result {
  const palette = paletteOf(wantsColour(process.stdout, process.env, shared.color))
  const last = lockNext(report, runbook === undefined ? null : quote(runbook), resumeHere(report, shared))
  const { isFinished: _, ...published } = report
  return { exitCode: 0, json: jsonOf('lock', published), text: lockText(report, palette), last }
}

/** The command that continues the run, if this workstation has its files. */
function resumeHere({ run }: LockReport, { stateDir }: SharedOptions): string | null {
  const isHere = listRuns(stateDir).some((files) => files.run === run)
  return run === null || !isHere ? null : commandOn('resume', run, stateDir)
}

/** The operator must type the holder's name, so that nobody releases the wrong one. */
const typedHolder = (
  report: LockReport,
  runbook: string | undefined,
  shared: SharedOptions,
): Promise<string> =>
  typedName(shared, {
    what: 'holder',
    says: [
      ...lockText(report).trimEnd().split('\n'),
      "  the holder's next command will be refused, even if that workstation is only asleep",
    ],
    notNamed: (why) =>
      notNamed(why === null ? 'nothing was released' : `the holder was not named: ${why}`, report, runbook),
  })

function notNamed(message: string, { by }: LockReport, runbook: string | undefined): EvhaError {
  return new EvhaError({
    kind: 'waiting',
    message,
    changedAnything: 'no',
    retryable: true,
    hint: `evha lock release${runbook === undefined ? '' : ` ${quote(runbook)}`} --holder ${quote(by ?? 'NAME')}`,
  })
}
