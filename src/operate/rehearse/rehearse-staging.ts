import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { withoutAddressKeys } from '../../base/address-keys.ts'
import { advice, evha, onHost } from '../../base/advice.ts'
import { sizeInWords } from '../../base/byte-words.ts'
import { type Command, changes, script } from '../../base/command.ts'
import { blocked, usage } from '../../base/errors.ts'
import { quote } from '../../base/quote.ts'
import { ownDaSettings } from '../../chain/da/route.ts'
import { heightOf } from '../../chain/head.ts'
import { defaultP2pPort, mergeConfig } from '../../evnode/config/config.ts'
import { plainSettings, type Settings, singleConfig, singleUnit } from '../../evnode/config/throwaway.ts'
import { namespaceHexOf } from '../../evnode/da-namespace.ts'
import { drivesClient } from '../../evnode/execution.ts'
import { withoutRaftWord } from '../../evnode/unit/full-node.ts'
import type { Rehearsable } from '../../evnode/unit/rehearsed.ts'
import { likeProduction } from '../../evnode/unit/rehearsed.ts'
import { killsClientLast } from '../../host/container/contained.ts'
import { launcherVerbs } from '../../host/container/launcher.ts'
import { readSecretFile } from '../../host/files/files.ts'
import { enableUnit, lastLogOf, reloadUnits, startUnit } from '../../host/systemd/systemd.ts'
import { configPath, unitPath } from '../../host/systemd/unit-files.ts'
import { makePrivateDirectory } from '../../journal/private-directory.ts'
import type { PassphraseOf } from '../../remote/ssh/target.ts'
import { refuseOtherKind } from '../../run/other-kind.ts'
import { migration } from '../../run/procedures/migrate.ts'
import { withoutRun } from '../../run/state/without-run.ts'
import { hostPort } from '../../runbook/address.ts'
import type { LoadedRunbook } from '../../runbook/load.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { onEach, runOk, until } from '../../step-kit/run-command.ts'
import type { StepContext } from '../../step-kit/step.ts'
import { type Identity, inspectIdentity, readIdentity } from '../../steps/migrate/rehearse/identity.ts'
import {
  initHome,
  installBallast,
  installedFor,
  installPassphrase,
  occupied,
  removeInstalled,
} from '../../steps/migrate/rehearse/throwaway-chain.ts'
import { throwawayClient } from '../../steps/migrate/rehearse/throwaway-clients.ts'
import { type Production, productionOf, refuseLoggedKey, refuseProductions } from './production.ts'
import type { Stage } from './rehearse.ts'

export interface StagingOptions {
  readonly runbook: LoadedRunbook
  readonly production: LoadedRunbook | null
  readonly stateDir: string
  /** Absent: production's unit without its listeners, whose ports may be taken. */
  readonly like?: Rehearsable
  readonly ballastBytes: number
  readonly keep: boolean
  readonly ask: PassphraseOf | undefined
  readonly signal: AbortSignal
  readonly tell: (text: string) => void
}

/** How many blocks a throwaway chain must have before its migration. */
const firstBlocks = 3
/** With execution clients it needs more, because their pace is measured over twenty blocks. */
const replayedBlocks = 60
const firstBlocksTimeoutMs = 120_000

/**
 * Staging hosts for a rehearsal: evha makes a throwaway key and chain with its own DA namespace on the source of the
 * runbook, and removes them at the end. One host can have all nodes. Throws EvhaError 'usage' or 'blocked' before any
 * change when something there may belong to production.
 */
export function stagingStage(options: StagingOptions): Stage {
  const { runbook } = options
  refuseNotStaging(runbook)
  return {
    on: 'staging',
    staysAfterFailure: true,
    up: async () => ({ path: await installChain(options) }),
    down: async () => {
      if (options.keep) return
      options.tell('removing the throwaway chain')
      await withoutRun(runbook, { ask: options.ask }, takeAway)
    },
  }
}

