// Compares the execution clients of members and full nodes, as their processes have loaded them.

import { type Advice, advice, andThen, evha } from '../base/advice.ts'
import { reads } from '../base/command.ts'
import { flagsMatching } from '../evnode/client-command.ts'
import {
  changedKeys,
  flattened,
  lastFork,
  outliers,
  releaseIn,
  type Settings,
} from '../evnode/client-rules.ts'
import type { ExecutionClient } from '../evnode/execution.ts'
import { objectOr } from '../evnode/json.ts'
import { endsOnRefusal, refusesEarlyFinality, whyNodeEnds } from '../evnode/reth/fits-node.ts'
import { upgradeCure } from '../evnode/version.ts'
import { binaryOn } from '../host/binary.ts'
import { blocks, type Finding, notes, warns } from '../step-kit/finding.ts'
import { orNull, runOk } from '../step-kit/run-command.ts'
import type { CommonContext, Host } from '../step-kit/step.ts'
import { type ClientProgram, clientProgram, programInWords } from './client-program.ts'
import { clientOn } from './execution.ts'
import { printClientFile, type RunningClient, runningClient } from './install/running-client.ts'
import { askClientAdmin, type MeshClient } from './mesh/survey.ts'

/** null is unknown. */
export interface ClientRules {
  readonly name: string
  readonly version: Settings | null
  readonly program: ClientProgram | null
  /** Its node is too old for it. */
  readonly endsNode: boolean
  /** The `config` of its chain spec in the process, and in the file. */
  readonly loaded: Settings | null
  readonly written: Settings | null
  readonly fork: Settings | null
  readonly flags: Settings | null
}

export const specBytesMax = 16 * 1024 * 1024
/** They change a block, or what a client accepts of one. */
const ofBlocks = /^--(builder\.|ev-reth\.|dev\b|override)/

/** null for a built-in chain, and for a file that cannot be read. */
export async function writtenSpec(context: CommonContext, host: Host, running: RunningClient | null) {
  if (!running?.genesisFile) return null
  const read = reads('read the chain spec', printClientFile(running, running.genesisFile), {
    outputBytesMax: specBytesMax,
    sensitive: true,
  })
  return objectOr((await orNull(context, () => runOk(context, host, read))) ?? '') ?? null
}

async function rulesOf(
  context: CommonContext,
  one: MeshClient,
  client: ExecutionClient,
): Promise<ClientRules> {
  const { host, name } = one
  const [[version, loaded, forks], running] = await Promise.all([
    askClientAdmin(context, { ...one, admin: one.admin ?? 'http' }, [
      ['web3_clientVersion'],
      ['debug_chainConfig'],
      ['eth_config'],
    ]),
    runningClient(context, host, clientOn(host, client)),
  ])
  const said = typeof version === 'string' ? version : null
  const node = refusesEarlyFinality(said ?? '')
    ? await orNull(context, () => binaryOn(context, host, host.spec.binary))
    : null
  return {
    name,
    version: said === null ? null : { version: releaseIn(said) },
    program: said === null || running === null ? null : await clientProgram(context, host, running, said),
    endsNode: node !== null && endsOnRefusal(node),
    loaded: flattened(loaded),
    written: flattened((await writtenSpec(context, host, running))?.['config']),
    fork: lastFork(forks),
    flags: running === null ? null : flagsMatching(running.words, ofBlocks),
  }
}

export async function compareClients(
  context: CommonContext,
  all: readonly MeshClient[],
  client: ExecutionClient,
): Promise<Finding[]> {
  const answering = all.filter(({ silent }) => silent === '')
  return ruleFindings(await Promise.all(answering.map((one) => rulesOf(context, one, client))))
}

/** Among the clients that name the same version and platform. */
function otherPrograms(all: readonly ClientRules[]) {
  const kindOf = ({ version, program }: ClientRules) => `${version?.['version']} ${program?.platform}`
  return [...new Set(all.map(kindOf))].flatMap((kind) =>
    outliers(
      all
        .filter((one) => kindOf(one) === kind)
        .map(({ name, program }) => [name, program && { "its program's sha256": programInWords(program) }]),
    ),
  )
}

