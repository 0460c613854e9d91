// A store's queue has what its node accepted as the leader and put into no block (node.md: Queue). A repair that replaces the
// store saves those transactions in a file on the member's host, and sends them on at its end.
import { changes, reads, script } from '../../../base/command.ts'
import { WhyNot } from '../../../base/why-not.ts'
import { lastProduced } from '../../../chain/blocks.ts'
import { heightOf } from '../../../chain/head.ts'
import { missingInBlocks } from '../../../chain/missing-transactions.ts'
import { askStore } from '../../../chain/offline-height.ts'
import { queueOf } from '../../../chain/queue.ts'
import { markPath } from '../../../cluster/member/missing-files.ts'
import { probeMembers } from '../../../cluster/members.ts'
import { clientOf } from '../../../evm/execution.ts'
import { queueBytesMax } from '../../../evnode/store/count-queue.ts'
import { neverCopied } from '../../../evnode/store/store.ts'
import { fileExists } from '../../../host/files/swap.ts'
import { lockDir } from '../../../host/files/tree.ts'
import { eventsOfUnit } from '../../../host/systemd/log.ts'
import { orNull, runOk, until } from '../../../step-kit/run-command.ts'
import { fact } from '../../../step-kit/step.ts'
import { memberOf, othersOf, type RepairContext } from '../sides.ts'
import { wayToSend } from './send.ts'

/** The content of that file: a line with the state as JSON, and then a transaction a line, in base64. */
interface Saved {
  /** No block before this one has any of them. Absent once evha has tried to send them, which it does only once. */
  readonly from?: number
  /** Why they are still in the file, or why the queue was not read. */
  readonly why?: string
  readonly transactions: readonly string[]
}

/** A node removes a block's transactions from its queue right after that block. */
const blocksBeforeLast = 10
/** A crashed node may have logged its usage many times since it has led. */
const logLines = 50_000
const includedWithinMs = 20_000

const pathOf = (context: RepairContext) => `${memberOf(context).spec.paths.evha}/old/queue-${context.run}`

async function write(context: RepairContext, { transactions, ...state }: Saved): Promise<void> {
  const text =
    'umask 077\nmkdir -p "${1%/*}"\ncat > "$1.new"\nsync "$1.new"\nmv -f "$1.new" "$1"\nsync "${1%/*}"'
  const stdin = `${[JSON.stringify(state), ...transactions].join('\n')}\n`
  const command = changes('save the transactions of its queue', script(text, pathOf(context)), { stdin })
  await runOk(context, memberOf(context), command)
}

async function read(context: RepairContext): Promise<Saved | null> {
  const command = reads('read the saved queue', script('[ ! -f "$1" ] || cat -- "$1"', pathOf(context)), {
    outputBytesMax: 2 * queueBytesMax,
    sensitive: true,
  })
  const [state = '', ...transactions] = (await runOk(context, memberOf(context), command)).split('\n')
  return state === '' ? null : { ...(JSON.parse(state) as Omit<Saved, 'transactions'>), transactions }
}

/** Before the store is set aside. Safe to repeat: a store that an earlier try has begun to copy has no queue of its own. */
export async function saveQueue(context: RepairContext): Promise<void> {
  const member = memberOf(context)
  const has = (path: string) => fileExists(context, member, path)
  const store = lockDir(member.spec)
  if ((await has(pathOf(context))) || (await has(markPath(member.spec))) || !(await has(store))) return
  // A crash leaves the newest changes in a log, which the next opening writes into a table.
  if (await has(`${store}/${neverCopied[0]}`)) await askStore(context, member)
  const queue = await queueOf(context, member)
  if ('unknown' in queue) return write(context, { why: queue.unknown, transactions: [] })
  if (queue.length === 0) return
  const led = lastProduced((await orNull(context, () => eventsOfUnit(context, member, logLines))) ?? [])
  await write(context, { from: Math.max(1, (led ?? 0) - blocksBeforeLast), transactions: queue })
}

/** Sends those that no block has, and leaves in the file those that have not arrived. */
export async function sendQueueOn(context: RepairContext): Promise<void> {
  const { from, transactions = [] } = (await read(context)) ?? {}
  if (from === undefined) return
  const members = await probeMembers(context, [...othersOf(context), memberOf(context)])
  const leader = members.find(({ isLeader }) => isLeader)?.host
  const head = leader && (await heightOf(context, leader))
  if (!leader || !head) return write(context, { why: 'no member leads', transactions })
  const missing = await missingInBlocks(context.rpc(leader), transactions, from, head)
  if (missing instanceof WhyNot)
    return write(context, { why: `a block may have some of them, and ${missing.why}`, transactions })
  const send = wayToSend(context, leader, clientOf(context, leader))
  if (send === null && missing.length > 0)
    return write(context, { why: 'evha knows no way to send to this application', transactions: missing })
  // A second sending could execute them twice, so the file says first that the first one has begun.
  await write(context, { why: 'evha has sent them, and has not seen them in a block', transactions: missing })
  for (const one of missing) await send?.(Buffer.from(one, 'base64'))
  let left = missing
  const timeoutMs = includedWithinMs + 3 * fact(context, 'check').blockTimeMs
  await until(context, { timeoutMs, everyMs: 500 }, async () => {
    const now = (await heightOf(context, leader)) ?? head
    const unseen = await missingInBlocks(context.rpc(leader), left, head + 1, now)
    if (!(unseen instanceof WhyNot)) left = unseen
    return left.length === 0 || null
  })
  const arrived = missing.length - left.length
  context.tell(
    `the queue of its old store had ${transactions.length} transactions: ${transactions.length - missing.length} were in blocks already, and evha has sent ${arrived} into blocks`,
  )
  if (left.length > 0)
    return write(context, { why: 'evha has sent them, and no block has them', transactions: left })
  await runOk(context, memberOf(context), changes('remove the saved queue', ['rm', '-f', pathOf(context)]))
}

/** A sentence about the transactions that may be in no block; none without any. */
export async function queueLeft(context: RepairContext): Promise<string[]> {
  const { name } = memberOf(context).spec
  const saved = await read(context)
  if (saved === null) return []
  const { why = 'the repair has ended before it sent them', transactions } = saved
  if (transactions.length > 0)
    return [
      `${name}: ${transactions.length} transactions of its old queue, in base64 after the first line of ${pathOf(context)}. Send them again, or tell their senders: ${why}`,
    ]
  return [`${name}: the queue of its old store may have transactions. evha could not read it: ${why}`]
}