/** Removes everything that a rehearsal installed; returns the names of the nodes. */
export async function cleanStaging(runbook: LoadedRunbook, ask: PassphraseOf | undefined): Promise<string[]> {
  refuseNotStaging(runbook)
  return withoutRun(runbook, { ask }, async (context) => {
    const chain = (await runOk(context, context.source, installedFor(context.source.spec))).trim()
    if (chain !== runbook.chain)
      throw blocked(
        `${context.source.spec.name}: ${context.source.spec.home} was not made by a rehearsal of ${runbook.chain}; nothing was removed`,
        'remove these files yourself, if nobody needs them',
      )
    await takeAway(context)
    return context.nodes.map(({ spec }) => spec.name)
  })
}

/** The source comes last, because its home has the mark that tells a second attempt what it may remove. */
async function takeAway(context: StepContext): Promise<void> {
  const { source, peers, runbook } = context
  await onEach(peers, (host) => runOk(context, host, removeInstalled(host.spec, runbook.chain)))
  await runOk(context, source, removeInstalled(source.spec, runbook.chain))
}

/** Starts the throwaway sequencer; returns the path of its runbook. */
export async function installChain(options: StagingOptions): Promise<string> {
  const { runbook, production, tell, ask } = options
  const known = production === null ? null : await productionOf(production, ask)
  const place = throwawayLayout(options, known)
  return withoutRun(runbook, options, async (context) => {
    const { source } = context
    await refuseOccupied(context)
    if (runbook.da.address === undefined) await refuseLoggedKey(context, place.daAddress)
    const execution = hasClients(source.spec, known)
      ? await throwawayClient(context, known?.client ?? null)
      : null
    const planned: Identity = {
      chainId: runbook.chain,
      signerPublicKey: '',
      genesisSha256: '',
      daNamespace: namespaceHexOf(place.daNamespace),
    }
    if (known !== null) refuseProductions(planned, known.identity)
    const user = source.spec.user ?? ''
    const passphrase = randomBytes(24).toString('base64url')
    tell('making a throwaway key and chain')
    await onEach(context.nodes, (host) =>
      runOk(context, host, installPassphrase(host.spec, user, passphrase)),
    )
    await runOk(context, source, initHome(source.spec, runbook.chain, user))
    const { text } = mergeConfig(await runOk(context, source, readSecretFile(configPath(source.spec))), {
      ...singleConfig(place, known?.settings ?? plainSettings),
      ...(await ownDaSettings(context, source)),
    })
    await runOk(context, source, overwrite('write its evnode.yaml', configPath(source.spec), text))
    const plain = singleUnit({ ...place, ...(execution === null ? {} : { execution }) }, user)
    const like = options.like ?? (known && { ...known.like, listeners: {} })
    const unit = like === null ? plain : likeProduction(plain, like, source.spec)
    const held = source.spec.runs === 'compose' ? inContainer(unit, source.spec) : unit
    await runOk(context, source, overwrite('install its unit', unitPath(source.spec), held))
    if (options.ballastBytes > 0) {
      tell(`writing ${sizeInWords(options.ballastBytes)} of filler data for the copy; no node reads it`)
      await runOk(context, source, installBallast(source.spec, options.ballastBytes, user))
    }
    // Checks the new chain once more: only a copy could give it production's key, and such a key must not sign.
    const made = readIdentity(await runOk(context, source, inspectIdentity(source.spec)))
    if (known !== null) refuseProductions({ ...planned, ...made }, known.identity)
    await runOk(context, source, reloadUnits())
    await runOk(context, source, enableUnit(source.spec.unit))
    await runOk(context, source, startUnit(source.spec.unit))
    tell('waiting for its first blocks')
    await seeBlocks(
      context,
      execution === null ? firstBlocks : replayedBlocks,
      known?.settings ?? plainSettings,
    )
    return ownCopy(options)
  })
}

/** The launcher runs such a sequencer in a container like a member's. */
const inContainer = (unit: string, { binary }: NodeSpec) =>
  unit.replace(
    '\nRestart=',
    () => ` ${withoutRaftWord}\nExecStopPost=${binary} ${launcherVerbs.end}\n${killsClientLast}\nRestart=`,
  )

