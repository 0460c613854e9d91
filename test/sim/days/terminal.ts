import { stripVTControlCharacters } from 'node:util'
import { runCommandLine } from '../../../src/cli/command-line.ts'
import { realWorld } from '../../../src/run/world.ts'
import { Narrator } from '../../../src/ui/narrator.ts'
import type { Ended } from '../../output-of.ts'
import type { Evha } from '../evha.ts'

const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const

/** evha's own command line in this process, over the simulated world of one process. One command runs at a time. */
export class Terminal {
  readonly #others = new Set(signals.flatMap((signal) => process.listeners(signal)))

  /** `code` is null when the process was killed. */
  async run(evha: Evha, args: readonly string[]): Promise<Ended> {
    const real = { ...realWorld }
    Object.assign(realWorld, evha.world)
    const { entered } = Narrator.prototype
    // The judge allows some changes only in certain states.
    Narrator.prototype.entered = function (state, window) {
      evha.entered(state)
      entered.call(this, state, window)
    }
    const [stdout, stderr] = [capture(process.stdout), capture(process.stderr)]
    try {
      const code = await Promise.race([evha.died.then(() => null), runCommandLine(args)])
      if (code !== null) evha.end()
      return { code, stdout: stdout.text(), stderr: stderr.text() }
    } finally {
      Narrator.prototype.entered = entered
      stdout.end()
      stderr.end()
      Object.assign(realWorld, real)
      // A killed process has removed none of them.
      for (const signal of signals) for (const listener of this.#own(signal)) process.off(signal, listener)
    }
  }

  send(signal: NodeJS.Signals): void {
    for (const listener of this.#own(signal)) listener(signal)
  }

  #own(signal: NodeJS.Signals): NodeJS.SignalsListener[] {
    return process.listeners(signal).filter((listener) => !this.#others.has(listener))
  }
}

function capture(stream: NodeJS.WriteStream): { text(): string; end(): void } {
  const { write } = stream
  let text = ''
  stream.write = (part: string | Uint8Array) => {
    text += String(part)
    return true
  }
  return {
    text: () => stripVTControlCharacters(text),
    end: () => {
      stream.write = write
    },
  }
}
