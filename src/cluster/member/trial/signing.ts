import { advice, thenResume } from '../../../base/advice.ts'
import { type Command, changes, reads, script } from '../../../base/command.ts'
import { shellFile } from '../../../base/shell-files.ts'
import type { KmsSigner } from '../../../evnode/config/kms.ts'
import { readGenesis } from '../../../evnode/genesis.ts'
import { homeFiles, initArgv } from '../../../evnode/home.ts'
import { fatalErrors, readLog } from '../../../evnode/log/logs.ts'
import {
  hasOwnExecutor,
  refusedSignatureIn,
  signingUnit,
  trialChain,
} from '../../../evnode/unit/signing-trial.ts'
import { nodeCommand, type Unit } from '../../../evnode/unit/unit.ts'
import { readFile } from '../../../host/files/files.ts'
import { installInOrder } from '../../../host/files/install-file.ts'
import { asServiceUser, serviceUser } from '../../../host/service-user.ts'
import { endUnit, isUp, logOf } from '../../../host/systemd/systemd.ts'
import { genesisPath } from '../../../host/systemd/unit-files.ts'
import { unitStateOn } from '../../../host/systemd/unit-state.ts'
import type { NodeSpec } from '../../../runbook/node-spec.ts'
import { runOk, stuck, succeeds, until } from '../../../step-kit/run-command.ts'
import type { Host } from '../../../step-kit/step.ts'
import { scratchOf, startTrial, type TrialContext, trialUnit } from './trial.ts'

/** The node tries a signature four times, but a refusal ends the first try. */
const signedMs = 25_000

/** A node of a KMS does not start without a network, so in its private one it gets a key that is thrown away. */
export function throwawayKey(spec: NodeSpec) {
  const home = `${scratchOf(spec)}/key`
  return { home, dir: homeFiles(home).configDir, passphraseFile: `${home}/passphrase` }
}

export function makeThrowawayKey(spec: NodeSpec, user: string): Command {
  const { home, passphraseFile } = throwawayKey(spec)
  const init = initArgv({ binary: spec.binary, home, chain: trialChain, passphraseFile })
  return changes(
    'make a throwaway key',
    asServiceUser(
      user,
      script('mkdir -p "$1"\necho trial > "$2"\nshift 2\nexec "$@"', home, passphraseFile, ...init),
    ),
  )
}

/**
 * Proves that the host's KMS key is the proposer's, and that the member may sign with it: its unit signs the first block
 * of a throwaway chain. Returns false when only the key was proved, because evha cannot keep this application away from
 * its executor.
 */
export async function trySigning(
  context: TrialContext,
  host: Host,
  unit: Unit,
  kms: KmsSigner,
): Promise<boolean> {
  const { spec } = host
  const owner = serviceUser(context, spec)
  const home = `${scratchOf(spec)}/signing`
  const engine = `${scratchOf(spec)}/empty-engine.sh`
  const executes = await howItExecutes(context, host, unit)
  if (executes === 'evm')
    await installInOrder(context, host, [
      { path: engine, text: shellFile('empty-engine.sh'), mode: 0o600, owner },
    ])
  await startTrial(
    context,
    host,
    'smoke',
    signingUnit(unit, { name: spec.unit, home, kms: kms.settings, executes, engine }),
  )
  await untilSigned(context, host, homeFiles(home).genesis, executes !== null)
  await runOk(context, host, endUnit(trialUnit(spec, 'smoke')))
  return executes !== null
}

export async function howItExecutes(context: TrialContext, host: Host, unit: Unit) {
  if (!nodeCommand(unit).flags.some(({ name }) => name.startsWith('evm.')))
    return hasOwnExecutor(host.spec) ? 'own' : null
  const hasPerl = await succeeds(
    context,
    host,
    reads('look for perl', ['perl', '-MIO::Socket::INET', '-e', '']),
  )
  return hasPerl ? 'evm' : null
}

async function untilSigned(context: TrialContext, host: Host, made: string, signs: boolean): Promise<void> {
  const { name, unit } = host.spec
  const refused = (why: string) =>
    stuck(
      `${name}: ${unit} cannot sign with the KMS: ${why}`,
      advice`give ${name} credentials that may get the key's public part and sign with it, and network access to the KMS; ${thenResume}`,
    )
  const genesis = await until(context, { timeoutMs: signedMs, everyMs: 250 }, async () => {
    const state = await unitStateOn(context, host, trialUnit(host.spec, 'smoke'))
    const log = await runOk(context, host, logOf(state.invocation))
    const events = readLog(log)
    const isProved = signs ? events.some(({ kind }) => kind === 'produced') : state.sub === 'exited'
    if (isProved) return readGenesis(await runOk(context, host, readFile(made)))
    const why =
      refusedSignatureIn(log) ?? (isUp(state) ? undefined : (fatalErrors(events)[0] ?? 'the node exited'))
    if (why !== undefined) throw refused(why)
    return null
  })
  if (genesis === null) throw refused(`no signature came within ${signedMs / 1_000} s`)
  const proposer =
    context.facts.check?.proposerAddress ||
    readGenesis(await runOk(context, host, readFile(genesisPath(host.spec)))).proposerAddress
  if (genesis.proposerAddress !== proposer)
    throw stuck(
      `${name}: its KMS key has the address ${genesis.proposerAddress}, but the chain's proposer is ${proposer}`,
      advice`correct signer.kms in the evnode.yaml of ${name}, or in the files of its unit's environment; ${thenResume}`,
    )
}

/** What the trial start has proved of the KMS; null for a key file. */
export function kmsInWords({
  nodes,
  source,
  facts,
}: Pick<TrialContext, 'nodes' | 'source'> & { readonly facts: Pick<TrialContext['facts'], 'smoke'> }):
  | string
  | null {
  if (source.spec.kms === undefined) return null
  const unproved = nodes.map(({ spec }) => spec.name).filter((name) => !facts.smoke?.signed?.includes(name))
  const proved =
    unproved.length === 0
      ? 'every host has signed with it, for a throwaway chain'
      : `every host reaches it, but evha could not try whether ${unproved.join(', ')} may sign`
  return `in the KMS of ${source.spec.kms.toUpperCase()}; ${proved}`
}
