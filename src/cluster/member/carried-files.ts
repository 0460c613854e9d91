// Brings the members the files that their settings name, such as the keyring of `da.tx_signer`.
import { reads, script } from '../../base/command.ts'
import { blocked } from '../../base/errors.ts'
import { carriedPaths, signerPassphraseKey } from '../../evnode/config/carried.ts'
import type { StartedNode } from '../../evnode/config/effective.ts'
import { fileExists } from '../../host/files/swap.ts'
import { type MemberFacts, serviceUser } from '../../host/service-user.ts'
import { readNodeFiles } from '../../host/systemd/started-node.ts'
import { digestInStream, sendFile } from '../../host/transfer/send-file.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { blocks, type Finding } from '../../step-kit/finding.ts'
import { onEach, runOk } from '../../step-kit/run-command.ts'
import type { Between, CommonContext, Host } from '../../step-kit/step.ts'
import { secretCopy } from '../keys/secret-copy.ts'

/** Each file is a round trip of its own. */
const filesMax = 200

/** The file itself, or the files below the directory. */
export async function filesAt(context: CommonContext, host: Host, path: string): Promise<string[]> {
  const list = script('[ ! -e "$1" ] || find -H "$1" -type f | head -n "$2"', path, String(filesMax + 1))
  const files = (await runOk(context, host, reads(`list ${path}`, list))).split('\n').filter(Boolean)
  if (files.length <= filesMax) return files
  throw blocked(
    `${host.spec.name}: ${path} has more than ${filesMax} files, which evha does not copy`,
    'copy it to the other hosts yourself, and call that setting `plain` under `settings` in the runbook',
  )
}

/** What the settings of this node name, each with its place on any member. */
export const carriedBy = (node: StartedNode, own: NodeSpec) =>
  carriedPaths(node, own).map(({ key, path }, k) => ({
    key,
    pathOn: (spec: NodeSpec) => carriedPaths(node, spec)[k]?.path ?? path,
  }))

/** Copies a secret file of the source to each peer that lacks it; a peer's own file stays. */
export async function copyWhereMissing(
  context: Between<MemberFacts>,
  name: string,
  pathOn: (spec: NodeSpec) => string,
): Promise<void> {
  const { from: source, to: peers } = context
  const isThere = await onEach(peers, (host) => fileExists(context, host, pathOn(host.spec)))
  const lacking = peers.filter(({ spec }) => isThere[spec.name] !== true)
  if (lacking.length === 0) return
  await sendFile(context, source, lacking, {
    name,
    path: pathOn(source.spec),
    sha256: digestInStream,
    to: (spec) => secretCopy(spec, pathOn(spec), serviceUser(context, spec)),
  })
}

/** Copies the source's files. A passphrase needs the runbook's leave. */
export async function copyCarried(context: Between<MemberFacts>): Promise<void> {
  const { from: source, runbook } = context
  for (const { key, pathOn } of carriedBy(await readNodeFiles(context, source), source.spec)) {
    if (key === signerPassphraseKey && runbook.copy.passphrase !== true) continue
    const path = pathOn(source.spec)
    for (const file of await filesAt(context, source, path))
      await copyWhereMissing(context, file, (spec) => pathOn(spec) + file.slice(path.length))
  }
}

/** Blocks where a node with these settings lacks such a file. */
export async function carriedFindings(
  context: CommonContext,
  host: Host,
  node: StartedNode,
): Promise<Finding[]> {
  const { name } = host.spec
  const found = carriedPaths(node, host.spec).map(async ({ key, path }) =>
    (await filesAt(context, host, path)).length > 0
      ? []
      : blocks('start-files-lost', name, {
          what: `it could not start without ${path}, which ${key} names`,
          why: 'the node reads it at every start, and a leader restarts whenever it hands over',
          cure: `copy ${path} to ${name} from a host that has it, for the node's user`,
          evidence: 'there is no file there',
        }),
  )
  return (await Promise.all(found)).flat()
}
