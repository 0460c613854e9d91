import { resolve } from 'node:path'
import type { Command } from 'commander'
import { openArchive } from '../../backup/archive.ts'
import { type Advice, evha } from '../../base/advice.ts'
import { sizeInWords } from '../../base/byte-words.ts'
import { EvhaError, usage } from '../../base/errors.ts'
import { quote } from '../../base/quote.ts'
import { duration, time } from '../../base/time-words.ts'
import { backUp } from '../../operate/backup/backup.ts'
import { proveBackup } from '../../operate/backup/prove.ts'
import type { PassphraseOf } from '../../remote/ssh/target.ts'
import { withoutRun } from '../../run/state/without-run.ts'
import { withRunbook } from '../../run/with-runbook.ts'
import { loadRunbook } from '../../runbook/load.ts'
import type { StepContext } from '../../step-kit/step.ts'
import { widthOf, wrap } from '../../ui/columns.ts'
import { paletteOf, wantsColour } from '../../ui/style.ts'
import { terminalPassphrase } from '../../ui/terminal/passphrase.ts'
import { narratorFor } from '../drive.ts'
import { explain } from '../help.ts'
import { withHostKeys } from '../host-keys.ts'
import { untilSignal } from '../interrupts.ts'
import { jsonOf } from '../json/schema.ts'
import type { Act, Result } from '../result.ts'
import type { SharedOptions } from '../shared-options.ts'
import { terminalOf } from '../typed-name.ts'

interface Options {
  readonly out: string
  readonly secrets?: string
  readonly to?: readonly string[]
}

/** `evha backup RUNBOOK --out FILE` */
export function addBackup(program: Command, act: Act): void {
  explain(program.command('backup'), 'copy the running chain into one file, from a follower', [
    ['evha backup runbook.yaml --out chain.tar', 'all that a restore needs, except the secrets'],
    [
      'evha backup runbook.yaml --out chain.tar --secrets secrets.age --to PUBLIC_KEY',
      'the secrets too, in a second, encrypted file',
    ],
    ['evha backup runbook.yaml --out -', 'write to standard output, for restic or age'],
  ])
    .argument('<runbook>', 'the runbook file')
    .requiredOption('--out <file>', 'a new file for the tar archive, or - for standard output')
    .option('--secrets <file>', 'a new file for key, passphrase, tokens and environment files')
    .option(
      '--to <key>',
      'the public key of age to which the secrets are encrypted; repeatable',
      (value: string, before: readonly string[] = []) => [...before, value],
    )
    .action((runbook: string, options: Options) => act((shared) => backup(runbook, options, shared)))
}

type Narration = Pick<StepContext, 'signal' | 'tell' | 'passing'> & { readonly ask: PassphraseOf | undefined }

/** Work without a run, with its progress on the terminal. A signal ends it, and it cleans up. */
async function narrated(
  shared: SharedOptions,
  work: (narration: Narration) => Promise<Result>,
): Promise<Result> {
  const narrator = narratorFor(shared, paletteOf(wantsColour(process.stderr, process.env, shared.color)))
  const [tell, passing] = [narrator.progress.bind(narrator), narrator.passing.bind(narrator)]
  return untilSignal(['SIGINT', 'SIGTERM', 'SIGHUP'], (signal) =>
    work({ signal, tell, passing, ask: terminalPassphrase(terminalOf(shared)) }).catch(
      (thrown: unknown): Result => {
        if (!signal.aborted) throw thrown
        throw new EvhaError({
          kind: 'interrupted',
          message: 'evha was interrupted',
          changedAnything: 'no',
          retryable: true,
          hint: 'type the command again',
        })
      },
    ),
  ).finally(() => narrator.end())
}

async function backup(
  path: string,
  { out, secrets, to = [] }: Options,
  shared: SharedOptions,
): Promise<Result> {
  const isPiped = out === '-'
  if (isPiped && (process.stdout.isTTY || shared.json))
    throw usage('--out - needs a pipe of its own, without --json', 'give a file, or add `| COMMAND`')
  if ((secrets === undefined) !== (to.length === 0))
    throw usage(
      '--secrets and --to belong together',
      '`age-keygen -o key.txt` makes a key, and prints the value for --to',
    )
  const runbook = loadRunbook(path)
  return narrated(shared, async ({ tell, passing, ...access }) => {
    const asked = {
      out: isPiped ? process.stdout : out,
      ...(secrets && { secrets: { file: secrets, recipients: to } }),
    }
    const taken = await withoutRun(runbook, access, (context) => backUp({ ...context, tell, passing }, asked))
    const { chainId, height, hash, at, daHeight, checksums, donor } = taken.manifest
    const bytes = Object.values(checksums).reduce((sum, one) => sum + one.bytes, 0)
    const says = `${isPiped ? 'The backup' : out} has ${chainId} up to block ${height}: ${sizeInWords(bytes)} from ${donor.name}.`
    const toPaste = (command: Advice) => withRunbook(command, path, shared.stateDir)
    const save = toPaste(evha('backup', { out: 'FILE', secrets: 'secrets.age', to: 'PUBLIC_KEY' }))
    const aboutSecrets = {
      saved:
        secrets === undefined
          ? []
          : [`${secrets} has the secrets. Keep it, and its private key, away from the chain's hosts.`],
      changed: ['A secret has changed since your last secrets file. Write a new one:', `  ${save}`],
      none: [
        "You have no secrets file yet. This backup lacks the chain's key, so alone it restores no sequencer. To write one:",
        `  ${save}`,
      ],
    }[taken.secrets]
    const prove = toPaste(evha('rehearse', { on: 'USER@SPARE', from: isPiped ? 'FILE' : quote(out) }))
    return {
      exitCode: 0,
      json: jsonOf('backup', {
        chain: chainId,
        height,
        hash,
        at,
        file: resolve(out),
        bytes,
        donor: donor.name,
        pausedMs: Math.round(taken.pausedMs),
        daHeight,
        secretsFile: secrets === undefined ? null : resolve(secrets),
        secrets: taken.secrets,
      }),
      text: isPiped ? '' : `${says}\n`,
      last: [
        ...(isPiped ? [says] : []),
        ...aboutSecrets.flatMap((line) =>
          line.startsWith(' ') ? line : wrap(line, widthOf(process.stderr)),
        ),
        'To prove that it restores:',
        `  ${prove}`,
      ],
    }
  })
}

/** `evha rehearse RUNBOOK --on HOST --from FILE` */
export function rehearseBackup(
  path: string | undefined,
  from: string,
  on: readonly string[] = [],
  shared: SharedOptions,
): Promise<Result> {
  if (path === undefined || on.length !== 1 || on[0] === 'lab')
    throw usage(
      'a backup is proved with your runbook, on one spare host',
      'evha rehearse RUNBOOK --on USER@HOST --from FILE',
    )
  const production = loadRunbook(path)
  return narrated(shared, async (told) => {
    const archive = await openArchive(resolve(from), production.chain, told.passing)
    const proof = await withHostKeys(terminalOf(shared), () =>
      proveBackup({ ...told, production, on, archive }),
    )
    const { chainId, height, hash, at } = archive.manifest
    const { reached, unpackMs, catchUpMs } = proof
    const says = `${from} restores. It has block ${height} of ${time(at)}, was installed in ${duration(unpackMs)}, and followed DA to block ${reached} in ${duration(catchUpMs)}. That block and the application's state are those of the live chain.`
    return {
      exitCode: 0,
      json: jsonOf('backupProof', { chain: chainId, height, hash, at, ...proof }),
      text: `${wrap(says, widthOf(process.stdout)).join('\n')}\n`,
    }
  })
}
