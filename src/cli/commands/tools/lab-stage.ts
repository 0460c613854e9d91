import { readFileSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { labDown } from '../../../../lab/down.ts'
import { labUp } from '../../../../lab/up.ts'
import { EvhaError } from '../../../base/errors.ts'
import { drivesClient } from '../../../evnode/execution.ts'
import { nodeRpc } from '../../../evnode/rpc/rpc.ts'
import type { Stage } from '../../../operate/rehearse/rehearse.ts'
import { type LoadedRunbook, loadRunbook } from '../../../runbook/load.ts'

export interface LabRehearsalOptions {
  readonly stateDir: string
  readonly fast: boolean
  /** The nodes drive execution clients, whatever `like` says. */
  readonly evm: boolean
  /** The lab copies its number of nodes and its budget, and does not touch its hosts. */
  readonly like: LoadedRunbook | null
}

/** The embedded lab as a stage. It is a separate lab, so that a running one is not disturbed. */
export function labStage({ stateDir, fast, evm, like }: LabRehearsalOptions): Stage {
  const own = { stateDir: join(stateDir, 'rehearsal') }
  const nodes = (like?.nodes.length ?? 5) as 3 | 5 | 7
  return {
    on: 'lab',
    staysAfterFailure: false,
    up: async () => {
      await labDown(own)
      // Its runs are listed beside those of real chains, so its name must differ from theirs.
      const chain = `rehearsal-${Date.now().toString(36)}`
      const hasClients = evm || (like?.nodes ?? []).some(drivesClient)
      const { runbook } = await labUp({
        ...own,
        nodes,
        fast,
        chain,
        evm: hasClients,
        proxy: (like?.traffic.route ?? null) !== null,
      })
      // Blocks of 100 ms are for tests, which measure nothing.
      if (hasClients && !fast) await blocksToReplay(runbook)
      if (like === null) return { path: runbook }
      const text = readFileSync(runbook, 'utf8').replace(
        /budgetSeconds: \d+/,
        `budgetSeconds: ${like.window.budgetSeconds}`,
      )
      writeFileSync(runbook, text)
      return { path: runbook }
    },
    down: () => labDown(own),
  }
}

/**
 * How many blocks show the pace at which a client is led to the head. The pace needs twenty, and more are made
 * meanwhile.
 */
const replayedBlocks = 60
const replayedTimeoutMs = 180_000

/** Waits until the lab's chain has that many blocks. */
async function blocksToReplay(path: string): Promise<void> {
  const { host, port } = loadRunbook(path).source.rpc
  const rpc = nodeRpc(async () => connect({ host, port }), { timeoutMs: 1_000 })
  const deadlineMs = Date.now() + replayedTimeoutMs
  while (Date.now() < deadlineMs) {
    const state = await rpc.state()
    if (state.kind === 'ok' && state.value.lastBlockHeight >= replayedBlocks) return
    await new Promise((wake) => setTimeout(wake, 200))
  }
  throw new EvhaError({
    kind: 'failed',
    message: `the chain of the lab made no ${replayedBlocks} blocks within ${replayedTimeoutMs / 1_000} s`,
    changedAnything: 'no',
    retryable: true,
    hint: 'try once more; a busy machine makes its blocks late',
  })
}
