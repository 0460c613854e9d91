// Whether one execution client can run on the data of another.

import { reads, script } from '../../base/command.ts'
import { WhyNot } from '../../base/why-not.ts'
import { changedKeys, releaseIn, type Settings } from '../../evnode/client-rules.ts'
import type { ExecutionClient } from '../../evnode/execution.ts'
import { pruningInWords, pruningOf } from '../../evnode/reth/pruning.ts'
import { rethFiles } from '../../evnode/reth-network.ts'
import { orNull, runExact } from '../../step-kit/run-command.ts'
import type { CommonContext, Host, NodesContext } from '../../step-kit/step.ts'
import { type ClientProgram, clientProgram, programInWords } from '../client-program.ts'
import { clientOn, executionOn } from '../execution.ts'
import { printClientFile, type RunningClient, runningClient } from '../install/running-client.ts'
import { readClientFile } from '../mesh/commands.ts'
import { askClientAdmin, surveyClients } from '../mesh/survey.ts'

/**
 * What decides the layout of a client's data; null is unknown. `--storage.v2` is not part of it, because a database
 * keeps its own setting.
 */
export interface Layout {
  readonly name: string
  readonly version: string | null
  readonly program: ClientProgram | null
  readonly pruning: Settings | null
  /** A flag that puts a part of the data outside of the data directory; '' without one. */
  readonly splitBy: string
}

export async function layoutOf(
  context: NodesContext,
  host: Host,
  running: RunningClient,
  client: ExecutionClient,
): Promise<Layout> {
  const { pid, words, settingsFile } = running
  const read =
    settingsFile === ''
      ? readClientFile(pid, rethFiles.settings)
      : reads("read the client's settings", printClientFile(running, settingsFile), { sensitive: true })
  const [version, toml] = await Promise.all([
    versionOf(context, host, client),
    orNull(context, () => runExact(context, host, read)),
  ])
  return {
    name: host.spec.name,
    version: version === null ? null : releaseIn(version),
    program: await clientProgram(context, host, running, version ?? ''),
    pruning: toml === null ? null : pruningOf(words, toml),
    splitBy: words.find((word) => word.startsWith('--datadir.'))?.replace(/=.*/s, '') ?? '',
  }
}

async function versionOf(context: NodesContext, host: Host, client: ExecutionClient): Promise<string | null> {
  const answer = await executionOn(context, host, clientOn(host, client), 3_000)?.version()
  if (answer?.kind === 'ok') return answer.value
  // Its socket answers also when `web3` is not in `--http.api`.
  const [one] = await surveyClients({ ...context, nodes: [host], others: [] }, client)
  const [said] = one === undefined ? [] : await askClientAdmin(context, one, [['web3_clientVersion']])
  return typeof said === 'string' ? said : null
}

/** A client that is down, or not installed yet, counts as one like the source's. null when that does not run either. */
export async function layoutOfTaker(
  context: NodesContext,
  taker: Host,
  client: ExecutionClient,
): Promise<Layout | null> {
  for (const host of [taker, context.source]) {
    const own = clientOn(host, client)
    if ((await executionOn(context, host, own, 3_000)?.head())?.kind !== 'ok') continue
    const running = await runningClient(context, host, own)
    if (running !== null) return layoutOf(context, host, running, client)
  }
  return null
}

/** Why the taker cannot run on the donor's data, as a clause; null when it can. */
export function whyUnfit(donor: Layout, taker: Layout): WhyNot | null {
  for (const { name, version, pruning, splitBy } of [donor, taker]) {
    if (splitBy !== '')
      return new WhyNot(`the client of ${name} keeps a part of its data elsewhere (${splitBy})`)
    if (version === null)
      return new WhyNot(`the client of ${name} does not name its version (web3_clientVersion)`)
    if (pruning === null)
      return new WhyNot(`the ${rethFiles.settings} of ${name} cannot be read, so its pruning is unknown`)
  }
  if (donor.version !== taker.version)
    return new WhyNot(
      `the client of ${donor.name} is ${donor.version}, and that of ${taker.name} is ${taker.version}`,
    )
  const [given, own] = [donor.program, taker.program]
  if (given !== null && own?.platform === given.platform && own.sha256 !== given.sha256)
    return new WhyNot(
      `the client of ${donor.name} is another build than that of ${taker.name}: sha256 ${programInWords(given)} and ${programInWords(own)}`,
    )
  return otherPruning(`the client of ${donor.name}`, donor.pruning ?? {}, taker)
}

const otherPruning = (what: string, pruning: Settings, { name, pruning: own }: Layout) =>
  own === null || changedKeys(pruning, own).length === 0
    ? null
    : new WhyNot(`${what} ${pruningInWords(pruning)}, and the client of ${name} ${pruningInWords(own)}`)

/** The same for a snapshot. reth writes its pruning flags into reth.toml; a snapshot without that file is not judged. */
export async function whySnapshotUnfit(
  context: CommonContext,
  host: Host,
  dir: string,
  taker: Layout,
): Promise<WhyNot | null> {
  const read = script('[ -f "$1" ] && head -c 262144 -- "$1"', `${dir}/${rethFiles.settings}`)
  const toml = await orNull(context, () =>
    runExact(context, host, reads("read the snapshot's pruning", read, { sensitive: true })),
  )
  return toml === null ? null : otherPruning(`the client that wrote ${dir}`, pruningOf([], toml), taker)
}
