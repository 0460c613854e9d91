import { advice, onHost, thenResume } from '../base/advice.ts'
import { changes, reads, script, sh } from '../base/command.ts'
import { homeFiles, initArgv } from '../evnode/home.ts'
import { runOk, stuck } from '../step-kit/run-command.ts'
import { type CommonContext, fact, type Host, type StepContext } from '../step-kit/step.ts'
import { digests, readDigests } from './files/files.ts'
import { asServiceUser, type MemberFacts, passphraseFileOf, serviceUser } from './service-user.ts'
import { nodeKeyPath } from './systemd/unit-files.ts'

/** A node binary has some 100 MB; the slowest link that is worth a migration carries it in this time. */
const copyTimeoutMs = 600_000

/** Copies the source's binary to a peer that lacks it (copy.binary), checks its digest and renames it into place. `replaces`: the digest of an older copy. */
export async function installBinary(
  context: StepContext,
  from: Host,
  peer: Host,
  wanted: string,
  replaces = '',
): Promise<void> {
  const { binary } = peer.spec
  const found = readDigests(await runOk(context, peer, digests([binary]))).get(binary)
  if (found === wanted) return
  if (found !== undefined && found !== replaces)
    throw stuck(
      `${peer.spec.name}: ${binary} differs from the binary on the source`,
      advice`${onHost(peer.spec.name, `mv ${binary} ${binary}.before`)}; ${thenResume} installs the binary of ${from.spec.name}`,
    )
  const relayed = await context.ops.relay(
    {
      remote: from.remote,
      command: reads('read the binary', script('. program-bytes.sh\nprogram_bytes "$1"', from.spec.binary), {
        timeoutMs: copyTimeoutMs,
      }),
    },
    [
      {
        remote: peer.remote,
        command: changes(
          'receive the binary',
          script(
            `. atomic-write.sh
. make-dir.sh
make_dir "\${1%/*}"
rm -f "$1.evha-new"
cat > "$1.evha-new"
sum=$(sha256sum < "$1.evha-new")
if [ "\${sum%% *}" != "$2" ]; then rm -f "$1.evha-new"; exit 1; fi
chmod 755 "$1.evha-new"
rename_synced "$1.evha-new" "$1"`,
            binary,
            wanted,
          ),
          { timeoutMs: copyTimeoutMs },
        ),
      },
    ],
    context.signal,
  )
  const [end] = relayed.to
  if (end?.kind !== 'finished' || end.exitCode !== 0)
    throw stuck(`${peer.spec.name}: the binary did not arrive whole`)
}

/**
 * Makes the peer's own node key with the node itself in a scratch home, because a copied key would give two nodes one
 * peer id.
 */
export async function installNodeKey(context: StepContext<MemberFacts>, peer: Host): Promise<void> {
  const { spec } = peer
  const user = serviceUser(context, spec)
  const scratch = `${spec.paths.evha}/init`
  const passphraseFile = passphraseFileOf(spec, fact(context, 'check').passphraseFile)
  const init = asServiceUser(
    user,
    initArgv({
      binary: spec.binary,
      home: scratch,
      chain: context.runbook.chain,
      ...(passphraseFile === '' ? {} : { passphraseFile }),
    }),
  )
  await runOk(
    context,
    peer,
    changes(
      'make a missing node key',
      sh(
        'make-node-key.sh',
        { key: nodeKeyPath(spec), scratch, made: homeFiles(scratch).nodeKey, user },
        ...init,
      ),
    ),
  )
}

/** The public half of the node key, base64; '' if absent. The private half never leaves its host. */
export async function readNodeKeyPublic(context: CommonContext, host: Host): Promise<string> {
  return runOk(
    context,
    host,
    reads(
      'read the public node key',
      script('. public-key.sh\nif [ -s "$1" ]; then public_key "$1"; fi', nodeKeyPath(host.spec)),
    ),
  )
}
