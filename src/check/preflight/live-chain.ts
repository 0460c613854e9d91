import { blocked, rethrowUnless } from '../../base/errors.ts'
import { signerOfPublicKey } from '../../evnode/home.ts'
import { readSigner } from '../../evnode/signer.ts'
import { genesisOf, readSourceFiles, type SourceFiles } from '../../host/source-files.ts'
import { signerPath } from '../../host/systemd/unit-files.ts'
import { hostPort } from '../../runbook/address.ts'
import type { SeenSingle } from '../../step-kit/facts.ts'
import { blocks, type Finding } from '../../step-kit/finding.ts'
import type { Host, StepContext } from '../../step-kit/step.ts'
import type { Survey } from './survey.ts'

/** Reads unit, configuration and genesis of the live sequencer. Throws EvhaError 'blocked' when one cannot be read. */
export async function readLive(context: StepContext, source: Host): Promise<SourceFiles> {
  try {
    return await readSourceFiles(context, source)
  } catch (thrown) {
    rethrowUnless(thrown, 'failed')
    throw blocked(
      `${source.spec.name}: the live sequencer's unit, evnode.yaml or genesis.json cannot be read: ${thrown.message}`,
      'correct node.unit and node.home of the source in the runbook',
    )
  }
}

/** What the running chain reports. */
export interface LiveChain {
  readonly genesisChainId: string
  readonly facts: Pick<SeenSingle, 'chainId' | 'initialHeight' | 'head' | 'proposerAddress' | 'daNamespace'>
}

/** Asks the live sequencer's RPC. Throws EvhaError 'blocked' when it does not answer. */
export async function readChain(context: StepContext, files: SourceFiles): Promise<LiveChain> {
  const { source } = context
  const { name, rpc } = source.spec
  const [state, namespace] = await Promise.all([context.rpc(source).state(), context.rpc(source).namespace()])
  if (state.kind !== 'ok' || namespace.kind !== 'ok')
    throw blocked(
      `${name}: the node does not answer RPC on ${hostPort(rpc.host, rpc.port)}`,
      `check that the chain runs, and correct its address in the runbook: node.rpc`,
    )
  const genesis = genesisOf(files)
  return {
    genesisChainId: genesis.chainId,
    facts: {
      chainId: state.value.chainId,
      initialHeight: state.value.initialHeight,
      head: state.value.lastBlockHeight,
      proposerAddress:
        state.value.nextProposerAddress === '' ? genesis.proposerAddress : state.value.nextProposerAddress,
      daNamespace: namespace.value.header,
    },
  }
}

/** Compares the chain with the runbook, its genesis and its key. `chain` is the runbook's; a KMS has no key file. */
export function chainFindings(
  { spec }: Host,
  chain: string,
  { facts, genesisChainId }: LiveChain,
  key: Pick<Survey, 'signerSha256' | 'signerPublic'> | null,
): Finding[] {
  const seen = `RPC on ${hostPort(spec.rpc.host, spec.rpc.port)}: chain ${facts.chainId}, height ${facts.head}`
  const found: Finding[] = []
  if (facts.chainId !== chain)
    found.push(
      blocks('other-chain', spec.name, {
        what: `the live chain is ${facts.chainId}, but the runbook says ${chain}`,
        why: 'evha works only on the chain in the runbook',
        cure: `write chain: ${facts.chainId} into the runbook, if you mean that chain`,
        evidence: seen,
      }),
    )
  if (genesisChainId !== facts.chainId)
    found.push(
      blocks('genesis-of-other-chain', spec.name, {
        what: `its genesis.json belongs to ${genesisChainId}`,
        why: 'the running chain has another genesis',
        cure: 'correct its home in the runbook: node.home',
        evidence: seen,
      }),
    )
  if (key === null) return found
  const path = signerPath(spec)
  const cure = `restore the key of the running node at ${path}: without it the node does not start again`
  if (key.signerSha256 === '')
    found.push(
      blocks('key-missing', spec.name, {
        what: `${path} is not there`,
        why: 'the node reads its key there',
        cure,
        evidence: `there is no file ${path}`,
      }),
    )
  else if (!isProposer(key.signerPublic, facts.proposerAddress))
    found.push(
      blocks('key-not-proposer', spec.name, {
        what: `the key in ${path} is not the one that signs the chain`,
        why: 'the running node has its key in memory; with this key it would not start again, and no member could lead',
        cure,
        evidence: `the address of its public key is not the proposer ${facts.proposerAddress}`,
      }),
    )
  return found
}

export function isProposer(publicKey: string, proposerAddress: string): boolean {
  try {
    return readSigner(signerOfPublicKey(publicKey)).proposerAddress === proposerAddress
  } catch (thrown) {
    rethrowUnless(thrown)
    return false
  }
}
