import { type Command, changes, reads, sh } from '../base/command.ts'
import { WhyNot } from '../base/why-not.ts'
import { type OfflineHeight, offlineHeightArgv, readOfflineHeight } from '../evnode/store/store.ts'
import { asServiceUser, type KnowsUser, type MemberFacts, serviceUser } from '../host/service-user.ts'
import type { NodeSpec } from '../runbook/node-spec.ts'
import { runCommand, stuck } from '../step-kit/run-command.ts'
import type { CommonContext, Host, StepContext } from '../step-kit/step.ts'

/**
 * Runs `argv`, in which `binary` opens the store of `home`, with the database settings that `unit` has at that moment.
 * With `outgrown` it runs only if a killed node has left a larger memtable than those settings can open.
 */
export const withStoreSettings = (
  { unit, binary, home }: Pick<NodeSpec, 'unit' | 'binary' | 'home'>,
  argv: readonly string[],
  when: 'always' | 'outgrown' = 'always',
): Command['argv'] => sh('open-store.sh', { unit, binary, home, when }, ...argv)

/** Asks a stopped store for its height, as its service user. */
export const heightQuestion = (context: KnowsUser, spec: NodeSpec, when?: 'outgrown'): Command['argv'] =>
  withStoreSettings(spec, asServiceUser(serviceUser(context, spec), offlineHeightArgv(spec)), when)

/**
 * The height of a stopped store, from the node's own program (node.md: Offline height). It needs the store's lock.
 * NaN in a dry run.
 */
export async function offlineHeight(context: StepContext<MemberFacts>, host: Host): Promise<number> {
  const read = await askStore(context, host)
  if (context.dryRun) return Number.NaN
  if (read.kind === 'height') return read.height
  throw stuck(`${host.spec.name}: the height of the stopped node's store cannot be read: ${whyNot(read)}`)
}

/**
 * Why the store of a running node would not report its height after a stop; null when it would. The node holds the lock, so
 * the program opens nothing. If only the lock is in the way, program, user and home are right.
 */
export async function askRunningStore(context: StepContext<MemberFacts>, host: Host): Promise<WhyNot | null> {
  const read = await answerTo(
    context,
    host,
    reads(asking(host), heightQuestion(context, host.spec), { timeoutMs: answerMaxMs }),
  )
  return read.kind === 'unreadable' ? new WhyNot(whyNot(read)) : null
}

/** The program opens every table, and a long chain has tens of thousands (node.md: Opening a store). */
const answerMaxMs = 120_000

export function askStore(
  context: StepContext<MemberFacts>,
  host: Host,
  timeoutMs = answerMaxMs,
): Promise<OfflineHeight> {
  // The database may rewrite its own files when it opens, so this counts as a change although no block is touched.
  return answerTo(context, host, changes(asking(host), heightQuestion(context, host.spec), { timeoutMs }))
}

const asking = ({ spec }: Host) => `ask the store of ${spec.name} for its height`

async function answerTo(context: CommonContext, host: Host, question: Command): Promise<OfflineHeight> {
  const { stdout, stderr } = await runCommand(context, host, question)
  return readOfflineHeight(`${stdout}\n${stderr}`)
}

export const whyNot = (read: Exclude<OfflineHeight, { kind: 'height' }>) =>
  read.kind === 'locked' ? 'another process holds its lock' : read.said
