// Brings the members the files that their settings name, such as the keyring of `da.tx_signer`.
import { reads, script } from '../../base/command.ts'
import { blocked } from '../../base/errors.ts'
import { carriedPaths, signerPassphraseKey } from '../../evnode/config/carried.ts'
import type { StartedNode } from '../../evnode/config/effective.ts'
import { type MemberFacts, serviceUser } from '../../host/service-user.ts'
import { readNodeFiles } from '../../host/systemd/started-node.ts'
import { digestInStream, sendFile } from '../../host/transfer/send-file.ts'
import { blocks, type Finding } from '../../step-kit/finding.ts'
import { onEach, runOk } from '../../step-kit/run-command.ts'
import type { CommonContext, Host, StepContext } from '../../step-kit/step.ts'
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

/** Copies from the source each such file that a peer lacks; a peer's own file stays. A passphrase needs the runbook's leave. */
export async function copyCarried(context: StepContext<MemberFacts>): Promise<void> {
  const { source, peers, runbook } = context
  const node = await readNodeFiles(context, source)
  for (const [k, { key, path }] of carriedPaths(node, source.spec).entries()) {
    if (key === signerPassphraseKey && runbook.copy.passphrase !== true) continue
    const placeOn = (spec: Host['spec']) => carriedPaths(node, spec)[k]?.path ?? path
    const there = await onEach(peers, (peer) => filesAt(context, peer, placeOn(peer.spec)))
    for (const file of await filesAt(context, source, path)) {
      const fileOn = (spec: Host['spec']) => placeOn(spec) + file.slice(path.length)
      const lacking = peers.filter(({ spec }) => there[spec.name]?.includes(fileOn(spec)) !== true)
      if (lacking.length === 0) continue
      await sendFile(context, source, lacking, {
        name: file,
        path: file,
        sha256: digestInStream,
        to: (spec) => secretCopy(spec, fileOn(spec), serviceUser(context, spec)),
      })
    }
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
