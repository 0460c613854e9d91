// Lets a test delay or change what a simulated host answers to a command.

import { vi } from 'vitest'
import type { Command } from '../../../src/base/command.ts'
import type { Outcome } from '../../../src/remote/remote.ts'
import { Door } from '../remote.ts'

type Change = (host: string, command: Command, outcome: Outcome) => Outcome | Promise<Outcome>

/** While `work` runs, each command's outcome passes through `change` before evha sees it. */
export function withAnswers<T>(change: Change, work: () => Promise<T>): Promise<T> {
  const { run } = Door.prototype
  const spy = vi.spyOn(Door.prototype, 'run').mockImplementation(async function (
    this: Door,
    command,
    signal,
  ) {
    return change(this.name, command, await run.call(this, command, signal))
  })
  return work().finally(() => spy.mockRestore())
}
