import { type Command, changes, reads, script } from '../../base/command.ts'
import { keepPresentFiles } from '../../check/preflight/starts/copies.ts'
import { keyMark } from '../../cluster/keys/marks.ts'
import { fileNames, signerOfPublicKey } from '../../evnode/home.ts'
import { readSigner } from '../../evnode/signer.ts'
import { digests, readDigests } from '../../host/files/files.ts'
import { fileExists } from '../../host/files/swap.ts'
import { serviceUser } from '../../host/service-user.ts'
import { signerPath } from '../../host/systemd/unit-files.ts'
import { sendFile } from '../../host/transfer/send-file.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { contradiction, onEach, runOk, stuck } from '../../step-kit/run-command.ts'
import { done, fact, type Host, notYet } from '../../step-kit/step.ts'
import type { MigrationContext, MigrationStep } from './facts.ts'

/**
 * Gives every peer the sequencer's key. signer.json passes through the workstation's memory, and never
 * reaches the workstation's disk, argv, environment or log.
 */
export const copySigner: MigrationStep<'copySigner'> = {
  name: 'copySigner',
  plan: ({ source, peers }) => [
    source.spec.kms !== undefined
      ? 'copy nothing: the KMS holds the key'
      : `copy the signing key, signer.json, from ${source.spec.name} to ${peers.map((peer) => peer.spec.name).join(', ')}, and compare the checksums`,
  ],
  precheck: refuseWrongKey,
  apply: async (context) => {
    await sendKey(context)
    // The key is the last of the start files. The cutover gate shows what changes from now on.
    await onEach(context.nodes, (host) => keepPresentFiles(context, host, 'cutover'))
    return {}
  },
  verify: async (context, measured) => {
    if (measured === undefined) return notYet('evha may not have backed up the start files of the hosts yet')
    if (context.source.spec.kms !== undefined) return done({ sha256: '', copiedTo: [] })
    const wanted = await digestOn(context, context.source)
    if (wanted === undefined) return notYet(`${context.source.spec.name}: signer.json is not there`)
    const lacking = await peersWithout(context, wanted)
    if (lacking.length > 0)
      return notYet(
        `${lacking.map((peer) => peer.spec.name).join(', ')}: signer.json differs from the sequencer's`,
      )
    return done({ sha256: wanted, copiedTo: await copiedTo(context) })
  },
}

async function refuseWrongKey(context: MigrationContext): Promise<void> {
  const { source } = context
  if (source.spec.kms !== undefined) return
  const { proposerAddress } = readSigner(
    signerOfPublicKey(await runOk(context, source, readPublicKey(source.spec))),
  )
  if (proposerAddress !== fact(context, 'check').proposerAddress)
    throw contradiction(`${source.spec.name}: the key in signer.json is not the proposer of the chain`)
}

/** Only the public key of signer.json leaves its host. */
const readPublicKey = (spec: NodeSpec) =>
  reads('read the public key of signer.json', script('. public-key.sh\npublic_key "$1"', signerPath(spec)))

/** Sends the key to each peer that lacks it. */
export async function sendKey(context: MigrationContext): Promise<void> {
  const { source } = context
  if (source.spec.kms !== undefined) return
  const wanted = await digestOn(context, source)
  if (wanted === undefined) throw stuck(`${source.spec.name}: ${signerPath(source.spec)} is not there`)
  const lacking = await peersWithout(context, wanted)
  if (lacking.length > 0) await sendSigner(context, lacking, wanted)
}

async function digestOn(context: MigrationContext, host: Host): Promise<string | undefined> {
  return readDigests(await runOk(context, host, digests([signerPath(host.spec)]))).get(signerPath(host.spec))
}

async function peersWithout(context: MigrationContext, wanted: string): Promise<Host[]> {
  const found = await onEach(context.peers, (peer) => digestOn(context, peer))
  return context.peers.filter((peer) => found[peer.spec.name] !== wanted)
}

const sendSigner = (context: MigrationContext, peers: readonly Host[], sha256: string): Promise<void> =>
  sendFile(context, context.source, peers, {
    name: fileNames.signer,
    path: signerPath(context.source.spec),
    sha256,
    to: (spec) => ({
      path: signerPath(spec),
      owner: serviceUser(context, spec),
      mode: '600',
      mark: keyMark(spec),
    }),
  })

/** The names of the peers that hold a copy from evha, complete or not. */
async function copiedTo(context: MigrationContext): Promise<string[]> {
  const marked = await onEach(context.peers, (peer) => fileExists(context, peer, keyMark(peer.spec)))
  return context.peers.map((peer) => peer.spec.name).filter((name) => marked[name] === true)
}

/** Removes only the keys that evha copied; safe to repeat. */
export async function removeCopies(context: MigrationContext): Promise<void> {
  await onEach(context.peers, (peer) => runOk(context, peer, removeCopy(peer.spec)))
}

function removeCopy(spec: NodeSpec): Command {
  return changes(
    'remove the copy of signer.json',
    script(
      `rm -f "$1.evha-new"
if [ -e "$2" ]; then
  rm -f "$1"
  sync "\${1%/*}"
  rm -f "$2"
fi`,
      signerPath(spec),
      keyMark(spec),
    ),
  )
}
