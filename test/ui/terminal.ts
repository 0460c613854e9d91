import type { ChildProcess } from 'node:child_process'
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { onTestFinished } from 'vitest'
import { bundled } from '../bundled.ts'
import { onTerminal } from '../on-terminal.ts'

/** A real process that asks a gate on a real pseudo-terminal. */
export interface GateOnTerminal {
  /** Resolves when the terminal has shown this text after the last text that was awaited. */
  shows(text: string): Promise<void>
  type(keys: string): void
  /** The approver's answer after the end of its process, with the terminal's whole text. */
  ended(): Promise<{ readonly answer: string; readonly screen: string }>
  /** Only the answer, also without the terminal. */
  answered(): Promise<string>
  /** The pid of the asking process. */
  asker(): number
  readonly process: ChildProcess
}

export interface Asked {
  readonly gate: string
  readonly deadlineMs?: number
  /** Time to type keys in advance. */
  readonly waitMs?: number
  readonly node?: string
}

const endMs = 30_000

/** Starts `script`, which gives the fixture program its own terminal. */
export function askOnTerminal({
  gate,
  deadlineMs,
  waitMs = 0,
  node = process.execPath,
}: Asked): GateOnTerminal {
  const dir = mkdtempSync(join(tmpdir(), 'evha-gate-'))
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }))
  const answerFile = join(dir, 'answer')
  const fixture = bundled(join(import.meta.dirname, 'ask-gate.ts'))
  const words = [node, fixture, answerFile, gate, String(deadlineMs ?? 'none'), String(waitMs)]
  const { process: child, shows, type, screen, ended, pid } = onTerminal(words, endMs)
  return {
    process: child,
    shows,
    type,
    ended: async () => {
      await ended()
      const answer = existsSync(answerFile) ? readFileSync(answerFile, 'utf8') : 'none'
      return { answer, screen: screen() }
    },
    answered: async () => {
      for (let waitedMs = 0; waitedMs < endMs; waitedMs += 20) {
        const answer = existsSync(answerFile) ? readFileSync(answerFile, 'utf8') : ''
        if (answer !== '') return answer
        await new Promise((resolve) => setTimeout(resolve, 20))
      }
      throw new Error(`no answer was left behind:\n${screen()}`)
    },
    asker: pid,
  }
}
