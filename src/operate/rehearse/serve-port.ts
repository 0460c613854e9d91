import { connect } from 'node:net'
import { createInterface } from 'node:readline'
import { pipeline } from 'node:stream/promises'
import { changes, sh } from '../../base/command.ts'
import { failureOf } from '../../base/errors.ts'
import type { Remote } from '../../remote/remote.ts'

/** Longer than a rehearsal with the largest `--data`. */
const timeoutMs = 48 * 3_600_000
const endsWithinMs = 10_000
const host = '127.0.0.1'

/**
 * Makes the workstation's port `local` answer at each of `ports` on a host's loopback, until the result is called.
 * Many an sshd forwards only towards its host, so evha fetches each connection through `inlet`.
 */
export async function servePort(
  remote: Remote,
  local: number,
  { dir, ports, inlet }: { readonly dir: string; readonly ports: readonly number[]; readonly inlet: number },
  tell: (text: string) => void,
): Promise<() => Promise<void>> {
  const stop = new AbortController()
  const { stdin, stdout, done } = await remote.stream(
    changes('serve the throwaway DA', sh('serve-port.sh', { dir, ports: ports.join(' '), inlet }), {
      timeoutMs,
    }),
    stop.signal,
  )
  const open = new Set<() => void>()
  let isQuiet = false
  const report = (why: string) => {
    if (!isQuiet) tell(`${remote.name} does not reach the throwaway DA: ${why}`)
    isQuiet = true
  }
  const ended = done
    .catch(() => undefined)
    .then(() => report(`its listener on the ports ${ports.join(', ')} has ended`))
  const join = async (id: string) => {
    const far = await remote.tunnel({ host, port: inlet })
    const near = connect({ host, port: local })
    const close = () => {
      open.delete(close)
      near.destroy()
      far.destroy().resume()
    }
    open.add(close)
    far.write(`${id}\n`)
    // After a broken connection the node connects again, as to any DA.
    await Promise.race([pipeline(far, near), pipeline(near, far)]).then(close, close)
  }
  createInterface(stdout).on('line', (id) => {
    if (/^\d+$/.test(id)) join(id).catch((thrown: unknown) => report(failureOf(thrown).message))
    else if (id.startsWith('Failed')) report(id)
  })
  return async () => {
    isQuiet = true
    stdin.end()
    for (const close of open) close()
    const limit = setTimeout(() => stop.abort(), endsWithinMs)
    await ended
    clearTimeout(limit)
  }
}
