import { fileNames, homeFiles } from '../../evnode/home.ts'
import { permitDropInName } from '../../evnode/unit/permit.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { fact, type SingleContext } from '../../step-kit/step.ts'

/** Where evha installs the unit of a host, its drop-in, and what it keeps beside them. */
export const unitPath = (spec: NodeSpec) => `${spec.paths.units}/${spec.unit}`
export const permitDropInPath = (spec: NodeSpec) => `${spec.paths.units}/${spec.unit}.d/${permitDropInName}`
export const configPath = (spec: NodeSpec) => homeFiles(spec.home).config
export const genesisPath = (spec: NodeSpec) => homeFiles(spec.home).genesis
export const signerPath = (spec: NodeSpec) => spec.signerFile ?? homeFiles(spec.home).signer
/** The key's file, or none with a KMS. */
export const signerFiles = (spec: NodeSpec) => (spec.kms === undefined ? [signerPath(spec)] : [])
export const nodeKeyPath = (spec: NodeSpec) => homeFiles(spec.home).nodeKey

/** Staged beside the live files of the source and swapped in only after commit. */
export const staged = (spec: NodeSpec) => ({
  unit: `${spec.paths.evha}/staged/unit`,
  config: `${spec.paths.evha}/staged/${fileNames.config}`,
  dropIn: `${spec.paths.evha}/staged/drop-in`,
})

/** The source's old files, kept where systemd never loads them. */
export const kept = (spec: NodeSpec) => ({
  unit: `${spec.paths.evha}/old/${spec.unit}.txt`,
  config: `${spec.paths.evha}/old/${fileNames.config}`,
})

/**
 * The source's config and unit with the digests from `check`; they must be unchanged when the source continues alone.
 */
export function sourceFilesSeen(
  context: SingleContext,
): { readonly path: string; readonly sha256: string }[] {
  const { sourceConfigSha256, sourceUnitFile, sourceUnitSha256 } = fact(context, 'check')
  return [
    { path: configPath(context.source.spec), sha256: sourceConfigSha256 },
    { path: sourceUnitFile, sha256: sourceUnitSha256 },
  ]
}

/** Each file of the single sequencer, and where it waits for a rollback. */
export function keptFiles(context: SingleContext): { readonly live: string; readonly old: string }[] {
  const { spec } = context.source
  return [
    { live: configPath(spec), old: kept(spec).config },
    { live: unitPath(spec), old: kept(spec).unit },
    ...fact(context, 'check').sourceDropIns.map((live) => ({
      live,
      old: `${spec.paths.evha}/old/${live.split('/').at(-1)}`,
    })),
  ]
}
