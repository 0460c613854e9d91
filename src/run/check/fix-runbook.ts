import { constants, copyFileSync, existsSync, realpathSync, statSync } from 'node:fs'
import { writeAtomically } from '../../base/atomic-write.ts'
import { failureOf } from '../../base/errors.ts'
import { quoteAll } from '../../base/quote.ts'
import { listRuns } from '../../journal/runs.ts'
import { loadRunbook, runbookFromText } from '../../runbook/load.ts'
import { withFullNodes } from '../../runbook/write.ts'
import { unnamedPeers } from '../../steps/shared/preflight/answering-peer.ts'
import type { NodesContext } from '../../steps/shared/step.ts'

/** One change of `check --fix`, and how it is made. `apply` returns why it failed, or null. */
export interface Change {
  readonly host: string
  /** The finding that it cures. */
  readonly what: string
  /** The commands for the host, ready to be typed there; for the runbook, the edit. */
  readonly commands: readonly string[]
  readonly undo: string
  apply(): Promise<string | null>
}

/** Writes the sequencer's own full nodes into the runbook. A run works from its own copy, which must never change. */
export async function runbookChanges(context: NodesContext, stateDir: string): Promise<Change[]> {
  const { runbook } = context
  const { own } = await unnamedPeers(context)
  if (own.length === 0 || statSync(runbook.path, { throwIfNoEntry: false })?.isFile() !== true) return []
  const path = realpathSync(runbook.path)
  const copies = listRuns(stateDir).map((files) => files.runbook)
  if (copies.some((copy) => existsSync(copy) && realpathSync(copy) === path)) return []
  let kept = `${path}.before-fix`
  for (let k = 2; existsSync(kept); k++) kept = `${path}.before-fix-${k}`
  const write = (): string | null => {
    try {
      if (loadRunbook(path).digest !== runbook.digest) return `${path} was changed meanwhile`
      const { text } = runbookFromText(withFullNodes(runbook.text, own), path)
      copyFileSync(path, kept, constants.COPYFILE_EXCL)
      writeAtomically(path, text, { mode: statSync(path).mode & 0o777, flag: 'wx' }, `${kept}.new`)
      return null
    } catch (thrown) {
      return failureOf(thrown).message
    }
  }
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
