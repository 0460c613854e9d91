import type { Survey } from '../../../check/preflight/survey.ts'
import type { NodeConfig } from '../../../evnode/config/config.ts'
import { kmsFact } from '../../../evnode/config/kms.ts'
import { settingsDigest } from '../../../evnode/config/throwaway.ts'
import { withoutLogin } from '../../../evnode/rpc/json-rpc.ts'
import { nodeCommand, passphraseFileIn } from '../../../evnode/unit/unit.ts'
import { type SourceFiles, sha256 } from '../../../host/source-files.ts'

/** The facts that follow from the sequencer's files. The cutover gate reads them again, because the files may have been edited. */
export function factsOfFiles(files: SourceFiles, config: NodeConfig, survey: Survey) {
  return {
    daAddress: withoutLogin(config.daAddress),
    blockTimeMs: config.blockTimeMs,
    scrapeIntervalMs: config.scrapeIntervalMs,
    ...(config.lazyMode ? { lazyIntervalMs: config.lazyIntervalMs } : {}),
    ...kmsFact(config.kms),
    settingsSha256: settingsDigest(config),
    binarySha256: survey.binarySha256,
    version: survey.binaryVersion.slice(0, 200),
    knownFlags: survey.knownFlags,
    genesisSha256: survey.genesisSha256,
    dataBytes: survey.dataBytes,
    sourceConfigSha256: sha256(files.configText),
    sourceUnitSha256: sha256(files.unitText),
    sourceUnitFile: files.unitState.fragmentPath,
    sourceDropIns: files.dropIns,
    standIn: survey.binaryVersion.includes('stand-in'),
    passphraseFile: passphraseFileIn(nodeCommand(files.unit)),
  }
}
