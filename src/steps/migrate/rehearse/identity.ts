import { reads, script } from '../../../base/command.ts'
import { labelledLines } from '../../../host/labelled-lines.ts'
import { genesisPath, signerPath } from '../../../host/systemd/unit-files.ts'
import type { NodeSpec } from '../../../runbook/node-spec.ts'

/** What distinguishes one chain from another; '' when unknown. */
export interface Identity {
  readonly chainId: string
  /** base64. */
  readonly signerPublicKey: string
  readonly genesisSha256: string
  /** The 29 bytes of the DA namespace, hex. */
  readonly daNamespace: string
}

/** Prints the public half of the key and the digest of the genesis as `key value` lines; nothing secret. */
export const inspectIdentity = (spec: NodeSpec) =>
  reads(
    'read key and genesis, the public part',
    script(
      `. public-key.sh
if [ -f "$1" ]; then echo "signer $(public_key "$1")"; fi
if [ -f "$2" ]; then echo "genesis $(sha256sum < "$2" | cut -d ' ' -f 1)"; fi`,
      signerPath(spec),
      genesisPath(spec),
    ),
  )

export function readIdentity(text: string): Pick<Identity, 'signerPublicKey' | 'genesisSha256'> {
  const value = labelledLines(text)
  return { signerPublicKey: value('signer'), genesisSha256: value('genesis') }
}

/**
 * Why a chain must not be used for a rehearsal, as one sentence for each reason; empty when it shares nothing with
 * production.
 */
export function sharedWithProduction(staging: Identity, production: Identity): string[] {
  const same = (key: keyof Identity) => staging[key] !== '' && staging[key] === production[key]
  return [
    ...(same('signerPublicKey') ? ['its signing key is the production key'] : []),
    ...(same('genesisSha256') ? ['its genesis.json is the production genesis'] : []),
    ...(same('chainId') ? [`its chain id is the production one (${production.chainId})`] : []),
    ...(same('daNamespace') ? ['its DA namespace is the production namespace'] : []),
  ]
}
