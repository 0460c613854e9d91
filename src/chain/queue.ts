import { reads, script } from '../base/command.ts'
import {
  countQueue,
  queueBytesMax,
  readQueue,
  type StoreFiles,
  surveyTables,
  type TableSurvey,
} from '../evnode/store/count-queue.ts'
import { tableHeadBytes } from '../evnode/store/table.ts'
import { readRanges } from '../host/files/read-ranges.ts'
import { lockDir } from '../host/files/tree.ts'
import { runOk } from '../step-kit/run-command.ts'
import type { CommonContext, Host } from '../step-kit/step.ts'

/** How many transactions wait in a store's queue, or why that is not known. */
export type Queued = number | (Unknown & { /** The survey had failed too. */ readonly wasForeseen?: true })
type Unknown = { readonly unknown: string }

/** What was read of a running store, or why its queue will not be readable; undefined when there is nothing to read ahead. */
export type Survey = TableSurvey | Unknown | undefined

const unknownBy = (thrown: unknown): Unknown => ({
  unknown: thrown instanceof Error ? thrown.message : String(thrown),
})

const outputBytesMax = 2 * queueBytesMax

/** A compaction may remove a table at any moment, so a missing one is left out. */
const headsText = `cd "$1"
xargs sh -c 'find "$@" -maxdepth 0 -type f -exec head -v -c "$0" {} +' "$2" 2>/dev/null | base64 -w 0`

function filesOn(context: CommonContext, host: Host): StoreFiles {
  const [says, dir] = ['read the queue in the store', lockDir(host.spec)]
  return {
    ranges: (ranges) => readRanges(context, host, { says, dir, outputBytesMax }, ranges),
    heads: async (files) => {
      const options = { stdin: `${files.join('\n')}\n`, outputBytesMax }
      const command = reads(says, script(headsText, dir, String(tableHeadBytes)), options)
      const text = Buffer.from(await runOk(context, host, command), 'base64').toString('latin1')
      const heads = text.matchAll(new RegExp(`==> (\\S+) <==\\n([^]{${tableHeadBytes}})`, 'g'))
      return new Map([...heads].map(([, file = '', head = '']) => [file, Buffer.from(head, 'latin1')]))
    },
  }
}

/**
 * Reads ahead, while the node runs, the part of a count that grows with the store. It holds until the node's next start.
 * Never rejects: without a survey the count reads that part itself.
 */
export async function surveyStore(context: CommonContext, host: Host): Promise<Survey> {
  return surveyTables(filesOn(context, host)).catch(unknownBy)
}

/** Counts the transactions in the queue of a closed store. It only reads files, and never rejects. */
export async function queuedTransactions(
  context: CommonContext,
  host: Host,
  survey?: Survey,
): Promise<Queued> {
  const files = filesOn(context, host)
  if (survey === undefined || !('unknown' in survey)) return countQueue(files, survey).catch(unknownBy)
  return countQueue(files).catch((thrown: unknown) => ({ ...unknownBy(thrown), wasForeseen: true }))
}

/** The same transactions in base64, oldest first. */
export const queueOf = (context: CommonContext, host: Host): Promise<string[] | Unknown> =>
  readQueue(filesOn(context, host)).catch(unknownBy)
