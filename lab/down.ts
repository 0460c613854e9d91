import { rmSync } from 'node:fs'
import { EvhaError } from '../src/base/errors.ts'
import { labControl } from './control.ts'
import { labFiles } from './layout.ts'
import { kill, processesMarked } from './marked-processes.ts'
import { pipeOf } from './shim-calls.ts'

const goneTimeoutMs = 10_000

/** Stops everything that a lab started and removes its directory; a missing lab is fine. */
export async function labDown({ stateDir }: { readonly stateDir: string }): Promise<void> {
  // A lab whose process is dead does not answer; its leftovers are found by their mark.
  await labControl(stateDir, 'down').catch(() => undefined)
  await clearRemains(stateDir)
}

/** Ends the processes with the lab's mark and removes its files. */
export async function clearRemains(stateDir: string): Promise<void> {
  const files = labFiles(stateDir)
  const deadlineMs = Date.now() + goneTimeoutMs
  for (;;) {
    const left = processesMarked(files.socket)
    if (left.length === 0) break
    if (Date.now() > deadlineMs) throw stillThere(left)
    for (const pid of left) kill(pid)
    await new Promise((wake) => setTimeout(wake, 100))
  }
  for (const dir of [files.dir, files.ofHosts]) rmSync(dir, { recursive: true, force: true })
  rmSync(files.socket, { force: true })
  rmSync(pipeOf(files.socket), { force: true })
}

function stillThere(pids: readonly number[]): EvhaError {
  return new EvhaError({
    kind: 'failed',
    message: `processes of the lab do not end: ${pids.join(', ')}`,
    changedAnything: 'yes',
    retryable: true,
    hint: 'check them with ps, then type `evha lab down` again',
  })
}
