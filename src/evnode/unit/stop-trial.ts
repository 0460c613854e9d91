import { execQuote } from './exec-start.ts'
import type { Unit } from './file.ts'
import { throwawayStart } from './signing-trial.ts'
import { trialUnitText } from './trial.ts'

export interface StopTrialInput {
  /** The unit's real name. */
  readonly name: string
  readonly binary: string
  /** It has a throwaway key and chain. */
  readonly home: string
  readonly passphraseFile: string
  /** The script that plays the execution client; absent for an application that executes by itself. */
  readonly engine?: string | undefined
  /** For a launcher: the name of the member's container. */
  readonly container?: string | undefined
}

const ofTheLiveNode = /^(Exec\w+|Type|NotifyAccess|Standard(Input|Output|Error)\w*)$/
/** A variable may name the chain's key, store or DA. A launcher needs its own, and gives none to the container. */
const variables = /^(Environment(File)?|PassEnvironment)$/

/** A killed launcher leaves its container, which it has named after the home (`beside` in launcher.sh). */
const endsContainer = 'docker kill "$0-$(printf %s "$1" | cksum | cut -d " " -f 1)"'

/** A single sequencer of a throwaway chain, with the live unit's user, protections and signals. Its DA is a closed port, so all its blocks are pending. */
export function stopTrialUnit(
  unit: Unit,
  { name, binary, home, passphraseFile, engine, container }: StopTrialInput,
): string {
  const start = [
    ...throwawayStart(unit, { binary, home, engine, blockMs: 100 }),
    '--evnode.da.block_time=100ms',
    `--evnode.signer.passphrase_file=${passphraseFile}`,
  ]
  const isKept = (key: string) =>
    !ofTheLiveNode.test(key) && (container !== undefined || !variables.test(key))
  const line = (words: readonly string[]) => words.map(execQuote).join(' ')
  return trialUnitText(unit, { name, besideLive: true }, isKept, [
    `ExecStart=${line(start)}`,
    ...(container === undefined
      ? []
      : [`ExecStopPost=-${line(['/bin/sh', '-c', endsContainer, container, home])}`]),
    'RuntimeMaxSec=120',
    'StandardOutput=journal',
    'StandardError=journal',
  ])
}
