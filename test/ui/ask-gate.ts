import { writeFileSync } from 'node:fs'
import type { Gate } from '../../src/base/names.ts'
import { watchInterrupts } from '../../src/cli/interrupts.ts'
import { outliveReaders } from '../../src/cli/output.ts'
import { TerminalApprover } from '../../src/ui/terminal/approver.ts'
import { asksAt } from '../machine/view-in.ts'

// Asks one gate at the terminal it is started on, and leaves the answer in a file.
// ask-gate.ts ANSWER_FILE GATE DEADLINE_IN_MS|none WAIT_BEFORE_MS
const [answerFile = '', gate = '', deadline = 'none', waitMs = '0'] = process.argv.slice(2)
outliveReaders()
const interrupts = watchInterrupts(() => undefined)
if (Number(waitMs) > 0) process.stderr.write('not asked yet\n')
await new Promise((resolve) => setTimeout(resolve, Number(waitMs)))
const parts = Array.from({ length: 60 }, (_, k) => ['', `part ${k}`] as const)
const approver = new TerminalApprover({
  stdin: process.stdin,
  stderr: process.stderr,
  env: process.env,
  input: true,
  color: false,
  closing: interrupts.closing,
})
const answer = await approver.ask(
  {
    gate: gate as Gate,
    chain: 'lab-chain',
    evidence: [
      ['head', '48213'],
      ...(gate === 'cutover'
        ? [['downtime', 'predicted 5.4 s'] as const, ...parts, ['after commit', 'rollback'] as const]
        : []),
    ],
    asks: asksAt(gate as Gate),
    // This gate stands for every gate that has lost hosts.
    ...(gate === 'unseen' ? { unnamed: ['node-2', 'node-3'] } : {}),
    ...(deadline === 'none' ? {} : { deadlineMs: Date.now() + Number(deadline) }),
  },
  interrupts.stopNow,
)
writeFileSync(answerFile, answer)
process.stderr.write(`the answer is ${answer}; raw: ${String(process.stdin.isRaw)}\n`)
