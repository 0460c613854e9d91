import { rethrowUnless } from '../../../base/errors.ts'
import { readLive } from '../../../check/preflight/live-chain.ts'
import { refuseWithoutUnit } from '../../../check/preflight/starters/no-unit.ts'
import { defaultP2pPort, type NodeConfig } from '../../../evnode/config/config.ts'
import { effectiveConfig, signerFile } from '../../../evnode/config/effective.ts'
import { nodeCommand, passphraseFileIn } from '../../../evnode/unit/unit.ts'
import { passphraseFileOf } from '../../../host/service-user.ts'
import type { SourceFiles } from '../../../host/source-files.ts'
import { withKeyAt } from '../../../host/transfer/key-place.ts'
import type { Host } from '../../../step-kit/step.ts'
import type { MigrationContext } from '../facts.ts'

/** The files of the running sequencer, and the configuration that they add up to. */
export interface LiveSequencer {
  readonly files: SourceFiles
  /** null when the unit's command line is unclear; the unit has a finding for that. */
  readonly config: NodeConfig | null
}

export async function readSequencerFiles(context: MigrationContext): Promise<SourceFiles> {
  await refuseWithoutUnit(context, context.source)
  return readLive(context, context.source)
}

export function withConfig(files: SourceFiles): LiveSequencer {
  try {
    return { files, config: effectiveConfig(files) }
  } catch (thrown) {
    rethrowUnless(thrown, 'blocked')
    return { files, config: null }
  }
}

/** The same hosts with what the runbook may leave to the live unit: user, passphrase file, and the place of the key. */
export function withLiveDefaults(
  given: MigrationContext,
  { files, config }: LiveSequencer,
): MigrationContext {
  const context = config === null ? given : withKeyAt(given, signerFile(files))
  const passphraseFile = config === null ? '' : passphraseFileIn(nodeCommand(files.unit))
  const nodes = context.nodes.map(({ spec, remote }) => ({
    remote,
    spec: {
      ...spec,
      user: spec.user ?? files.unitState.user,
      passphraseFile: passphraseFileOf(spec, passphraseFile),
    },
  }))
  const updated = (host: Host) => nodes[context.nodes.indexOf(host)] ?? host
  return { ...context, nodes, source: updated(context.source), peers: context.peers.map(updated) }
}

/** The source keeps its P2P port, and a peer without one in the runbook takes the same. */
export const p2pPortsOf =
  (source: Host, config: NodeConfig | null) =>
  (host: Host): number =>
    (host === source ? undefined : host.spec.p2pPort) ?? config?.p2pPort ?? defaultP2pPort
