import { spawnSync } from 'node:child_process'
import type { Command } from '../../src/base/command.ts'
import type { CommonContext, Host } from '../../src/step-kit/step.ts'

/** A host that is this machine, with a node's home. `printed` gets the bytes of each command's output. */
export function localStore(home: string, printed: number[] = []): [CommonContext, Host] {
  const run = ({ argv: [program, ...args], stdin, outputBytesMax }: Command) => {
    const { status, stdout, stderr } = spawnSync(program, args, {
      input: String(stdin ?? ''),
      encoding: 'utf8',
      maxBuffer: outputBytesMax,
      timeout: 60_000,
    })
    printed.push(stdout.length)
    return Promise.resolve({ kind: 'finished', exitCode: status, stdout, stderr })
  }
  const host = { spec: { name: 'node-1', home, db: 'testapp' }, remote: { run } }
  return [{ run: '', dryRun: false } as CommonContext, host as unknown as Host]
}