/** Production's unit decides; without production, the staging runbook. */
const hasClients = (spec: NodeSpec, known: Production | null) =>
  known === null ? drivesClient(spec) : known.client !== null

async function seeBlocks(context: StepContext, wanted: number, { blockTimeMs }: Settings): Promise<void> {
  const { source, runbook } = context
  const timeoutMs = firstBlocksTimeoutMs + wanted * blockTimeMs
  const height = await until(context, { timeoutMs, everyMs: 200 }, async () => {
    const now = await heightOf(context, source)
    return now !== null && now >= wanted ? now : null
  })
  if (height !== null) return
  throw blocked(
    `${source.spec.name}: the throwaway chain did not make ${wanted} blocks within ${Math.round(timeoutMs / 1_000)} s; its log ends: ${withoutAddressKeys(await runOk(context, source, lastLogOf(source.spec.unit, 5)))}`,
    advice`${onHost(source.spec.name, `journalctl -u ${source.spec.unit}`)}; then ${evha('rehearse', { runbook: runbook.path, clean: true })}`,
  )
}

/** A copy of the rehearsal's runbook, so that an edit meanwhile changes nothing. */
function ownCopy({ runbook, stateDir }: StagingOptions): string {
  const dir = join(stateDir, 'rehearsals')
  makePrivateDirectory(dir)
  const path = join(dir, 'staging-runbook.yaml')
  writeFileSync(path, runbook.text, { mode: 0o600 })
  return path
}

function throwawayLayout({ runbook, production }: StagingOptions, known: Production | null) {
  const { source } = runbook
  const daAddress = runbook.da.address ?? known?.daAddress
  if (daAddress === undefined)
    throw usage(
      'no DA node is named for the rehearsal',
      'write da.address into the staging runbook, or give --production',
    )
  const named = runbook.da.namespace
  if (named !== undefined && production === null)
    throw usage(
      `the staging runbook names the DA namespace ${named}, which may be production's`,
      'give --production RUNBOOK, or take out da.namespace: then evha makes a new one',
    )
  if (source.passphraseFile === undefined)
    throw usage(
      'the staging runbook names no passphraseFile',
      'write node.passphraseFile: evha makes a throwaway passphrase there',
    )
  return {
    binary: source.binary,
    home: source.home,
    passphraseFile: source.passphraseFile,
    rpc: hostPort(source.rpc.host, source.rpc.port),
    address: source.address,
    p2pPort: source.p2pPort ?? defaultP2pPort,
    daAddress,
    daNamespace: named ?? `rehearsal-${randomBytes(8).toString('hex')}`,
  }
}

async function refuseOccupied(context: StepContext): Promise<void> {
  const there = await onEach(context.nodes, (host) => runOk(context, host, occupied(host.spec)))
  const [first] = Object.entries(there).filter(([, paths]) => paths !== '')
  if (first === undefined) return
  const [name, paths] = first
  throw blocked(
    `${name}: ${paths.split('\n').join(' and ')} ${paths.includes('\n') ? 'exist' : 'exists'} already; a rehearsal overwrites nothing`,
    advice`${evha('rehearse', { runbook: context.runbook.path, clean: true })} removes the files of an earlier rehearsal; move other files away yourself`,
  )
}

function refuseNotStaging(runbook: LoadedRunbook): void {
  refuseOtherKind(migration, runbook)
  if (runbook.staging) return
  throw usage(
    `${runbook.path} does not say staging: true, so a rehearsal does not touch its hosts`,
    advice`name a spare host: ${evha('rehearse', { runbook: quote(runbook.path), on: 'USER@HOST' })}`,
  )
}

/** Keeps owner and mode of an existing file. */
const overwrite = (says: string, path: string, text: string): Command =>
  changes(says, script('mkdir -p "${1%/*}"\ncat > "$1"', path), { stdin: text, sensitive: true })