const ofPrograms = "the sha256 of each client's program; ev-reth's version names only reth"

export function ruleFindings(all: readonly ClientRules[]): Finding[] {
  const differing = (part: 'version' | 'written' | 'fork' | 'flags') =>
    outliers(all.map((one) => [one.name, one[part]]))
  // Versions differ in the defaults that they print, so only forks and written keys count.
  const counts = ([key]: readonly [string, string]) =>
    /^evolve\.|(Time|Height)$/.test(key) || all.some(({ written }) => key in (written ?? {}))
  const loaded = outliers(
    all.map(({ name, loaded: own }) => [name, own && Object.fromEntries(Object.entries(own).filter(counts))]),
  )
  const rules = loaded.length > 0 ? loaded : differing('fork')
  const upgrade = (command: Advice) => advice`${command}; restart the clients of full nodes yourself`
  const unloaded = all.flatMap(({ name, loaded: own, written }) => {
    const [key] = own && written ? changedKeys(own, written).filter((one) => /^evolve\.|Time$/.test(one)) : []
    return key === undefined ? [] : { name, says: `the process has another ${key}` }
  })
  const files = [...new Map([...differing('written'), ...unloaded].map((one) => [one.name, one])).values()]
  return [
    ...rules.map(({ name, says }) =>
      blocks('client-rules-differ', name, {
        what: `its execution client has other rules: ${says}`,
        why: 'from that fork on it computes other blocks; as the leader it stops the chain',
        cure: advice`give each client the right chain spec, and restart it. While all members vote: ${upgrade(evha('restart', { 'client-spec': 'FILE' }))}`,
        evidence: 'debug_chainConfig and eth_config of each client',
      }),
    ),
    ...files
      .filter((one) => !rules.some(({ name }) => name === one.name))
      .map(({ name, says }) =>
        warns('client-spec-differs', name, {
          what: `the file with its client's chain spec differs: ${says}`,
          why: 'the next restart of that client changes its rules',
          cure: upgrade(evha('restart', { 'client-spec': 'FILE' })),
          evidence: 'the file that --chain names',
        }),
      ),
    ...(['version', 'program', 'flags'] as const)
      .flatMap((part) =>
        (part === 'program' ? otherPrograms(all) : differing(part)).map((one) => ({ ...one, part })),
      )
      .map(({ name, keys, says, part }) => ({
        ...warns('client-build-differs', name, {
          what: `its execution client differs: ${says}`,
          why: 'it may compute other blocks',
          cure: upgrade(
            part === 'flags'
              ? evha('restart', { 'client-flag': 'FLAG=VALUE' })
              : advice`${evha('restart', { 'client-binary': 'FILE' })}; for containers give --client-image NAME`,
          ),
          evidence:
            part === 'program' ? ofPrograms : 'web3_clientVersion, and the command line of each client',
        }),
        about: [part, ...keys],
      })),
    ...all
      .filter(({ endsNode }) => endsNode)
      .map(({ name, version }) =>
        warns('binary-old', name, {
          what: 'its node is too old for its execution client',
          why: whyNodeEnds,
          cure: advice`${upgradeCure}, ${andThen(evha('restart', { binary: 'FILE' }))}; for containers give --image NAME`,
          evidence: `web3_clientVersion is ${version?.['version']}`,
        }),
      ),
    ...all
      .filter((one) => one.loaded === null)
      .map(({ name }) =>
        notes('client-rules-unknown', name, {
          what: 'its execution client does not name the chain spec that it has loaded',
          why: "evha compares only its file and its Ethereum forks, and not Evolve's own fork heights in the process",
          cure: 'start it with its IPC socket, which is the default',
          evidence: 'debug_chainConfig gave no answer',
        }),
      ),
  ]
}
