import { existsSync, realpathSync, statSync } from 'node:fs'
import { quoteAll } from '../../base/quote.ts'
import type { WhyNot } from '../../base/why-not.ts'
import { unnamedPeers } from '../../check/preflight/answering-peer.ts'
import { listRuns } from '../../journal/runs.ts'
import { keptName, rewriteRunbook } from '../../run/rewrite-runbook.ts'
import { withFullNodes } from '../../runbook/write.ts'
import type { NodesContext } from '../../step-kit/step.ts'

/** One change of `check --fix`, and how it is made. `apply` returns why it failed, or null. */
export interface Change {
  readonly host: string
  /** The finding that it cures. */
  readonly what: string
  /** The commands for the host, ready to be typed there; for the runbook, the edit. */
  readonly commands: readonly string[]
  readonly undo: string
  apply(): Promise<WhyNot | null>
}

/** Writes the sequencer's own full nodes into the runbook. A run works from its own copy, which must never change. */
export async function runbookChanges(context: NodesContext, stateDir: string): Promise<Change[]> {
  const { runbook } = context
  const { own } = await unnamedPeers(context)
  if (own.length === 0 || statSync(runbook.path, { throwIfNoEntry: false })?.isFile() !== true) return []
  const path = realpathSync(runbook.path)
  const copies = listRuns(stateDir).map((files) => files.runbook)
  if (copies.some((copy) => existsSync(copy) && realpathSync(copy) === path)) return []
  const kept = keptName(path, 'before-fix')
  const write = () =>
    rewriteRunbook(path, kept, (now) => (now.digest === runbook.digest ? withFullNodes(now.text, own) : null))
  return [
    {
      host: 'this workstation',
      what: 'the runbook names no full node',
      commands: [
        quoteAll(['cp', path, kept]),
        `write into ${path}: p2p: { fullNodes: ${JSON.stringify(own)} }`,
      ],
      undo: quoteAll(['mv', kept, path]),
      apply: () => Promise.resolve(write()),
    },
  ]
}
