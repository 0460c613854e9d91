import { advice, cited, thenResume } from '../../base/advice.ts'
import { type Command, changes, reads, script, sh } from '../../base/command.ts'
import { daBy, ownRoute } from '../../chain/da/route.ts'
import { kmsNamed, type NamedKms } from '../../evnode/config/kms.ts'
import { wordsOf } from '../../evnode/da.ts'
import { readGenesis } from '../../evnode/genesis.ts'
import { fileNames, homeFiles, initArgv, signerOfPublicKey } from '../../evnode/home.ts'
import { readSigner } from '../../evnode/signer.ts'
import { digests, readDigests, readFile } from '../../host/files/files.ts'
import { ownDir } from '../../host/files/made.ts'
import { asServiceUser, serviceUser } from '../../host/service-user.ts'
import { genesisPath, signerPath } from '../../host/systemd/unit-files.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { contradiction, runOk, stuck } from '../../step-kit/run-command.ts'
import { done, fact, notYet, type Step, type StepContext } from '../../step-kit/step.ts'
import type { BootstrapFacts } from './facts.ts'
import { routeOfNew } from './inspect.ts'

/** The only place where a key is made: a second key would be a second chain under the same name. */
export const initChain: Step<'initChain', BootstrapFacts> = {
  name: 'initChain',
  plan: ({ source, facts }) => [
    ...(facts.check?.makesPassphrase === true ? [`make a passphrase on ${source.spec.name}`] : []),
    `let the node on ${source.spec.name} create the key and the genesis, once, with DA's current height as da_start_height; the other hosts get copies`,
  ],
  apply: async (context) => {
    const { source } = context
    if (fact(context, 'check').makesPassphrase) await runOk(context, source, makePassphrase(context))
    await runOk(
      context,
      source,
      makeChain(
        source.spec,
        serviceUser(context, source.spec),
        context.runbook.chain,
        await daHead(context),
        context.runbook.newChain?.kms,
      ),
    )
    return undefined
  },
  verify: async (context) => {
    const { source, runbook } = context
    const { name } = source.spec
    const [genesis, signer] = [genesisPath(source.spec), signerPath(source.spec)]
    const hasFile = source.spec.kms === undefined
    const found = readDigests(await runOk(context, source, digests([genesis, signer])))
    const [genesisSha256, signerSha256] = [found.get(genesis), hasFile ? found.get(signer) : '']
    if (genesisSha256 === undefined || signerSha256 === undefined)
      return notYet(`${name}: key and genesis are not there yet`)
    const { chainId, proposerAddress } = readGenesis(await runOk(context, source, readFile(genesis)))
    const readKey = reads(
      'read the public key of signer.json',
      script('. public-key.sh\npublic_key "$1"', signer),
    )
    // The trial start compares the key of a KMS with this genesis.
    const ofKey = hasFile
      ? readSigner(signerOfPublicKey(await runOk(context, source, readKey))).proposerAddress
      : proposerAddress
    if (chainId !== runbook.chain || ofKey !== proposerAddress)
      throw contradiction(`${name}: ${genesis} does not belong to ${runbook.chain} and the key beside it`)
    return done({ proposerAddress, genesisSha256, signerSha256 })
  },
}

/** No block of the chain is on DA below this height, so every new node starts to read there. */
async function daHead(context: StepContext<BootstrapFacts>): Promise<number> {
  const { source, runbook } = context
  const head = await daBy(context, source, {
    ...routeOfNew(runbook),
    ...(await ownRoute(context, source)),
  }).head()
  if (head.kind === 'ok') return Math.max(1, head.value)
  throw stuck(
    `${source.spec.name}: DA does not report its height (${wordsOf(head)})`,
    advice`${cited('check')} says why; ${thenResume}`,
  )
}

/** Makes the passphrase on the host and links it into place, so that an existing one stays. */
function makePassphrase(context: StepContext<BootstrapFacts>): Command {
  const { spec } = context.source
  return changes(
    'make a missing passphrase',
    script(
      `. link-once.sh
umask 022
mkdir -p "\${1%/*}"
umask 077
new=$1.evha-new.$$
(rm -f -- "$new"; set -C; head -c 24 /dev/urandom | base64 > "$new")
if [ -n "$2" ]; then chown -h "$2" "$new"; fi
link_once "$new" "$1"`,
      spec.passphraseFile ?? '',
      serviceUser(context, spec),
    ),
  )
}

/**
 * Runs the node's `init` in a separate directory. Its complete files are linked into the home, the genesis last, so
 * that after a crash the next try continues with the same key. A lock keeps two of them apart.
 */
export function makeChain(
  spec: NodeSpec,
  user: string,
  chain: string,
  daStart: number,
  kms?: NamedKms,
): Command {
  const scratch = `${spec.home}/evha-init`
  const { nodeKey, signer, config, genesis } = fileNames
  const init = initArgv({
    binary: spec.binary,
    home: scratch,
    chain,
    ...(kms === undefined ? {} : { signsByKms: kmsNamed(kms).settings }),
    ...(spec.passphraseFile === undefined ? {} : { passphraseFile: spec.passphraseFile }),
  })
  return changes(
    'make key and genesis where there are none',
    sh(
      'make-chain.sh',
      {
        made: scratch,
        config: homeFiles(spec.home).configDir,
        lock: `${ownDir(spec)}/init.lock`,
        user,
        files: [nodeKey, ...(kms === undefined ? [signer] : []), config, genesis].join(' '),
        genesis,
        start: daStart,
      },
      ...asServiceUser(user, init),
    ),
    { timeoutMs: 60_000 },
  )
}
